#include "agent/allow_settings.h"
#include "agent/config_directory.h"
#include "agent/config_text.h"
#include "agent/handler_guards.h"
#include "agent/pool_settings.h"
#include "agent/serf_config.h"
#include "agent/variables.h"
#include "cli/agent/agent_flags.h"
#include "cli/agent/settings_report.h"
#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/path_option.h"
#include "cli/common/suggestions.h"
#include "cli/common/table.h"
#include "cli/keys/protection_view.h"

#include <memory>

#include <algorithm>

namespace quorumor {
namespace {

struct ConfigOptions {
  std::string file, preset;
  std::vector<std::string> serf_files;
};

std::string handler_guards_text(const AgentSettings& settings) {
  std::vector<Row> rows;
  for (const HandlerGuard& one : handler_guards(settings)) rows.push_back({one.handler, one.on, one.rule, one.senders});
  return rows.empty() ? "" : render_table({"HANDLER", "ON", "RULE", "SENDERS"}, rows);
}

int check_config(const AgentFlags& o) {
  const auto loaded = load_agent(o);
  if (!loaded) return report_all(loaded.error());
  for (const std::string& line : advise_on_rules(loaded.value().settings)) warn(line);
  for (const std::string& line : idle_signer_warnings(loaded.value().settings)) warn(line);
  if (const auto file = read_config_file(o.config)) {
    for (const std::string& line : advise_on_tags(file.value())) warn(line);
  }
  for (const std::string& line : misspelt_variables(process_environment())) warn(line);
  const AgentSettings& settings = loaded.value().settings;
  if (const auto why = bootstrap_below_minimum(protection_of(settings.parameters), settings.minimum); !why.empty()) {
    warn("[bootstrap]: " + why);
  }
  if (const auto note = unstorable_note(protection_of(settings.parameters))) warn("[bootstrap]: " + *note);
  if (const auto note = unstorable_note(settings.minimum.value())) warn("[minimum]: " + *note);
  const char* const needed = loaded.value().settings.dir.empty() ? "; the agent needs --dir" : "";
  return print_answer(false, o.config + " is valid" + needed + "\n" + handler_guards_text(settings), {});
}

int show_config(const ConfigOptions& o) {
  std::vector<GivenSetting> flags;
  if (!o.preset.empty()) {
    flags.push_back(given_by_flag("", "preset", {TomlValue::Kind::text, o.preset, false, {}}));
  }
  const auto settings = load_settings(o.file, flags);
  if (!settings) return report_all(settings.error());
  return print_answer(false, effective_text(settings.value()), {});
}

int convert_from_serf(const ConfigOptions& o) {
  const auto files = read_serf_files(o.serf_files);
  if (!files) return report(misuse(files.error().message));
  const auto converted = convert_serf_config(files.value());
  if (!converted) return report(converted.error());
  // The file repeats each note as a comment. Only those are completed, because a handler's text must stay as it is.
  std::string toml = converted.value().toml;
  for (const std::string& note : converted.value().notes) {
    warn(note);
    const std::size_t at = toml.find("# " + note + "\n");
    if (at != std::string::npos) toml.replace(at + 2, note.size(), complete_suggestions(note));
  }
  return print_answer(false, toml, {});
}

}  // namespace

Result<EffectiveSettings, Problems> load_settings(const std::string& file, const std::vector<GivenSetting>& flags) {
  std::vector<GivenSetting> given;
  if (!file.empty()) {
    BOOST_OUTCOME_TRY(given, read_config_file(file));
  }
  BOOST_OUTCOME_TRY(auto overrides, read_variables(process_environment()));
  // The file's `dir` overrides QUORUMOR_DIR, which shells set for other commands.
  const auto is_dir = [](const GivenSetting& one) {
    const TomlEntry& e = one.entry;
    return e.key == "dir" && (e.table.empty() || (e.table == kPoolTable && e.element == 1));
  };
  if (std::any_of(given.begin(), given.end(), is_dir)) std::erase_if(overrides, is_dir);
  overrides.insert(overrides.end(), flags.begin(), flags.end());
  BOOST_OUTCOME_TRY(auto out, resolve_with_directory(given, overrides));
  for (const GivenSetting& one : given) {
    const TomlEntry& e = one.entry;
    const auto is_same_key = [&e](const GivenSetting& other) {
      return other.entry.table == e.table && other.entry.key == e.key;
    };
    const auto last = std::find_if(overrides.rbegin(), overrides.rend(), is_same_key);
    if (last == overrides.rend()) continue;
    const TomlValue& value = last->entry.value;
    if (value.is_list() ? value.list() == e.value.list() : value.text == e.value.text && value.flag == e.value.flag)
      continue;
    out.overridden.push_back(e.key + " (" + one.file_and_line() + ")");
  }
  return out;
}

int report_all(const Problems& problems) {
  int code = 2;
  for (const std::string& problem : problems) code = report(misuse(problem));
  return code;
}

void add_config_command(CLI::App& app, Chosen& chosen) {
  auto* group = app.add_subcommand("config", "Check a configuration file, or show the effective settings");
  group->require_subcommand(0, 1);
  group->footer(
      "Examples:\n"
      "  quorumor config example > agent.toml\n"
      "  quorumor config check agent.toml\n"
      "  quorumor config from-serf serf.json > agent.toml\n"
      "  quorumor config show --config agent.toml --preset wan");
  auto o = std::make_shared<ConfigOptions>();

  auto* c = group->add_subcommand("check", "Validate a configuration file; exit 2 if it has errors");
  auto flags = std::make_shared<AgentFlags>();
  add_path(c, "FILE", flags->config, "The configuration file")->required();
  add_agent_flags(c, *flags);
  c->footer("Add the flags that you start the agent with. The output shows which rule guards each handler.");
  c->callback([flags, &chosen] { chosen = [flags] { return check_config(*flags); }; });

  c = group->add_subcommand("show", "Print every setting in effect, as TOML, with its origin");
  add_path(c, "--config", o->file, "The configuration file; without it, show the defaults");
  c->add_option("--preset", o->preset, "lan, wan or local; overrides the file");
  c->callback([o, &chosen] { chosen = [o] { return show_config(*o); }; });

  c = group->add_subcommand("example", "Print a commented file with every setting and its default");
  c->callback([&chosen] { chosen = [] { return print_answer(false, example_text(), {}); }; });

  c = group->add_subcommand("from-serf", "Convert Serf's JSON configuration, and list what was not carried over");
  c->add_option("FILE", o->serf_files, "Serf's file, or a directory of *.json files; later files override earlier ones")
      ->required();
  c->footer("Prints TOML. The list is on standard error, and in the file as comments. Keys are never printed.");
  c->callback([o, &chosen] { chosen = [o] { return convert_from_serf(*o); }; });
}

}  // namespace quorumor
