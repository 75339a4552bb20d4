#include "wire/closure.h"

#include "base/assert.h"
#include "base/layout.h"

#include <algorithm>
#include <functional>

namespace quorumor {
namespace {

constexpr std::uint8_t kClosureVersion = 2;
constexpr std::size_t kClosureHead = kClosureContentMax - kClosureKeptMax * sizeof(AdmissionDigest);  // with the count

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
  return write_layout<kClosureContentMax>(kClosureVersion, c);
}

Result<Closure, RecordError> decode_closure(Bytes content) {
  if (content.size() < kClosureHead || content.front() != std::byte{kClosureVersion}) return RecordError::malformed;
  const auto count = std::to_integer<std::size_t>(content[kClosureHead - 1]);
  if (content.size() != kClosureHead + count * sizeof(AdmissionDigest)) return RecordError::malformed;
  Closure out;
  if (read_layout(content, kClosureVersion, out) != LayoutFit::exact || !is_valid(out)) return RecordError::bad_value;
  return out;
}

}  // namespace quorumor
