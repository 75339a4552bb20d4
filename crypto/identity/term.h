// A term is the time in which one authority rules a cluster. Term 1 belongs to the authority that founded the cluster.
// Only the root can begin a later term (docs/protocol/authority.md).
//
// Term:  version u8 = 1 | number u32 | authority key 32 | features u32 | M u8 | N u8 | root key 32 ... (ascending)
//
// A term record is that content || signature. An authority of the same term signs it, under SignDomain::term. In term 1
// the record names the root. In a later term it only shows that the authority agrees with the root's order.
#pragma once

#include "base/codec.h"
#include "crypto/identity/record.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kRootKeysMax = 7;
inline constexpr std::uint32_t kTermsMax = 64;  // all orders of the root fit one frame of a stream
inline constexpr std::size_t kTermHeadBytes = 1 + 4 + 32 + 4 + 1 + 1;
inline constexpr std::size_t kTermContentMax = kTermHeadBytes + kRootKeysMax * sizeof(PublicKey);
inline constexpr std::size_t kTermRecordLeast = kTermHeadBytes + sizeof(PublicKey) + sizeof(Signature);
inline constexpr std::size_t kTermRecordMax = kTermContentMax + sizeof(Signature);

// N offline keys, of which M must sign.
struct Root {
  std::uint8_t threshold = 0;
  std::vector<PublicKey> keys{};  // ascending; empty: there is no root

  // Empty unless there are 1 to kRootKeysMax different valid keys, and the threshold is from 1 to their number.
  static std::optional<Root> make(std::size_t threshold, std::vector<PublicKey> keys);
  bool empty() const noexcept { return keys.empty(); }
  Digest fingerprint() const;     // names the root in settings and messages
  std::string to_string() const;  // "2 of 3"
  friend bool operator==(const Root&, const Root&) = default;
};

struct Term {
  std::uint32_t number = 1;
  PublicKey authority{};
  std::uint32_t features = 0;  // on from the term's start (wire/features.h); 0 in term 1
  Root root{};                 // may begin the next term

  // Takes the place of the ClusterId in keymasters' signatures and in epoch keys. In term 1 it is the ClusterId.
  ClusterId id(const ClusterId& cluster) const noexcept;
  bool is_same_term(const Term& other) const noexcept { return number == other.number && authority == other.authority; }
  friend bool operator==(const Term&, const Term&) = default;
};

// Requires: the term has a root.
ByteVector encode_term(const Term& term);
ByteVector sign_term(const SigningKey& authority, const ClusterId& cluster, const Term& term);
// Both check the layout and the ranges, and neither keys nor signatures.
std::optional<Term> read_term(Reader& in);
std::optional<Term> decode_term_record(Bytes record);

// Tells a term record from an endorsement, with which it shares lists.
inline bool is_term_record(Bytes record) noexcept {
  return record.size() >= kTermRecordLeast && record.size() <= kTermRecordMax;
}

}  // namespace quorumor
