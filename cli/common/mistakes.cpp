#include "cli/common/mistakes.h"

#include "base/suggest.h"
#include "cli/common/cli11.h"
#include "cli/common/value_options.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

std::vector<const CLI::App*> subcommands_of(const CLI::App& command) { return command.get_subcommands(nullptr); }

std::string did_you_mean(const std::string& typed, const std::vector<std::string>& words, const std::string& command) {
  if (const auto near = suggest(typed, words)) return "; did you mean '" + *near + "'?";
  return "; `" + command + " --help` lists them";
}

// What Serf, service managers and the manual call things.
constexpr std::pair<std::string_view, const char*> kSynonyms[] = {{"info", "status"},
                                                                  {"keygen", "keys"},
                                                                  {"list", "members"},
                                                                  {"nodes", "members"},
                                                                  {"start", "agent"},
                                                                  {"run", "agent"},
                                                                  {"stop", "leave"},
                                                                  {"ping", "rtt"},
                                                                  {"logs", "monitor"},
                                                                  {"log", "monitor"},
                                                                  {"ls", "members"},
                                                                  {"health", "check"},
                                                                  {"ui", "dashboard"},
                                                                  {"broadcast", "event"},
                                                                  {"publish", "event"},
                                                                  {"deploy", "event"},
                                                                  {"message", "send"},
                                                                  {"kv", "state"},
                                                                  {"pending", "signers"},
                                                                  {"waiting", "signers"},
                                                                  {"rules", "access"},
                                                                  {"allow", "access"},
                                                                  {"lock", "lead"},
                                                                  {"lease", "lead"},
                                                                  {"remove", "evict"},
                                                                  {"kick", "evict"},
                                                                  {"ban", "evict"},
                                                                  {"ca", "authority"},
                                                                  {"bootstrap", "init"},
                                                                  {"add", "authority invite"},
                                                                  {"token", "authority invite"},
                                                                  {"enroll", "authority invite"},
                                                                  {"rekey", "keys rotate"},
                                                                  {"validate", "config check"},
                                                                  {"pardon", "authority admit --pardon"},
                                                                  {"replace", "authority admit --replace"}};

// Adds the full name of each command below `group`, by its last word: "keys rotate" for "rotate".
void index_commands(const CLI::App& group, const std::string& prefix, std::map<std::string, std::string>& out) {
  for (const CLI::App* sub : subcommands_of(group)) {
    std::string& names = out[sub->get_name()];
    names += (names.empty() ? "'" : " or '") + prefix + sub->get_name() + "'";
    index_commands(*sub, prefix + sub->get_name() + " ", out);
  }
}

Failure unknown_subcommand(const std::string& typed, const CLI::App& parent, const std::string& path) {
  std::vector<std::string> words;
  for (const CLI::App* sub : subcommands_of(parent)) words.push_back(sub->get_name());
  const bool is_top = parent.get_parent() == nullptr;
  const std::string unknown = "unknown subcommand '" + typed + "'" + (is_top ? "" : " of `" + path + "`");
  for (const auto& [word, ours] : kSynonyms) {
    if (is_top && typed == word) return misuse(unknown + "; did you mean '" + ours + "'?");
  }
  const CLI::App& top = is_top ? parent : *parent.get_parent();
  std::map<std::string, std::string> everywhere;
  index_commands(top, is_top ? "" : top.get_name() + " ", everywhere);
  // A word of another group goes before a similar word of this one, and a similar word of another group comes last.
  std::vector<std::string> all_words;
  all_words.reserve(everywhere.size());
  for (const auto& entry : everywhere) all_words.push_back(entry.first);
  const auto near = suggest(typed, all_words);
  if (near && (*near == typed || !suggest(typed, words)))
    return misuse(unknown + "; did you mean " + everywhere[*near] + "?");
  return misuse(unknown + did_you_mean(typed, words, path));
}

Failure unknown_option(const std::string& typed, const CLI::App& command, const std::string& path) {
  std::vector<std::string> words;
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& name : option->get_lnames()) words.push_back("--" + name);
  }
  return misuse("unknown option '" + typed + "' of `" + path + "`" + did_you_mean(typed, words, path));
}

bool is_long_option(std::string_view word) { return word.size() > 2 && word.substr(0, 2) == "--"; }

// `-name`, as Serf has it. Our short options have one letter.
bool has_one_dash(std::string_view word) {
  return word.size() > 2 && word[0] == '-' && std::isalpha(static_cast<unsigned char>(word[1])) != 0;
}

std::optional<Failure> check_option(const std::string& word, const CLI::App& command, const std::string& path) {
  const std::string name = word.substr(0, word.find('='));
  if (command.get_option_no_throw(name) != nullptr) return std::nullopt;
  return unknown_option(name, command, path);
}

std::optional<Failure> check_dashes(const std::string& word, const CLI::App& command, const std::string& path) {
  const std::string name = "-" + word.substr(0, word.find('='));
  if (command.get_option_no_throw(name) == nullptr) return unknown_option(name, command, path);
  return misuse("unexpected argument '" + word + "'; options have two dashes: " + name);
}

// `quorumor --dir n1 members` and `quorumor keys --dir n1`: the option belongs to a subcommand, perhaps to one that is
// named later.
std::optional<Failure> check_group_option(const std::vector<std::string>& words, const std::string& word,
                                          const CLI::App& group, const std::string& path) {
  auto mistake = check_option(word, group, path);
  if (!mistake) return mistake;
  const std::string name = word.substr(0, word.find('='));
  const CLI::App* with = nullptr;
  bool is_named = false;
  for (const CLI::App* sub : subcommands_of(group)) {
    if (is_named || sub->get_option_no_throw(name) == nullptr) continue;
    is_named = std::find(words.begin(), words.end(), sub->get_name()) != words.end();
    if (with == nullptr || is_named) with = sub;
  }
  if (with == nullptr) return mistake;
  return misuse(name + " belongs after a subcommand, as in `" + path + " " + with->get_name() + " " + name + " ...`");
}

// True for an option whose value is the next word, whatever that is.
bool takes_next(const std::string& word, const CLI::App& command) {
  const CLI::Option* const option = is_long_option(word) ? command.get_option_no_throw(word) : nullptr;
  return option != nullptr && option->get_items_expected_min() > 0;
}

constexpr std::string_view kMayBeEmpty = "--zone";  // so a node leaves its zone

// An unset variable in a script leaves an empty value, or none, so that the next option would be taken for the value.
std::optional<Failure> check_value(const std::string& word, const std::string* next, const CLI::App& command) {
  const std::size_t equals = word.find('=');
  const std::string name = word.substr(0, equals);
  const CLI::Option* const option = command.get_option_no_throw(name);
  if (option == nullptr || option->get_items_expected_min() == 0) return std::nullopt;  // unknown, or a flag
  if (name == kMayBeEmpty) return std::nullopt;
  const std::string why = "; if a script sets it from a variable, check that variable";
  if (equals != std::string::npos) {
    return equals + 1 == word.size() ? std::optional(misuse(name + ": the value is empty" + why)) : std::nullopt;
  }
  if (next == nullptr) return std::nullopt;
  if (next->empty()) return misuse(name + ": the value is empty" + why);
  if (is_long_option(*next) && command.get_option_no_throw(next->substr(0, next->find('='))) != nullptr) {
    return misuse(name + " needs a value, and '" + *next + "' is an option" + why);
  }
  return std::nullopt;
}

// CLI11's words, where they are a program's rather than a person's: "--dir: 1 required TEXT missing".
std::string plain_words(const CLI::ParseError& error) {
  std::string message = without_guards(error.what());
  while (!message.empty() && (message.back() == '\n' || message.back() == '.')) message.pop_back();
  const auto after = [&](std::string_view mark) { return message.substr(message.find(mark) + mark.size()); };
  const std::string subject = message.substr(0, message.find(": "));
  if (error.get_name() == "ArgumentMismatch" && message.find("missing") != std::string::npos) {
    return subject + " needs a value";
  }
  if (error.get_name() == "ArgumentMismatch" && message.find("but received") != std::string::npos) {
    return subject + " is given more than once";
  }
  if (message.starts_with("The following argument") && message.find(": ") != std::string::npos) {
    return "unexpected argument '" + after(": ") + "'";
  }
  if (error.get_name() == "ConversionError" && message.starts_with("Could not convert: ")) {
    const std::string given = after("Could not convert: ");  // "--days = 90d"
    const std::size_t equals = given.find(" = ");
    if (equals == std::string::npos) return "invalid value: " + given;
    return "'" + given.substr(equals + 3) + "' is not a valid value for " + given.substr(0, equals);
  }
  const std::size_t choices = message.find(" not in {");  // "--state: failed not in {alive,dead}"
  if (choices != std::string::npos && message.back() == '}' && subject.size() + 2 < choices) {
    const std::string value = message.substr(subject.size() + 2, choices - subject.size() - 2);
    std::string words = after(" not in {");
    words.pop_back();
    for (std::size_t at = 0; (at = words.find(',', at)) != std::string::npos; at += 2) words.insert(at + 1, " ");
    return "'" + value + "' is not a valid value for " + subject + " (choose from " + words + ")";
  }
  return message;
}

// What a missing or invalid option is for: its description, begun in lower case if it begins with a plain word.
std::string purpose(const CLI::App& command, const CLI::ParseError& error) {
  const std::string message = error.what();
  const bool is_missing = error.get_name() == "RequiredError";
  if (!is_missing && error.get_name() != "ConversionError") return {};
  const std::string rest = is_missing ? message : message.substr(std::min(message.find("--"), message.size()));
  const CLI::Option* const option = command.get_option_no_throw(rest.substr(0, rest.find(' ')));
  if (option == nullptr || option->get_description().empty()) return {};
  std::string out = option->get_description();
  const bool is_plain = out.size() > 1 && std::isupper(static_cast<unsigned char>(out[1])) == 0;
  if (is_plain) out.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(out.front())));
  const std::string variable = option->get_envname();
  return " (" + out + (variable.empty() ? "" : "; or set " + variable) + ")";
}

}  // namespace

std::optional<Failure> find_mistake(const CLI::App& app, int argc, const char* const* argv) {
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  const CLI::App* command = &app;
  std::string path = app.get_name();
  auto word = words.begin();
  for (; word != words.end() && !subcommands_of(*command).empty(); ++word) {
    if (is_long_option(*word)) return check_group_option(words, *word, *command, path);
    if (!word->empty() && word->front() == '-') return std::nullopt;
    const auto subs = subcommands_of(*command);
    const auto found =
        std::find_if(subs.begin(), subs.end(), [&](const CLI::App* sub) { return sub->check_name(*word); });
    if (found == subs.end()) return unknown_subcommand(*word, *command, path);
    command = *found;
    path += " " + command->get_name();
  }
  if (command->get_allow_extras() || command->get_prefix_command()) return std::nullopt;
  for (bool is_value = false; word != words.end() && *word != "--"; ++word) {
    if (has_one_dash(*word) && !is_value) return check_dashes(*word, *command, path);
    is_value = takes_next(*word, *command);
    if (!is_long_option(*word)) continue;
    if (auto mistake = check_option(*word, *command, path)) return mistake;
    const std::string* const next = std::next(word) == words.end() ? nullptr : &*std::next(word);
    if (auto mistake = check_value(*word, next, *command)) return mistake;
  }
  return std::nullopt;
}

Failure usage_failure(const CLI::App& app, const CLI::ParseError& error) {
  std::string path = app.get_name();
  const CLI::App* command = &app;
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    path += " " + command->get_name();
  }
  return misuse(plain_words(error) + purpose(*command, error) + "; `" + path + " --help` tells more");
}

}  // namespace quorumor
