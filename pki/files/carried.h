// Records that people carry between machines (bundles, orders, renewals, tokens), as files, pipes or pasted text.
//
//   block:  -----BEGIN QUORUMOR KIND-----, base64 of (record | checksum 4) in lines, -----END QUORUMOR KIND-----
//   line:   PREFIX- and base64 of (length 4, little-endian | record | checksum 4), without padding
//
// The reader ignores every character outside base64's alphabet, and all text around the record. So both forms survive
// CR, a byte order mark, UTF-16, indentation, wrapped or joined lines, and a mail's quoting. The checksum only tells a
// copying mistake from a forgery. KIND is for people: the record's own decoder checks its kind and its signature.
#pragma once

#include "pki/files/file.h"

#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

inline constexpr std::string_view kStandardStream = "-";  // as a place: standard input or output

// The place as messages call it: "standard input" for "-".
std::string input_name(const std::string& place);
// As read_existing_file, but `place` may also be "-", /dev/stdin, or /dev/fd/N as in a shell's <(command).
Fallible<WipedBytes> read_input(const std::string& place, std::size_t limit, Privacy privacy);
// True if read_input takes `place` for an open descriptor.
bool is_stream_place(const std::string& place) noexcept;
Fallible<void> write_standard_output(Bytes content);

// Requires: `kind` consists of capitals, such as "BUNDLE". The text ends with a line break.
std::string to_text_block(std::string_view kind, Bytes record);
// The record in `content`: the content itself unless it is text with a block. Fails for a damaged or incomplete block,
// for blocks that differ, and for a record of more than `limit` bytes. `name` is for messages.
Fallible<ByteVector> from_carried(Bytes content, std::size_t limit, const std::string& name);
// An END line without its BEGIN, beside a whole block. It may be a quotation, or the rest of a lost record.
enum class StrayEnd : std::uint8_t { skipped, refused };
// The same for any number of blocks, each of which is listed once.
Fallible<std::vector<ByteVector>> all_carried(Bytes content, const std::string& name, StrayEnd stray);
// Reads a file or "-" that holds `limit` bytes of records at most, in either form.
Fallible<WipedBytes> read_carrier(const std::string& place, std::size_t limit);
// Reads one record in either form from a file or "-".
Fallible<ByteVector> read_carried(const std::string& place, std::size_t limit);

// Where a command writes a record. A file is binary unless `text` is set.
struct CarriedOut {
  std::string place;  // "-": standard output, always as text
  bool text = false;

  bool is_standard() const noexcept { return place == kStandardStream; }
};
// Replaces a file atomically. See also stage_carried in pki/handover.h.
Fallible<void> write_carried(const CarriedOut& out, std::string_view kind, Bytes record);

// A token may be a secret: these functions wipe their own copies, and no message quotes one.
// Requires: `prefix` consists of letters and digits, such as "qinv1". The text has no line break.
std::string to_token_line(std::string_view prefix, Bytes record);
// The first intact token with this prefix in `content`, of at most `limit` bytes.
Fallible<WipedBytes> from_token_line(std::string_view prefix, Bytes content, std::size_t limit,
                                     const std::string& name);
// Reads it from a file or "-".
Fallible<WipedBytes> read_token_line(std::string_view prefix, const std::string& place, std::size_t limit,
                                     Privacy privacy);

// The letters, digits, '+', '/' and dashes of a pasted text, in UTF-8 or UTF-16. Each run of dashes becomes one '-'.
WipedBytes pasted_characters(Bytes content);
// Adds the likely cause to a failure to read a pasted text. Requires: the message ends with the advice to copy it.
Failure explain_paste(Failure failure, Bytes content, const std::string& name);

}  // namespace quorumor
