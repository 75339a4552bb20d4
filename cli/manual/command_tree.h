// The commands and options of a program as plain data, read from its CLI11 definitions. Completions and man pages are
// generated from this tree, so they cannot differ from --help.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace quorumor {

struct OptionInfo {
  std::vector<std::string> names;  // "-h" and "--help"; a positional argument has one name without dashes
  std::string description;
  std::string value;                 // the placeholder, such as FILE; empty for a flag
  std::vector<std::string> choices;  // the allowed values, if the definition lists them
  std::string variable;              // the environment variable that supplies a default
  bool is_required = false;
  bool may_repeat = false;
};

struct CommandInfo {
  std::string path;  // "quorumor keys rotate"
  std::string name;  // "rotate"
  std::string group;
  std::string description;
  std::string footer;
  std::vector<OptionInfo> options;
  std::vector<OptionInfo> arguments;  // positional
  std::vector<CommandInfo> subcommands;
};

// Leaves out the commands and options that --help hides.
CommandInfo describe_program(const CLI::App& app);

// The command and all commands below it, parents first.
std::vector<const CommandInfo*> all_commands(const CommandInfo& root);

}  // namespace quorumor
