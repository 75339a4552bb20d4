#include "cli/common/value_options.h"

#include "base/names.h"
#include "base/typed_text.h"
#include "base/utf8.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/path_option.h"
#include "pki/times.h"

#include <boost/json/serialize.hpp>

#include <algorithm>
#include <cstdio>

namespace quorumor {
namespace {

// Other text stays as it is: CLI11 converts it (0x1f), or refuses it and names the option's purpose.
CLI::Validator decimal_number(bool is_signed) {
  return CLI::Validator(
      [is_signed](std::string& text) -> std::string {
        text = std::string(trim(text));
        const bool is_negative = text.starts_with('-');
        if (is_negative && !is_signed) return "'" + text + "' is not a whole number of 0 or more";
        if (const auto number = parse_whole_number(std::string_view(text).substr(is_negative ? 1 : 0))) {
          text = (is_negative ? "-" : "") + std::to_string(*number);
        } else if (!text.empty() && text.find_first_not_of("+-0123456789") == std::string::npos) {
          return "'" + text + "' is not a whole number, or is too large";
        }
        return "";
      },
      "");
}

// `type` lists the words: "TEXT:{on,off}". A text that is none of them stays as typed, for the message.
CLI::Validator listed_word(std::string type) {
  std::replace_if(
      type.begin(), type.end(), [](char c) { return c == '{' || c == '}'; }, ',');
  return CLI::Validator(
      [type](std::string& text) {
        if (word_from(text) == "warn" && type.find(",warning,") != std::string::npos) text = "warning";
        if (type.find("," + word_from(text) + ",") != std::string::npos) text = word_from(text);
        return std::string();
      },
      "");
}

// CLI11 reads "[a,b]" as a list, and newer releases give a meaning to "{}" and "%%". With a guard at its end, such a
// word is an ordinary one.
constexpr char kGuard = '\x01';

bool needs_guard(char last) noexcept { return last == ']' || last == '}' || last == '%' || last == kGuard; }

CLI::Validator without_guard() {
  return CLI::Validator(
      [](std::string& text) {
        if (text.ends_with(kGuard)) text.pop_back();
        return std::string();
      },
      "");
}

}  // namespace

CLI::Option* add_duration(CLI::App* command, const std::string& name, Duration& into, const std::string& help,
                          Duration least, Duration most) {
  const auto take = [&into](const std::string& text) { into = parse_duration(text).value_or(into); };
  return command->add_option_function<std::string>(name, take, help)->check(duration_between(least, most));
}

CLI::Option* add_time(CLI::App* command, const std::string& name, std::optional<WallTime>& into,
                      const std::string& help) {
  const auto take = [&into](const std::string& text) { into = parse_time(text); };
  const auto problem = [](const std::string& text) {
    return parse_time(text) ? std::string() : "'" + text + "' " + time_problem(text);
  };
  return command->add_option_function<std::string>(name, take, help)->check(problem);
}

std::string typed_member(const std::string& text) { return member_name_from(text); }

CLI::Option* add_carried_out(CLI::App* command, CarriedOut& into, const std::string& help) {
  CLI::Option* const out = add_path(command, "--out", into.place, help + " ('-': standard output, as text)");
  command->add_flag("--text", into.text, "Write text that can be pasted, in place of a binary file");
  return out;
}

int print_answer_beside(const CarriedOut& out, bool as_json, const std::string& text, const boost::json::object& json) {
  if (!out.is_standard()) return print_answer(as_json, text, json);
  std::fputs((as_json ? valid_utf8(boost::json::serialize(json)) + "\n" : text).c_str(), stderr);
  return 0;
}

void read_values_as_typed(CLI::App& app) {
  for (CLI::Option* const option : app.get_options()) {
    if (option->get_items_expected_min() == 0) continue;  // a flag
    const std::string type = option->get_type_name();
    if (type.starts_with("INT") || type.starts_with("UINT")) option->transform(decimal_number(type.starts_with("INT")));
    if (type.starts_with("TEXT:{")) option->transform(listed_word(type));
    option->transform(without_guard());  // the last one runs first
  }
  for (CLI::App* const command : app.get_subcommands([](CLI::App*) { return true; })) read_values_as_typed(*command);
}

void parse_as_typed(CLI::App& app, std::vector<std::string> arguments) {
  for (std::string& word : arguments) {
    if (!word.empty() && needs_guard(word.back())) word += kGuard;
  }
  std::ranges::reverse(arguments);  // CLI11 takes them from the end
  app.parse(arguments);
}

std::string without_guards(std::string message) {
  std::erase(message, kGuard);
  return message;
}

}  // namespace quorumor
