#include "agent/allow_settings.h"

#include "agent/handlers/lane.h"
#include "agent/pool_settings.h"
#include "base/text.h"
#include "base/typed_text.h"

#include <algorithm>

namespace quorumor {
namespace {

struct AllowTable {
  std::string place{};  // as the start of a message
  AllowText text{};
  bool has_from = false;
  bool is_wrong = false;
};

std::optional<std::string> read_allow_entry(const TomlEntry& entry, AllowTable& table) {
  const TomlValue& value = entry.value;
  if (entry.key == "signers") {
    const auto read = value.kind == TomlValue::Kind::number ? parse_unsigned<unsigned>(value.text) : std::nullopt;
    if (!read) return "takes a number, without quotes";
    table.text.signers = *read;
    return std::nullopt;
  }
  if (entry.key != "on" && entry.key != "from")
    return "unknown key; a rule takes on, from and signers, and other settings go above it";
  if (!value.is_list()) return "takes a text in quotes, or an array of texts";
  table.has_from = table.has_from || entry.key == "from";
  (entry.key == "on" ? table.text.on : table.text.from) = value.list();
  return std::nullopt;
}

}  // namespace

AllowRules read_allow_rules(const std::vector<GivenSetting>& file, Problems& problems) {
  std::vector<AllowTable> tables;
  for (const GivenSetting& given : file) {
    const TomlEntry& entry = given.entry;
    if (array_of(entry) != kAllowTable) continue;
    if (entry.element > AllowRules::kRulesMax) {
      problems.push_back(given.at_key() + "too many rules; write " + std::to_string(AllowRules::kRulesMax) +
                         " at most");
      break;
    }
    if (tables.size() < entry.element) tables.resize(entry.element);
    AllowTable& table = tables[entry.element - 1];
    if (table.place.empty()) table.place = given.at_key();
    if (table.text.origin.empty()) table.text.origin = given.file_and_line();
    if (entry.table.empty()) continue;  // an empty table
    if (const auto problem = read_allow_entry(entry, table)) {
      table.is_wrong = true;
      problems.push_back(given.at_value() + "allow." + one_line(entry.key.substr(0, kNameMax)) + ": " + *problem);
    }
  }
  std::vector<AllowText> texts;
  for (AllowTable& table : tables) {
    if (table.is_wrong) continue;
    if (const auto rule = AllowRule::parse(table.text); !rule) {
      problems.push_back(table.place + "[[allow]]: " + rule.error().message);
    } else if (!table.has_from) {
      problems.push_back(table.place + "this rule lacks `from`; write from = [\"role:ops\"], or from = [] for nobody");
    } else {
      texts.push_back(std::move(table.text));
    }
  }
  AllowRules out = AllowRules::parse(texts).value();
  // If a wrong rule is left out, the numbers of the others would be wrong.
  if (texts.size() == tables.size()) {
    for (std::string& line : out.never_applying()) problems.push_back(std::move(line));
  }
  return out;
}

std::string allow_rules_text(const AllowRules& rules) {
  std::string out;
  for (const AllowRule& rule : rules.all()) {
    out += "\n[[allow]]\non = " + toml_array(rule.text.on) + "\nfrom = " + toml_array(rule.text.from) +
           "\nsigners = " + std::to_string(rule.text.signers) + "\n";
  }
  return out;
}

std::vector<std::string> missing_pool_warnings(const AgentSettings& settings) {
  std::vector<std::string> out;
  for (std::size_t i = 0; settings.pools.size() > 1 && i < settings.allow.all().size(); ++i) {
    const AllowRule& rule = settings.allow.all()[i];
    const auto term = std::ranges::find(rule.from, std::string(), &AllowTerm::pool);
    if (term == rule.from.end()) continue;
    const std::string text =
        one_line(std::string(trim(rule.text.from[static_cast<std::size_t>(term - rule.from.begin())])));
    std::string& line = out.emplace_back(allow_rule_name(i) + ": '" + text + "' matches members of all pools; ");
    line += "name each pool that you mean, as in '" + settings.pools.front().pool + "/" + text + "'";
  }
  return out;
}

std::vector<std::string> ineffective_rule_warnings(const AgentSettings& settings) {
  std::vector<std::string> out = settings.allow.hidden();
  for (std::string& line : settings.allow.mistaken_patterns()) out.push_back(std::move(line));
  const char* const why = settings.config_dir.empty()
                              ? "config_dir is not set; set it to that directory, at the top of the main file"
                              : "its name does not end in .toml; rename or remove it";
  for (const std::string& file : settings.ignored_files) out.push_back(file + " is ignored, because " + why);
  return out;
}

std::vector<std::string> advise_on_rules(const AgentSettings& settings) {
  std::vector<std::string> out = ineffective_rule_warnings(settings);
  for (std::string& line : missing_pool_warnings(settings)) out.push_back(std::move(line));
  for (const AllowRule& rule : settings.allow.all()) {
    for (const AllowTerm& term : rule.from) {
      const bool is_known = term.pool.empty() ||
                            std::ranges::count(settings.accepted, term.pool, &AcceptSetting::name) > 0 ||
                            std::ranges::count(settings.pools, term.pool, &AgentSettings::pool) > 0;
      if (!is_known)
        out.push_back("an [[allow]] rule names the pool '" + term.pool +
                      "', and no [[accept]] or [[pool]] does; correct the name");
    }
  }
  if (!settings.allow.reach({AllowKind::check}, {}).rule) {
    for (const Handler& handler : settings.handlers) {
      if (std::ranges::count(handler.on, "checks", &Trigger::word) == 0) continue;
      out.push_back("any member can run the handler " + name_of(handler) + " for checks; add an [[allow]] rule");
    }
  }
  return out;
}

}  // namespace quorumor
