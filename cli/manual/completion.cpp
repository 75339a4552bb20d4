#include "cli/manual/completion.h"

#include <boost/algorithm/string/join.hpp>

#include <algorithm>
#include <string_view>

namespace quorumor {
namespace {

std::string backslashed(const std::string& text, std::string_view special) {
  std::string out;
  for (const char c : text) {
    if (special.find(c) != std::string_view::npos) out += '\\';
    out += c == '\n' ? ' ' : c;
  }
  return out;
}

// Descriptions contain quotes and backticks, which the shell must not interpret.
std::string sh_quoted(const std::string& text) {
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

std::string fish_quoted(const std::string& text) { return "'" + backslashed(text, "\\'") + "'"; }

std::string function_name(const CommandInfo& command) {
  std::string name = "_" + command.path;
  std::replace(name.begin(), name.end(), ' ', '_');
  return name;
}

std::string spaced(const std::vector<std::string>& words) { return boost::algorithm::join(words, " "); }

std::vector<std::string> quoted_paths(const CommandInfo& program) {
  std::vector<std::string> paths;
  for (const CommandInfo* command : all_commands(program)) paths.push_back("'" + command->path + "'");
  return paths;
}

// One branch of the script's `case`: the options of a command, and the other words that may follow.
std::string bash_branch(const CommandInfo& command) {
  std::vector<std::string> options, words;
  std::string values;
  for (const OptionInfo& option : command.options) {
    options.insert(options.end(), option.names.begin(), option.names.end());
    if (option.value.empty()) continue;
    values += "        " + boost::algorithm::join(option.names, "|") + ") words=" + sh_quoted(spaced(option.choices)) +
              " ;;\n";
  }
  for (const CommandInfo& sub : command.subcommands) words.push_back(sub.name);
  for (const OptionInfo& argument : command.arguments) {
    words.insert(words.end(), argument.choices.begin(), argument.choices.end());
  }
  if (words.empty() && command.arguments.empty()) words = options;
  std::string out = "    " + sh_quoted(command.path) + ")\n";
  out += "      options=" + sh_quoted(spaced(options)) + " words=" + sh_quoted(spaced(words)) + "\n";
  if (!values.empty()) out += "      case $previous in\n" + values + "      esac\n";
  return out + "      ;;\n";
}

std::string zsh_action(const OptionInfo& option) {
  return option.choices.empty() ? "_files" : "(" + spaced(option.choices) + ")";
}

std::string zsh_function(const CommandInfo& command) {
  std::vector<std::string> specs;
  for (const OptionInfo& option : command.options) {
    const std::string about = "[" + backslashed(option.description, "\\[]:") + "]";
    const std::string rest = option.value.empty() ? about : "=" + about + ":" + option.value + ":" + zsh_action(option);
    for (const std::string& name : option.names) specs.push_back((option.may_repeat ? "*" : "") + (name + rest));
  }
  for (const OptionInfo& argument : command.arguments) {
    specs.push_back((argument.may_repeat ? "*:" : ":") + argument.names.front() + ":" + zsh_action(argument));
  }
  std::string arguments = "  _arguments -S";
  for (const std::string& spec : specs) arguments += " \\\n    " + sh_quoted(spec);
  std::string out = function_name(command) + "() {\n";
  if (command.subcommands.empty()) return out + arguments + "\n}\n\n";

  out += "  local context state state_descr line\n  local -A opt_args\n  local -a subcommands=(\n";
  for (const CommandInfo& sub : command.subcommands) out += "    " + sh_quoted(sub.name + ":" + sub.description) + "\n";
  out += "  )\n" + arguments + " \\\n    ': :->command' '*:: :->rest' && return\n";
  out += "  case $state in\n    command) _describe command subcommands ;;\n";
  return out + "    rest) _call_function - " + function_name(command) + "_$words[1] ;;\n  esac\n}\n\n";
}

std::string fish_rules(const CommandInfo& program, const CommandInfo& command) {
  const std::string rule =
      "complete -c " + program.name + " -n '" + function_name(program) + "_is " + command.path + "'";
  const auto choices = [](const OptionInfo& option) {
    return option.choices.empty() ? " -F" : " -f -a " + fish_quoted(spaced(option.choices));
  };
  std::string out;
  for (const CommandInfo& sub : command.subcommands) {
    out += rule + " -a " + sub.name + " -d " + fish_quoted(sub.description) + "\n";
  }
  for (const OptionInfo& option : command.options) {
    out += rule;
    for (const std::string& name : option.names) {
      out += name.starts_with("--") ? " -l " + name.substr(2) : " -s " + name.substr(1);
    }
    if (!option.value.empty()) out += " -r" + choices(option);
    out += " -d " + fish_quoted(option.description) + "\n";
  }
  for (const OptionInfo& argument : command.arguments) out += rule + choices(argument) + "\n";
  return out;
}

}  // namespace

std::string bash_completion(const CommandInfo& program) {
  std::string out = "# bash completion for " + program.name + "\n" + function_name(program) + "() {\n";
  out += "  local command=" + program.name + " current=$2 previous=$3 word options words\n";
  out +=
      "  # bash splits --option=value at the equals sign.\n"
      "  [[ $previous == = ]] && previous=${COMP_WORDS[COMP_CWORD - 2]}\n"
      "  for word in \"${COMP_WORDS[@]:1:COMP_CWORD-1}\"; do\n"
      "    case \"$command $word\" in\n      ";
  out += boost::algorithm::join(quoted_paths(program), "|") + ") command+=\" $word\" ;;\n    esac\n  done\n";
  out += "  case $command in\n";
  for (const CommandInfo* command : all_commands(program)) out += bash_branch(*command);
  out +=
      "  esac\n"
      "  [[ $current == -* ]] && words=$options\n"
      "  mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$current\")\n"
      "}\n";
  return out + "complete -o default -F " + function_name(program) + " " + program.name + "\n";
}

std::string zsh_completion(const CommandInfo& program) {
  std::string out = "#compdef " + program.name + "\n\n";
  for (const CommandInfo* command : all_commands(program)) out += zsh_function(*command);
  const std::string entry = function_name(program);
  out += "# The file may be autoloaded from fpath, or sourced.\n";
  return out + "if [[ $funcstack[1] == " + entry + " ]]; then " + entry + " \"$@\"; else compdef " + entry + " " +
         program.name + "; fi\n";
}

std::string fish_completion(const CommandInfo& program) {
  std::string out = "# fish completion for " + program.name + "\nfunction " + function_name(program) + "_is\n";
  out += "  set -l path " + program.name + "\n  for word in (commandline -opc)[2..]\n";
  out += "    contains -- \"$path $word\" " + spaced(quoted_paths(program)) + "; and set path \"$path $word\"\n";
  out += "  end\n  test \"$path\" = \"$argv\"\nend\ncomplete -c " + program.name + " -f\n";
  for (const CommandInfo* command : all_commands(program)) out += fish_rules(program, *command);
  return out;
}

}  // namespace quorumor
