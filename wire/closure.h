// The authority's order that ends a part of an invitation (docs/protocol/identity.md). Of the admissions numbered
// from `first` to before `end`, only the listed ones stay valid. Closures add up: one is enough to void an admission.
//
//   version u8 = 2 | invitation key 32 | first u16 | end u16 | time i64 ms | count u8 | admission digest 16 ...
//
// The digests are ascending and distinct. They bind the whole admission, so a keymaster cannot use a listed number
// again. The version tells a closure from a revocation, which operators publish in the same way.
#pragma once

#include "crypto/identity/invitation.h"
#include "wire/records.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace quorumor {

inline constexpr RumorKind kClosureRumor{72};
inline constexpr std::size_t kClosureKeptMax = 48;
inline constexpr std::size_t kClosureContentMax = 1 + 32 + 2 + 2 + 8 + 1 + 16 * kClosureKeptMax;
static_assert(content_size(kClosureRumor).contains(kClosureContentMax), "a closure must fit in a datagram");

struct Closure {
  PublicKey invitation{};
  std::uint16_t first = 0;
  std::uint16_t end = 0;
  WallTime at;
  std::vector<AdmissionDigest> kept;

  bool covers(const PublicKey& of, std::uint16_t number) const noexcept {
    return of == invitation && first <= number && number < end;
  }
  bool voids(const Admitted& admitted) const noexcept;
  friend bool operator==(const Closure&, const Closure&) = default;
  static void layout(auto& c, auto& field) {
    field("invitation", c.invitation);
    field("first", c.first);
    field("end", c.end);
    field("at", c.at);
    field("kept", c.kept, kClosureKeptMax);
  }
};

bool is_valid(const Closure& closure) noexcept;
// Requires: is_valid.
ByteVector encode_closure(const Closure& closure);
Result<Closure, RecordError> decode_closure(Bytes content);

}  // namespace quorumor
