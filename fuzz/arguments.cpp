// The command line of `quorumor`, one word a line, and the parsers of typed values on each word. The chosen command is
// never run. A value that is accepted prints as one that means the same.
#include "base/duration_text.h"
#include "base/typed_text.h"
#include "cli/command_line.h"
#include "cli/common/table.h"
#include "pki/files/carried.h"
#include "pki/pasted_request.h"
#include "pki/times.h"
#include "target.h"

#include <algorithm>
#include <string>
#include <vector>

using namespace quorumor;

namespace {

constexpr std::size_t kWordsMax = 64;

void read_values(const std::string& word) {
  if (const auto duration = parse_duration(word)) QUORUMOR_ASSERT(parse_duration(to_text(*duration)) == duration);
  if (const auto time = parse_time(word)) QUORUMOR_ASSERT(parse_rfc3339(to_text(*time)) == time);
  if (const auto number = parse_whole_number(word))
    QUORUMOR_ASSERT(parse_whole_number(std::to_string(*number)) == number);
  QUORUMOR_ASSERT(!duration_problem(word).empty() && !time_problem(word).empty());
  QUORUMOR_ASSERT(printable(word).find('\x1b') == std::string::npos);
}

void read_pasted(Bytes input) {
  static_cast<void>(from_carried(input, input.size(), "FILE"));
  static_cast<void>(from_token_line("qinv1", input, input.size(), "FILE"));
  static_cast<void>(find_request_token(input));
  QUORUMOR_ASSERT(equal(from_carried(as_bytes(to_text_block("ORDER", input)), input.size(), "FILE").value(), input));
}

}  // namespace

FUZZ_TARGET(arguments) {
  read_pasted(input);
  std::vector<std::string> words{"quorumor"};
  for (std::string_view rest = as_text(input); !rest.empty() && words.size() < kWordsMax;) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    read_values(words.emplace_back(rest.substr(0, end)));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  std::vector<const char*> argv;
  argv.reserve(words.size());
  for (const std::string& word : words) argv.push_back(word.c_str());
  QUORUMOR_ASSERT(parse_command_line(static_cast<int>(argv.size()), argv.data(), {}) != nullptr);
}
