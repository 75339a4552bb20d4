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
//    endorsement cannot be withdrawn: if a key has LEAKED, only a new term helps (term.h). From term 2 on, that term's
//    authority takes the place of the founding one, and earlier endorsements are void.
//  * A key is held once, whoever endorsed it: further records about it are `known`. When all places are taken, new keys
//    are refused (`full`).
//  * Records are held in an order in which the root or an earlier record verifies each one, so that a receiver can take
//    `endorsements()` in a single pass.
// Cost: a record is checked under the root's key, then under each endorsed key, so a forged record costs at most 1 +
// kEndorsedMax signature checks (165 us); without endorsements it costs one.
#pragma once

#include "base/time.h"
#include "crypto/identity/record.h"
#include "crypto/identity/term.h"

#include <optional>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kEndorsedMax = 4;
inline constexpr std::size_t kEndorsementContent = 1 + 32 + 8;
inline constexpr std::size_t kEndorsementRecord = kEndorsementContent + 64;
inline constexpr WallTime kEndorsementTimeMax = wall_from_millis(7'258'118'400'000);  // the year 2200
inline constexpr std::size_t kChainRecordsMax = kEndorsedMax + 1;                     // Authorities::chain
inline constexpr std::size_t kEndorsementListMax =
    1 + kEndorsedMax * (2 + kEndorsementRecord) + 2 + kTermRecordMax;  // endorsement_list.h
static_assert(kEndorsementRecord < kTermRecordLeast, "the size tells the two kinds of record apart");

struct Endorsement {
  PublicKey key{};
  WallTime at;
  friend bool operator==(const Endorsement&, const Endorsement&) = default;
  static void layout(auto& e, auto& field) {
    field("key", e.key);
    field("at", e.at);
  }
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

  Authorities(const PublicKey& root, const ClusterId& cluster)
      : root_(root), cluster_(cluster), term_{.authority = root} {}

  // Verifies the record, and holds it if it is new. `refused`: not a valid record, or not signed by a key that is held
  // (yet). Also takes the record of the present term, if that names the first root. It never changes the term.
  Fit endorse(Bytes record);
  // Takes records in any order. True if every key that they name is held afterwards.
  bool endorse_all(std::span<const ByteVector> records);
  // As the two above, for the chain in a file. Its first record may be that of a later term, which is then believed on
  // its own signature. So use these only for a file that the reader trusts, or compare term().authority with a trusted
  // key afterwards. Never use them for a peer's records.
  Fit carry(Bytes record);
  bool carry_all(std::span<const ByteVector> records);
  // From now on only this root counts, whatever root the term has. Empty: the term's root counts again.
  void pin_root(const std::optional<Digest>& fingerprint);

  // True if the term's authority, or an endorsed key, signed exactly this.
  bool verify(SignDomain domain, Bytes content, const Signature& signature) const noexcept;

  const PublicKey& root() const noexcept { return root_; }  // the founding key, in every term
  const Term& term() const noexcept { return term_; }
  ClusterId term_id() const noexcept { return term_.id(cluster_); }
  const ByteVector& term_record() const noexcept { return term_record_; }  // empty in term 1 without a root
  // Empty unless a pin differs from the term's root.
  const std::optional<Digest>& pinned_root() const noexcept { return pinned_; }
  // The fingerprint of the root that may begin the next term; empty if there is none.
  std::optional<Digest> trusted_root() const;
  // What a file needs for `carry_all`: the endorsements and the term record, in an order in which each can be verified.
  std::vector<ByteVector> chain() const;
  const ClusterId& cluster() const noexcept { return cluster_; }
  bool holds(const PublicKey& key) const noexcept;
  bool full() const noexcept { return records_.size() == kEndorsedMax; }
  // Each content || signature; at most kEndorsedMax.
  const std::vector<ByteVector>& endorsements() const noexcept { return records_; }
  const std::vector<PublicKey>& endorsed() const noexcept { return keys_; }  // the keys that they name

 private:
  Fit name_root(Bytes record);

  PublicKey root_;
  ClusterId cluster_;
  Term term_;
  ByteVector term_record_;
  std::optional<Digest> pinned_;
  std::vector<PublicKey> keys_;
  std::vector<ByteVector> records_;
};

}  // namespace quorumor
