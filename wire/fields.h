// Extension fields at the end of a signed record, so that later releases can add to the record.
//
//   fields   {tag u8 | value bytes16} ... to the end of the content; tags are not 0, and strictly ascending
//
// A reader skips a field that it does not know, and stores and forwards the record with that field. If the top bit of
// the tag is set, the field is critical: a reader that does not know it refuses the record, without a penalty for the
// sender. Each kind of record numbers its own tags.
#pragma once

#include "base/codec.h"

#include <optional>

namespace quorumor {

inline constexpr std::uint8_t kCriticalField = 0x80;
// Never assigned in any record. The simulator sends it, to keep the skipping tested.
inline constexpr std::uint8_t kReservedField = 0x7f;

enum class FieldReading : std::uint8_t { known, unknown, bad_value };

// Calls `read(tag, value)` for each field, and returns the number of skipped fields. Empty if the layout is wrong, a
// value is bad, or a critical field is unknown.
template <class Read>
std::optional<std::size_t> read_fields(Bytes fields, const Read& read) {
  Reader in(fields);
  std::size_t skipped = 0;
  for (std::uint8_t previous = 0; in.left() > 0;) {
    const std::uint8_t tag = in.u8();
    const Bytes value = in.bytes16();
    if (in.failed() || tag <= previous) return std::nullopt;
    previous = tag;
    const FieldReading reading = read(tag, value);
    if (reading == FieldReading::known) continue;
    if (reading == FieldReading::bad_value || (tag & kCriticalField) != 0) return std::nullopt;
    ++skipped;
  }
  return skipped;
}

// Requires: the tag is greater than all in `fields`; the value has at most 65,535 bytes.
inline void append_field(ByteVector& fields, std::uint8_t tag, Bytes value) {
  const std::size_t at = fields.size();
  fields.resize(at + 1 + 2 + value.size());
  Writer out(MutableBytes(fields).subspan(at));
  out.u8(tag);
  out.bytes16(value);
}

}  // namespace quorumor
