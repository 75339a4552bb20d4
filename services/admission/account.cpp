#include "services/admission/account.h"

#include "base/typed_text.h"
#include "crypto/identity/credential.h"
#include "crypto/identity/record.h"

#include <algorithm>
#include <array>
#include <utility>

namespace quorumor {
namespace {

constexpr std::string_view kAccountHeader = "quorumor-admissions-1";
// Indexed by AccountLine::Mark.
constexpr std::array<std::string_view, 11> kAccountMarks = {"",          "@answers",   "@issued", "@repeat",
                                                            "@self",     "@current",   "@book",   "@holder",
                                                            "@namesake", "@keymaster", "@direct"};

}  // namespace

std::string encode_account(const Account& account) {
  std::string out(kAccountHeader);
  for (const AccountLine& line : account) {
    out += '\n';
    if (const auto credential = decode_credential(content_of(line.record))) out += credential.value().name + " ";
    out += kAccountMarks.at(static_cast<std::size_t>(line.mark));
    out += (line.mark == AccountLine::Mark::member ? "" : " ") + to_hex(line.record);
  }
  return out;
}

std::optional<Account> parse_account(std::string_view text) {
  const auto next_line = [&text] {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    return trim(line);
  };
  if (!next_line().ends_with(kAccountHeader)) return std::nullopt;
  Account out;
  while (!text.empty()) {
    const std::string_view line = next_line();
    if (line.empty()) continue;
    const std::size_t hex_start = line.rfind(' ') + 1;  // 0 if the line is a single word
    auto record = from_hex(line.substr(hex_start));
    if (!record || !is_signed_record(*record)) return std::nullopt;
    // The mark runs from the '@' to the last word. Without an '@' it is empty, which means Mark::member.
    const std::string_view mark_text = trim(line.substr(0, hex_start).substr(std::min(line.find('@'), hex_start)));
    const auto* const mark = std::find(kAccountMarks.begin(), kAccountMarks.end(), mark_text);
    if (mark == kAccountMarks.end()) continue;
    out.push_back({static_cast<AccountLine::Mark>(mark - kAccountMarks.begin()), std::move(*record)});
  }
  return out;
}

}  // namespace quorumor
