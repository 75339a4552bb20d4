#include "cli/common/suggestions.h"

#include "pki/files/file.h"

#include <algorithm>
#include <map>
#include <vector>

namespace quorumor {
namespace {

struct KnownCommands {
  std::map<std::string, std::vector<std::string>> required;  // by "quorumor keys rotate"
  std::map<std::string, std::string> values{{"--dir", "NODEDIR"}, {"--authority", "DIR"}, {"--out", "FILE"}};
};

constexpr const char* kPassphraseOption = "--passphrase-file";

// Other commands take the passphrase of a node or of a root key.
bool uses_authority_key(const std::string& path) {
  return path.starts_with("quorumor authority ") || path == "quorumor init" || path == "quorumor evict";
}

KnownCommands& known_commands() {
  static KnownCommands known;
  return known;
}

void learn_command(const CLI::App& command, const std::string& path) {
  const auto subcommands = command.get_subcommands([](const CLI::App*) { return true; });
  for (const CLI::App* const sub : subcommands) learn_command(*sub, path + " " + sub->get_name());
  if (!subcommands.empty()) return;
  KnownCommands& known = known_commands();
  std::vector<std::string> required;
  for (const CLI::Option* const option : command.get_options()) {
    const std::string name = option->get_name();
    const bool is_passphrase = name == kPassphraseOption && uses_authority_key(path);
    if (option->get_required() || is_passphrase) required.push_back(name);
    // The --dir of `dev` holds several nodes, and the --authority of `verify` may be a key.
    const bool is_directory =
        (name == "--dir" && command.get_name() != "dev") || (name == "--authority" && command.get_name() != "verify");
    if ((is_directory || is_passphrase) && !option->results().empty())
      known.values[name] = shell_word(option->results().back());
  }
  if (command.get_name() != "init") known.required[path] = std::move(required);  // those make a new directory
}

std::string completed_command(const std::string& command) {
  const KnownCommands& known = known_commands();
  const std::string words = command + " ";
  const auto has = [&words](const std::string& option) { return words.find(" " + option + " ") != std::string::npos; };
  const auto is_learnt = [](const std::string& name) {
    return name == "--dir" || name == "--authority" || name == kPassphraseOption;
  };
  std::string out = command;
  for (const auto& [path, required] : known.required) {
    if (!words.starts_with(path + " ") || has("--help")) continue;
    if (command == path && !std::ranges::all_of(required, is_learnt)) continue;
    for (const std::string& name : required) {
      const auto value = known.values.find(name);
      if (value != known.values.end() && !has(name)) out += " " + name + " " + value->second;
    }
  }
  return out;
}

}  // namespace

void learn_suggestions(const CLI::App& app) { learn_command(app, app.get_name()); }

std::string complete_suggestions(std::string_view message) {
  std::string out;
  for (;;) {
    const std::size_t begin = message.find("`quorumor ");
    const std::size_t end = begin == std::string_view::npos ? begin : message.find('`', begin + 1);
    if (end == std::string_view::npos) return out.append(message);
    out.append(message.substr(0, begin + 1));
    out += completed_command(std::string(message.substr(begin + 1, end - begin - 1))) + "`";
    message.remove_prefix(end + 1);
  }
}

std::string authority_passphrase_option() {
  const auto& values = known_commands().values;
  const auto given = values.find(kPassphraseOption);
  return given == values.end() ? "" : " " + given->first + " " + given->second;
}

}  // namespace quorumor
