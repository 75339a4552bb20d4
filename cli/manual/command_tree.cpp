#include "cli/manual/command_tree.h"

#include "cli/common/cli11.h"

#include <sstream>

namespace quorumor {
namespace {

// CLI11 exposes the choices of an option only in its type name, such as "TEXT:{on,off}".
std::vector<std::string> choices_in(const std::string& type_name) {
  const std::size_t open = type_name.find('{');
  const std::size_t close = type_name.find('}', open);
  if (close == std::string::npos) return {};
  std::istringstream list(type_name.substr(open + 1, close - open - 1));
  std::vector<std::string> choices;
  for (std::string choice; std::getline(list, choice, ',');) choices.push_back(choice);
  return choices;
}

OptionInfo describe_option(const CLI::Option& option) {
  OptionInfo info;
  for (const std::string& name : option.get_snames()) info.names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) info.names.push_back("--" + name);
  if (info.names.empty()) info.names.push_back(option.get_name(true));
  info.description = option.get_description();
  if (option.get_items_expected_max() > 0) {
    const std::string type_name = option.get_type_name();
    info.value = type_name.substr(0, type_name.find(':'));
    if (info.value.empty()) info.value = "VALUE";
    info.choices = choices_in(type_name);
  }
  info.variable = option.get_envname();
  info.is_required = option.get_required();
  info.may_repeat =
      option.get_items_expected_max() > 1 || option.get_multi_option_policy() == CLI::MultiOptionPolicy::TakeAll;
  return info;
}

CommandInfo describe_command(const CLI::App& app, const std::string& path) {
  CommandInfo info{path, app.get_name(), app.get_group(), app.get_description(), app.get_footer(), {}, {}, {}};
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty()) continue;
    (option->nonpositional() ? info.options : info.arguments).push_back(describe_option(*option));
  }
  for (const CLI::App* sub : app.get_subcommands(nullptr)) {
    if (!sub->get_group().empty()) info.subcommands.push_back(describe_command(*sub, path + " " + sub->get_name()));
  }
  return info;
}

}  // namespace

CommandInfo describe_program(const CLI::App& app) { return describe_command(app, app.get_name()); }

std::vector<const CommandInfo*> all_commands(const CommandInfo& root) {
  std::vector<const CommandInfo*> commands{&root};
  for (const CommandInfo& sub : root.subcommands) {
    for (const CommandInfo* command : all_commands(sub)) commands.push_back(command);
  }
  return commands;
}

}  // namespace quorumor
