#include "wire/closure.h"

#include "base/assert.h"
#include "base/codec.h"

#include <algorithm>
#include <functional>

namespace quorumor {
namespace {

constexpr std::uint8_t kClosureVersion = 2;

}  // namespace

bool Closure::voids(const Admitted& admitted) const noexcept {
  return covers(admitted.invitation, admitted.number) && !std::binary_search(kept.begin(), kept.end(), admitted.digest);
}

bool is_valid(const Closure& c) noexcept {
  return c.first < c.end && c.end <= kInvitationUsesMax && c.at >= WallTime{} && c.at <= kRecordTimeMax &&
         c.kept.size() <= kClosureKeptMax &&
         std::adjacent_find(c.kept.begin(), c.kept.end(), std::greater_equal<>()) == c.kept.end();
}

ByteVector encode_closure(const Closure& c) {
  QUORUMOR_ASSERT(is_valid(c));
  ByteArray<kClosureContentMax> buffer{};
  Writer out(buffer);
  out.u8(kClosureVersion);
  out.raw(c.invitation);
  out.u16(c.first);
  out.u16(c.end);
  out.i64(unix_millis(c.at));
  out.u8(static_cast<std::uint8_t>(c.kept.size()));
  for (const AdmissionDigest& digest : c.kept) out.raw(digest);
  return to_vector(out.finish());
}

Result<Closure, RecordError> decode_closure(Bytes content) {
  Reader in(content);
  const std::uint8_t version = in.u8();
  Closure out;
  out.invitation = in.array<32>();
  out.first = in.u16();
  out.end = in.u16();
  const std::int64_t at = in.i64();
  const std::size_t count = in.u8();
  if (in.failed() || version != kClosureVersion || in.left() != count * sizeof(AdmissionDigest)) {
    return RecordError::malformed;
  }
  if (at < 0 || at > unix_millis(kRecordTimeMax)) return RecordError::bad_value;
  out.at = wall_from_millis(at);
  for (std::size_t i = 0; i < count; ++i) out.kept.push_back(in.array<16>());
  if (!is_valid(out)) return RecordError::bad_value;
  return out;
}

}  // namespace quorumor
