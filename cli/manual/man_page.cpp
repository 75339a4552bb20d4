#include "cli/manual/man_page.h"

#include "quorumor/version.h"

#include <boost/algorithm/string/join.hpp>

#include <algorithm>
#include <cctype>
#include <sstream>

namespace quorumor {
namespace {

// Escapes the characters that roff interprets or typesets differently, so that examples can be copied from the page.
std::string roff(const std::string& text) {
  std::string out = text.starts_with('.') ? "\\&" : "";
  for (const char c : text) {
    switch (c) {
      case '\\': out += "\\e"; break;
      case '-': out += "\\-"; break;
      case '\'': out += "\\(aq"; break;
      case '`': out += "\\(ga"; break;
      case '~': out += "\\(ti"; break;
      case '\n': out += ' '; break;
      default: out += c;
    }
  }
  return out;
}

std::string roff_bold(const std::string& text) { return "\\fB" + roff(text) + "\\fR"; }
std::string roff_italic(const std::string& text) { return "\\fI" + roff(text) + "\\fR"; }

std::string synopsis(const CommandInfo& command) {
  std::string out = ".SH SYNOPSIS\n" + roff_bold(command.path);
  for (const OptionInfo& option : command.options) {
    if (option.is_required) out += " " + roff_bold(option.names.back()) + " " + roff_italic(option.value);
  }
  out += " [" + roff_italic("OPTIONS") + "]";
  for (const OptionInfo& argument : command.arguments) {
    const std::string word = roff_italic(argument.names.front()) + (argument.may_repeat ? "..." : "");
    out += argument.is_required ? " " + word : " [" + word + "]";
  }
  return out + (command.subcommands.empty() ? "" : " " + roff_italic("COMMAND")) + "\n";
}

std::string option_entries(const std::string& heading, const std::vector<OptionInfo>& options) {
  std::string out = options.empty() ? "" : ".SH " + heading + "\n";
  for (const OptionInfo& option : options) {
    out += ".TP\n" + roff_bold(boost::algorithm::join(option.names, ", "));
    if (!option.choices.empty()) {
      out += " " + roff(boost::algorithm::join(option.choices, " | "));
    } else if (!option.value.empty() && option.names.front().starts_with('-')) {
      out += " " + roff_italic(option.value);
    }
    out += "\n" + roff(option.description) + "\n";
    if (!option.variable.empty()) out += ".br\nEnvironment variable: " + roff_bold(option.variable) + "\n";
  }
  return out;
}

// Subcommands in the groups of --help.
std::string command_entries(const CommandInfo& command) {
  std::vector<std::string> groups;
  for (const CommandInfo& sub : command.subcommands) {
    if (std::find(groups.begin(), groups.end(), sub.group) == groups.end()) groups.push_back(sub.group);
  }
  std::string out = groups.empty() ? "" : ".SH COMMANDS\n";
  for (const std::string& group : groups) {
    if (groups.size() > 1) out += ".SS " + roff(group) + "\n";
    for (const CommandInfo& sub : command.subcommands) {
      if (sub.group == group) out += ".TP\n" + roff_bold(man_page_name(sub)) + "(1)\n" + roff(sub.description) + "\n";
    }
  }
  return out;
}

// In a footer, indented lines are examples and keep their layout.
std::string footer_notes(const std::string& footer) {
  std::string out = footer.empty() ? "" : ".SH NOTES\n";
  std::istringstream lines(footer);
  for (std::string line; std::getline(lines, line);) {
    out += line.starts_with(' ') ? ".nf\n" + roff(line) + "\n.fi\n" : ".PP\n" + roff(line) + "\n";
  }
  return out;
}

}  // namespace

std::string man_page_name(const CommandInfo& command) {
  std::string name = command.path;
  std::replace(name.begin(), name.end(), ' ', '-');
  return name;
}

std::string man_page(const CommandInfo& program, const CommandInfo& command) {
  const std::string name = man_page_name(command);
  std::string title = name;
  for (char& c : title) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  std::string summary = command.description;
  if (summary.starts_with(command.path + ": ")) summary.erase(0, command.path.size() + 2);

  std::string out = ".TH " + roff(title) + " 1 \"\" \"quorumor " + kVersionText + "\"\n.nh\n.ad l\n";
  out += ".SH NAME\n" + roff(name) + " \\- " + roff(summary) + "\n" + synopsis(command);
  out += option_entries("ARGUMENTS", command.arguments) + option_entries("OPTIONS", command.options);
  out += command_entries(command) + footer_notes(command.footer);
  if (&command != &program) out += ".SH SEE ALSO\n" + roff_bold(program.name) + "(1)\n";
  return out;
}

}  // namespace quorumor
