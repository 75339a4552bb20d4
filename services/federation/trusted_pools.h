// Decides whether a member of a pool has signed a record. It knows each accepted pool's authority from the
// configuration, and learns that pool's standby authorities and revocations from envelopes.
//
// Revocations are stored, because a gateway that lies would not repeat them. Of each pool the newest
// Envelope::kRecordsMax are kept. Those of a pool that is no longer accepted stay in the file.
//
// File: "QFORN1" | cluster id 32 | {size u32 | envelope with revocations} ... | checksum (container.h)
#pragma once

#include "services/federation/envelope.h"
#include "services/federation/foreign_pool.h"

#include <map>

namespace quorumor {

class TrustedPools {
 public:
  static constexpr std::size_t kFileBytesMax =
      2 * kForeignPoolsMax * (1024 + Envelope::kRecordsMax * (4 + kRevocationContentMax + limits::kSignature));

  struct Revoked {
    Serial through{};
    WallTime at{};
    ByteVector record{};
  };
  struct Pool {
    ForeignPool given;
    Authorities authorities;
    std::map<NodeId, Revoked> revoked{};
    std::uint64_t version = 0;  // grows with each change of `revoked`
  };

  // `own` verifies the reports and answers of this node's own pool. Requires: `file` is empty or sound.
  TrustedPools(const Authorities& own, Bytes file);
  static bool is_sound(const ClusterId& cluster, Bytes file);
  ByteVector file() const;

  // Takes the first kForeignPoolsMax pools, with their stored revocations.
  void accept(std::span<const ForeignPool> pools);
  const std::map<PoolTag, Pool>& all() const noexcept { return pools_; }  // the own pool included
  const Pool* find(PoolTag tag) const noexcept;
  PoolTag own() const noexcept { return pool_tag(cluster_); }

  // The signer of one of the envelope's records. Empty unless the pool is known, the credential is genuine, valid at
  // `now` and not revoked, and its key has signed the record. `believes` skips both signatures, for an ablation.
  std::optional<Credential> verify(const Envelope& envelope, const Envelope::Signed& signed_record, WallTime now,
                                   bool believes = false);

  // Stops at the first record that the pool's authority has not signed. True if a revocation was new.
  bool take_revocations(const Envelope& envelope);
  // Requires: the pool has a revocation.
  static Envelope revocations_of(const Pool& pool);

 private:
  Pool* open(const Envelope& envelope);

  ClusterId cluster_;
  std::map<PoolTag, Pool> pools_;
  std::vector<Envelope> unaccepted_;  // from the file; at most kForeignPoolsMax after `accept`
};

}  // namespace quorumor
