#include "sim/fuzz/steps.h"

#include "base/bytes.h"

#include <algorithm>
#include <charconv>
#include <optional>

namespace quorumor::fuzz {
namespace {

constexpr std::string_view kVerbWords[] = {"event", "agree", "query", "answer", "fail",   "tag",
                                           "untag", "crash", "start", "leave",  "evict",  "forget",
                                           "wait",  "send",  "set",   "unset",  "stretch"};
static_assert(std::size(kVerbWords) == Step::kVerbs);

// Removes the text up to the first `separator`, and that too.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view out = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), out.size() + 1));
  return out;
}

std::string unescaped(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    unsigned char byte = 0;
    const bool is_escape = text.size() >= 4 && text.starts_with("\\x") &&
                           std::from_chars(text.data() + 2, text.data() + 4, byte, 16).ptr == text.data() + 4;
    out += is_escape ? static_cast<char>(byte) : text.front();
    text.remove_prefix(is_escape ? 4 : 1);
  }
  return out;
}

std::string escaped(std::string_view bytes) {
  std::string out;
  for (const char& c : bytes) {
    const std::string_view one(&c, 1);
    out += c >= ' ' && c <= '~' && c != '\\' ? std::string(one) : "\\x" + to_hex(as_bytes(one));
  }
  return out;
}

std::optional<Step> read_step(std::string_view line) {
  if (line == "wait") return Step{};
  const std::string_view member = take_until(line, ' ');
  const auto verb = std::find(std::begin(kVerbWords), std::end(kVerbWords), take_until(line, ' '));
  if (member.size() != 2 || member[0] != 'n' || verb == std::end(kVerbWords)) return std::nullopt;
  Step out{static_cast<unsigned>(member[1] - '0'), static_cast<Step::Verb>(verb - std::begin(kVerbWords))};
  if (out.has_name()) out.name = take_until(line, ' ');
  if (out.has_bytes()) out.bytes = unescaped(line);
  if (out.verb == Step::Verb::stretch) {
    const std::string_view digits = take_until(line, ' ');
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), out.size);
    if (read.ec != std::errc{} || read.ptr != digits.data() + digits.size()) return std::nullopt;
  }
  const bool is_whole = out.has_name() != out.name.empty() && (out.has_bytes() || line.empty());
  return is_whole && out.member < Step::kMembers ? std::optional(out) : std::nullopt;
}

}  // namespace

Steps read_steps(std::string_view script) {
  Steps out;
  for (std::size_t number = 1; !script.empty(); ++number) {
    std::string_view line = take_until(script, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.empty() || line.starts_with('#')) continue;
    const auto step = read_step(line);
    std::string why;
    if (!step) {
      why = "write steps like `n1 event NAME PAYLOAD`; quorumor/fuzz.h lists them";
    } else if (out.all.size() == Step::kMost) {
      why = "a script has " + std::to_string(Step::kMost) + " steps at most";
    } else {
      out.all.push_back(*step);
    }
    if (why.empty() || !out.problem.empty()) continue;
    out.problem =
        "line " + std::to_string(number) + " of a script, `" + escaped(line.substr(0, 40)) + "`, is left out: " + why;
  }
  return out;
}

std::string write_steps(const std::vector<Step>& steps) {
  std::string out;
  for (const Step& step : steps) {
    if (step.verb != Step::Verb::wait) out += "n" + std::to_string(step.member) + " ";
    out += kVerbWords[static_cast<std::size_t>(step.verb)];
    if (step.has_name()) out += " " + step.name;
    if (step.verb == Step::Verb::stretch) out += " " + std::to_string(step.size);
    if (step.has_bytes() && !step.bytes.empty()) out += " " + escaped(step.bytes);
    out += '\n';
  }
  return out;
}

}  // namespace quorumor::fuzz
