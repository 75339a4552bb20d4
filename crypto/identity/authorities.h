// The keys that may sign as a cluster's authority: the authority that founded the cluster (the root), and at most
// kEndorsedMax standby authorities, each endorsed by the root or by another endorsed key. If a key is lost, a standby
// that was endorsed IN ADVANCE takes over, and everything that the lost key signed stays valid. The ClusterId stays the
// root's.
//
// Endorsement: content, little-endian, signed under SignDomain::endorsement (the ClusterId is in the signature):
//   version u8 = 1 | key 32 | time i64 ms (1970 to 2200)
// A record is content || signature, 105 bytes, and is not secret.
//
// Rules:
//  * An endorsed key has the same rights as the root: it admits, revokes, and endorses further keys (a chain). An
//    endorsement cannot be withdrawn: if a key has LEAKED, root or standby, only a new cluster helps.
//  * A key is held once, whoever endorsed it: further records about it are `known`. When all places are taken, new keys
//    are refused (`full`).
//  * Records are held in an order in which the root or an earlier record verifies each one, so that a receiver can take
//    `endorsements()` in a single pass.
// Cost: a record is checked under the root's key, then under each endorsed key, so a forged record costs at most 1 +
// kEndorsedMax signature checks (165 us); without endorsements it costs one.
#pragma once

#include "base/time.h"
#include "crypto/identity/record.h"

#include <optional>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kEndorsedMax = 4;
inline constexpr std::size_t kEndorsementContent = 1 + 32 + 8;
inline constexpr std::size_t kEndorsementRecord = kEndorsementContent + 64;
inline constexpr WallTime kEndorsementTimeMax = wall_from_millis(7'258'118'400'000);             // the year 2200
inline constexpr std::size_t kEndorsementListMax = 1 + kEndorsedMax * (2 + kEndorsementRecord);  // endorsement_list.h

struct Endorsement {
  PublicKey key{};
  WallTime at;
  friend bool operator==(const Endorsement&, const Endorsement&) = default;
};

// Requires: a time in the range.
ByteVector encode_endorsement(const Endorsement& endorsement);
// Returns nullopt unless `content` is an exact encoding. Checks neither the signature nor whether the key is valid.
std::optional<Endorsement> decode_endorsement(Bytes content) noexcept;
// Returns content || signature. Also requires a valid key.
ByteVector sign_endorsement(const SigningKey& by, const ClusterId& cluster, const Endorsement& endorsement);

class Authorities {
 public:
  enum class Fit : std::uint8_t { news, known, full, refused };

  Authorities(const PublicKey& root, const ClusterId& cluster) : root_(root), cluster_(cluster) {}

  // Verifies the record, and holds it if it is new. `refused`: not a valid record, or not signed by a key that is held
  // (yet).
  Fit endorse(Bytes record);
  // Takes records in any order. True if every key that they name is held afterwards.
  bool endorse_all(std::span<const ByteVector> records);

  // True if the root, or an endorsed key, signed exactly this.
  bool verify(SignDomain domain, Bytes content, const Signature& signature) const noexcept;

  const PublicKey& root() const noexcept { return root_; }
  const ClusterId& cluster() const noexcept { return cluster_; }
  bool holds(const PublicKey& key) const noexcept;
  bool full() const noexcept { return records_.size() == kEndorsedMax; }
  // Each content || signature; at most kEndorsedMax.
  const std::vector<ByteVector>& endorsements() const noexcept { return records_; }
  const std::vector<PublicKey>& endorsed() const noexcept { return keys_; }  // the keys that they name

 private:
  PublicKey root_;
  ClusterId cluster_;
  std::vector<PublicKey> keys_;
  std::vector<ByteVector> records_;
};

}  // namespace quorumor
