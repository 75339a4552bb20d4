#include "agent/federation_settings.h"

#include "agent/pool_settings.h"
#include "base/names.h"
#include "base/suggest.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "services/events/event_rules.h"
#include "services/federation/foreign_pool.h"
#include "services/succession/order/root_text.h"

#include <algorithm>
#include <functional>

namespace quorumor {
namespace {

constexpr std::uint64_t kLiarsMax = 10'000;

// One element of an array of tables. A reader names each key that it knows, and `finish` reports the others.
class FederationTable {
 public:
  // Returns what the key takes if the value is wrong, and otherwise an empty text.
  using Read = std::function<std::string(const TomlValue&)>;

  FederationTable(std::string_view array, std::vector<const GivenSetting*> entries, Problems& problems)
      : array_(array), entries_(std::move(entries)), problems_(problems), before_(problems.size()) {}

  void optional(const std::string& key, const Read& read) {
    known_.push_back(key);
    const GivenSetting* const given = find(key);
    if (given == nullptr) return;
    const std::string problem = read(given->entry.value);
    if (!problem.empty()) problems_.push_back(given->at_value() + array_ + "." + key + ": " + problem);
  }
  void required(const std::string& key, const std::string& meaning, const Read& read) {
    if (find(key) == nullptr) missing_.push_back("lacks " + key + ", " + meaning);
    optional(key, read);
  }
  // True if the table has no mistake. A misspelt key is not also reported as missing.
  bool finish() {
    for (const GivenSetting* given : entries_) {
      const TomlEntry& e = given->entry;
      if (e.table.empty() || std::find(known_.begin(), known_.end(), e.key) != known_.end()) continue;
      const auto near = suggest(e.key, known_);
      problems_.push_back(given->at_key() + "unknown key '" + array_ + "." + e.key.substr(0, kNameMax) + "'; " +
                          (near ? "did you mean '" + *near + "'?" : "the keys are " + comma_list(known_)));
    }
    if (problems_.size() > before_) return false;
    for (const std::string& text : missing_) refuse(text);
    return missing_.empty();
  }
  void refuse(const std::string& text) {
    problems_.push_back(entries_.front()->at_key() + "this [[" + array_ + "]] " + text);
  }

 private:
  const GivenSetting* find(const std::string& key) const {
    const auto found = std::find_if(entries_.begin(), entries_.end(), [&](auto* one) { return one->entry.key == key; });
    return found == entries_.end() ? nullptr : *found;
  }

  std::string array_;
  std::vector<const GivenSetting*> entries_;  // at least one
  Problems& problems_;
  std::size_t before_;
  std::vector<std::string> known_, missing_;
};

void for_each_table(const std::vector<GivenSetting>& file, std::string_view array, std::size_t most, Problems& problems,
                    const std::function<void(FederationTable&)>& read) {
  std::map<unsigned, std::vector<const GivenSetting*>> elements;
  for (const GivenSetting& given : file) {
    if (array_of(given.entry) == array) elements[given.entry.element].push_back(&given);
  }
  for (const auto& element : elements) {
    FederationTable table(array, element.second, problems);
    if (element.first > most) return table.refuse("is one too many; an agent has " + std::to_string(most) + " at most");
    read(table);
  }
}

FederationTable::Read name_into(std::string& out, bool is_label = false) {
  return [&out, is_label](const TomlValue& value) -> std::string {
    out = word_from(value.text);
    if (value.kind == TomlValue::Kind::text && is_valid_name(out, is_label)) return {};
    return std::string("takes 1 to 64 characters of a-z, 0-9, ") + (is_label ? "'/', " : "") +
           "'.', '_' and '-', in quotes";
  };
}

FederationTable::Read patterns_into(std::vector<std::string>& out) {
  return [&out](const TomlValue& value) -> std::string {
    if (!value.is_list()) {
      return R"(takes a name or an array of names, such as ["deploy", "ops.*"])";
    }
    out = value.list();
    for (std::string& pattern : out) pattern = std::string(trim(pattern));
    const auto checked = check_event_rules({out, {}});
    return checked ? "" : checked.error().message;
  };
}

void read_forward(FederationTable& table, std::vector<ForwardRule>& all) {
  ForwardRule out;
  table.required("from", "the pool in which the events arrive", name_into(out.from));
  table.required("to", "the pool to send them to", name_into(out.to));
  table.optional("events", patterns_into(out.events));
  table.optional("queries", patterns_into(out.queries));
  if (!table.finish()) return;
  if (const auto checked = check_forward_rule(out); !checked)
    return table.refuse("is wrong: " + checked.error().message);
  all.push_back(std::move(out));
}

void read_accept(FederationTable& table, std::vector<AcceptSetting>& all) {
  AcceptSetting out;
  table.required("name", "your name for that pool", name_into(out.name));
  table.required("label", "which `quorumor authority show` prints", name_into(out.label, true));
  table.required("authority", "the key that `quorumor authority show` prints", [&out](const TomlValue& value) {
    const auto key = array_from_hex<sizeof(PublicKey)>(word_from(value.text));
    out.authority = key.value_or(PublicKey{});
    return key ? ""
               : "takes a public key of 64 hexadecimal digits, in quotes; `quorumor authority show --authority DIR` "
                 "prints it";
  });
  table.required("liars", "the number of its members that may lie", [&out](const TomlValue& value) -> std::string {
    const auto liars = value.kind == TomlValue::Kind::number ? parse_whole_number(value.text) : std::nullopt;
    if (!liars || *liars > kLiarsMax)
      return "takes a whole number from 0 to " + std::to_string(kLiarsMax) + ", without quotes";
    out.liars = static_cast<std::size_t>(*liars);
    return {};
  });
  table.optional("root", [&out](const TomlValue& value) -> std::string {
    out.root = parse_root_fingerprint(value.text);
    if (value.kind == TomlValue::Kind::text && (out.root || trim(value.text).empty())) return {};
    return std::string("takes ") + kRootTextRule + ", in quotes; " + kRootTextSource;
  });
  if (!table.finish()) return;
  for (const AcceptSetting& other : all) {
    if (other.name == out.name) return table.refuse("repeats the name '" + out.name + "'; choose another one");
    if (other.label == out.label && other.authority == out.authority) {
      return table.refuse("has the authority and label of '" + other.name + "'; list each pool once");
    }
  }
  all.push_back(std::move(out));
}

}  // namespace

void read_federation(const std::vector<GivenSetting>& file, AgentSettings& out, Problems& problems) {
  for_each_table(file, kForwardTable, kForwardRulesMax, problems,
                 [&out](FederationTable& table) { read_forward(table, out.forwards); });
  for_each_table(file, kAcceptTable, kForeignPoolsMax, problems,
                 [&out](FederationTable& table) { read_accept(table, out.accepted); });
}

std::vector<std::string> missing_root_warnings(const AgentSettings& settings) {
  const auto has_root = [](const AcceptSetting& pool) { return pool.root.has_value(); };
  std::vector<std::string> out;
  if (settings.forwards.empty() || std::ranges::none_of(settings.accepted, has_root)) return out;
  for (const AcceptSetting& pool : settings.accepted) {
    if (pool.root) continue;
    out.push_back("the [[accept]] '" + pool.name +
                  "' has no root, so a thief of that pool's authority key can stop this gateway from relaying a new "
                  "authority; if that pool has a root, set root there to its fingerprint");
  }
  return out;
}

std::string federation_text(const AgentSettings& settings) {
  std::string out;
  for (const ForwardRule& one : settings.forwards) {
    out += "\n[[forward]]\nfrom = " + toml_quote(one.from) + "\nto = " + toml_quote(one.to) +
           "\nevents = " + toml_array(one.events) + "\nqueries = " + toml_array(one.queries) + "\n";
  }
  for (const AcceptSetting& one : settings.accepted) {
    out += "\n[[accept]]\nname = " + toml_quote(one.name) + "\nlabel = " + toml_quote(one.label) +
           "\nauthority = " + toml_quote(to_hex(one.authority)) + "\nliars = " + std::to_string(one.liars) + "\n";
    if (one.root) out += "root = " + toml_quote(to_hex(*one.root)) + "\n";
  }
  return out;
}

}  // namespace quorumor
