#include "pki/files/carried.h"

#include "base/base64.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "crypto/primitives/hash.h"
#include "pki/files/later_format.h"

#include <sodium.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <set>
#include <system_error>

namespace quorumor {
namespace {

constexpr std::string_view kBlockBegin = "BEGINQUORUMOR", kBlockEnd = "-ENDQUORUMOR";  // after pasted_characters
constexpr std::string_view kUnmarkedBegin{"-\0B\0E\0G\0I\0N", 11};
constexpr std::size_t kBlockColumns = 64;
constexpr std::size_t kCarriedChecksumBytes = 4, kTokenLengthBytes = 4;
constexpr std::size_t kSurroundingsMax = 64 * 1024;  // bytes of a mail or a chat around the record
constexpr int kTokenTriesMax = 16;                   // each try may decode the rest of the text
constexpr int kUnpadded = sodium_base64_VARIANT_ORIGINAL_NO_PADDING;

// Room for base64, for quoting and indentation, and for UTF-16.
std::size_t text_limit(std::size_t limit) noexcept { return 4 * limit + kSurroundingsMax; }

std::optional<int> descriptor_named(std::string_view place) noexcept {
  constexpr std::string_view kDescriptors = "/dev/fd/";
  if (place == kStandardStream || place == "/dev/stdin") return STDIN_FILENO;
  if (!place.starts_with(kDescriptors)) return std::nullopt;
  return parse_unsigned<std::uint16_t>(place.substr(kDescriptors.size()));
}

Failure too_large(const std::string& name, std::size_t limit) {
  return fail(name + " is too large (more than " + std::to_string(limit) + " bytes)");
}

Fallible<WipedBytes> read_stream(int fd, std::size_t limit, const std::string& name) {
  WipedBytes buffer{ByteVector(4096)};
  for (std::size_t used = 0; used <= limit;) {
    if (used == buffer.view().size()) {
      WipedBytes larger{ByteVector(std::min(2 * used, limit + 1))};
      std::copy_n(buffer.view().begin(), used, larger.view().begin());
      buffer = std::move(larger);
    }
    const ssize_t got = ::read(fd, buffer.view().data() + used, buffer.view().size() - used);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return fail("cannot read " + name + ": " + std::generic_category().message(errno));
    if (got == 0) return WipedBytes(to_vector(buffer.view().first(used)));
    used += static_cast<std::size_t>(got);
  }
  return too_large(name, limit);
}

// `head` zeros, the record, and its checksum.
WipedBytes with_checksum(std::size_t head, Bytes record) {
  WipedBytes out{ByteVector(head + record.size() + kCarriedChecksumBytes)};
  const Digest digest = hash("quorumor carried", {record});
  const auto end = std::copy(record.begin(), record.end(), out.view().subspan(head).begin());
  std::copy_n(digest.begin(), kCarriedChecksumBytes, end);
  return out;
}

std::optional<WipedBytes> from_unpadded(std::string_view digits) {
  WipedBytes out{ByteVector(digits.size() * 3 / 4)};
  if (out.view().empty() || sodium_base642bin(uchar(out.view()), out.view().size(), digits.data(), digits.size(),
                                              nullptr, nullptr, nullptr, kUnpadded) != 0) {
    return std::nullopt;
  }
  return out;
}

// The record that follows `head` bytes, if its checksum is right.
std::optional<WipedBytes> checked_record(std::string_view digits, std::size_t head) {
  const auto all = from_unpadded(digits);
  if (!all || all->view().size() < head + kCarriedChecksumBytes) return std::nullopt;
  const Bytes checked = all->view().subspan(head), record = checked.first(checked.size() - kCarriedChecksumBytes);
  if (!equal(with_checksum(0, record).view(), checked)) return std::nullopt;
  return WipedBytes(to_vector(record));
}

// `rest` begins after the prefix. The length tells where the token ends and other text begins.
std::optional<WipedBytes> token_at(std::string_view rest, std::size_t limit) {
  const auto head = from_unpadded(rest.substr(0, 8));
  if (!head || head->view().size() < kTokenLengthBytes) return std::nullopt;
  const std::size_t length = load_le<std::uint32_t>(head->view().data());
  if (length > limit) return std::nullopt;
  const std::size_t digits =
      sodium_base64_encoded_len(kTokenLengthBytes + length + kCarriedChecksumBytes, kUnpadded) - 1;
  return digits <= rest.size() ? checked_record(rest.substr(0, digits), kTokenLengthBytes) : std::nullopt;
}

// `rest` begins after kBlockBegin.
Fallible<ByteVector> block_at(std::string_view rest, const std::string& name) {
  const std::size_t opened = rest.find('-'), closed = rest.find(kBlockEnd);
  if (closed == std::string_view::npos)
    return fail(name + " is incomplete: the END line is missing; copy all lines again");
  const auto record = opened < closed ? checked_record(rest.substr(opened + 1, closed - opened - 1), 0) : std::nullopt;
  if (!record) return fail(name + " is damaged: the text between BEGIN and END was changed; copy all lines again");
  return to_vector(record->view());
}

}  // namespace

std::string input_name(const std::string& place) { return place == kStandardStream ? "standard input" : place; }

bool is_stream_place(const std::string& place) noexcept { return descriptor_named(place).has_value(); }

Fallible<WipedBytes> read_input(const std::string& place, std::size_t limit, Privacy privacy) {
  const auto fd = descriptor_named(place);
  return fd ? read_stream(*fd, limit, input_name(place)) : read_existing_file(place, limit, privacy);
}

Fallible<void> write_standard_output(Bytes content) {
  while (!content.empty()) {
    const ssize_t written = ::write(STDOUT_FILENO, content.data(), content.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return fail("cannot write to standard output: " + std::generic_category().message(errno));
    content = content.subspan(static_cast<std::size_t>(written));
  }
  return success();
}

WipedBytes pasted_characters(Bytes content) {
  std::string text = saved_text(as_text(content)).value_or(std::string());
  std::size_t kept = 0;
  for (const char c : text) {
    if (c == '-') {
      if (kept == 0 || text[kept - 1] != '-') text[kept++] = '-';
    } else if ((c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '+' || c == '/') {
      text[kept++] = c;
    }
  }
  WipedBytes out(to_vector(as_bytes(text).first(kept)));
  sodium_memzero(text.data(), text.size());
  return out;
}

Failure explain_paste(Failure failure, Bytes content, const std::string& name) {
  std::optional<std::string> text = saved_text(as_text(content));
  if (!text) return fail(name + " has an unknown encoding; save it as UTF-8");
  const auto has = [&text](std::string_view piece) { return text->find(piece) != std::string::npos; };
  constexpr std::string_view kDashes[] = {"\u2010", "\u2011", "\u2012", "\u2013", "\u2014", "\u2015"};
  if (std::ranges::any_of(kDashes, has))
    failure.message += ", as plain text: it has typographic dashes";
  else if (has("\\n"))
    failure.message += ", without its JSON escapes: `jq -r` removes them";
  sodium_memzero(text->data(), text->size());
  return failure;
}

std::string to_text_block(std::string_view kind, Bytes record) {
  const std::string digits = encode_base64(with_checksum(0, record).view());
  const std::string title = " QUORUMOR " + std::string(kind) + "-----\n";
  std::string out = "-----BEGIN" + title;
  for (std::size_t at = 0; at < digits.size(); at += kBlockColumns) out.append(digits, at, kBlockColumns).append("\n");
  return out + "-----END" + title;
}

Fallible<std::vector<ByteVector>> all_carried(Bytes content, const std::string& name, StrayEnd stray) {
  // A binary record may hold text that looks like a block, such as a revocation's reason.
  const bool is_wide = is_utf16(as_text(content));
  const WipedBytes pasted = pasted_characters(content);
  const std::string_view text = as_text(pasted.view());
  std::vector<ByteVector> found;
  std::set<Digest> seen;
  for (std::string_view rest = text;;) {
    const std::size_t begin = rest.find(kBlockBegin), end = rest.find(kBlockEnd);
    const bool is_last = begin == std::string_view::npos;
    if (end < begin && (stray == StrayEnd::refused || (is_last && found.empty()))) {
      return fail(name + " is incomplete: the BEGIN line is missing; copy all lines again");
    }
    if (is_last) break;
    auto record = block_at(rest.substr(begin + kBlockBegin.size()), name);
    if (!record) return explain_paste(record.error(), content, name);
    if (seen.insert(hash("quorumor carried", {record.value()})).second) found.push_back(std::move(record).value());
    rest.remove_prefix(rest.find(kBlockEnd, begin) + kBlockEnd.size());
  }
  if (found.empty() && is_wide) {
    return fail(
        name +
        " was converted to UTF-16, which destroys a binary file; copy it unchanged, or have it written with --text");
  }
  if (found.empty() && as_text(content).find(kUnmarkedBegin) != std::string_view::npos) {
    return fail(name + " is UTF-16 without a byte order mark; save it as UTF-8");
  }
  if (found.empty()) found.push_back(to_vector(content));
  return found;
}

Fallible<ByteVector> from_carried(Bytes content, std::size_t limit, const std::string& name) {
  BOOST_OUTCOME_TRY(auto found, all_carried(content, name, StrayEnd::skipped));
  if (found.size() > 1) return fail(name + " holds several different records; give one at a time");
  if (found.front().size() > limit) return too_large(name, limit);
  return std::move(found.front());
}

Fallible<WipedBytes> read_carrier(const std::string& place, std::size_t limit) {
  BOOST_OUTCOME_TRY(auto content, read_input(place, text_limit(limit), Privacy::open));
  if (content.view().empty() && is_stream_place(place)) {
    return fail(input_name(place) + " is empty; check the command that writes to it");
  }
  return content;
}

Fallible<ByteVector> read_carried(const std::string& place, std::size_t limit) {
  BOOST_OUTCOME_TRY(const auto content, read_carrier(place, limit));
  return from_carried(content.view(), limit, input_name(place));
}

Fallible<void> write_carried(const CarriedOut& out, std::string_view kind, Bytes record) {
  if (out.is_standard()) return write_standard_output(as_bytes(to_text_block(kind, record)));
  return write_file_atomically(out.place, out.text ? as_bytes(to_text_block(kind, record)) : record, Privacy::open);
}

std::string to_token_line(std::string_view prefix, Bytes record) {
  WipedBytes all = with_checksum(kTokenLengthBytes, record);
  store_le(all.view().data(), static_cast<std::uint32_t>(record.size()));
  const std::size_t room = sodium_base64_encoded_len(all.view().size(), kUnpadded);  // with the final zero
  std::string out = std::string(prefix) + "-" + std::string(room - 1, '\0');
  sodium_bin2base64(&out[prefix.size() + 1], room, uchar(all.view()), all.view().size(), kUnpadded);
  return out;
}

Fallible<WipedBytes> from_token_line(std::string_view prefix, Bytes content, std::size_t limit,
                                     const std::string& name) {
  const WipedBytes pasted = pasted_characters(content);
  const std::string_view text = as_text(pasted.view());
  const std::string mark = std::string(prefix) + "-";
  std::size_t at = text.find(mark);
  if (at == std::string_view::npos) {
    return later_format(name, pasted.view())
        .value_or(explain_paste(fail(name + " holds no token; copy the line that begins with " + mark), content, name));
  }
  for (int tries = 0; at != std::string_view::npos && tries < kTokenTriesMax; at = text.find(mark, at + 1), ++tries) {
    if (auto record = token_at(text.substr(at + mark.size()), limit)) return std::move(*record);
  }
  return explain_paste(fail("the token in " + name + " is damaged or incomplete; copy the whole line again"), content,
                       name);
}

Fallible<WipedBytes> read_token_line(std::string_view prefix, const std::string& place, std::size_t limit,
                                     Privacy privacy) {
  BOOST_OUTCOME_TRY(const auto content, read_input(place, text_limit(limit), privacy));
  return from_token_line(prefix, content.view(), limit, input_name(place));
}

}  // namespace quorumor
