// Decides whether a member of a pool has signed a record. It knows each accepted pool's authority from the
// configuration, and learns that pool's standby authorities and revocations from envelopes.
//
// Revocations are stored, because a gateway that lies would not repeat them. Of each pool the newest
// Envelope::kRecordsMax are kept. Those of a pool that is no longer accepted stay in the file.
//
// An envelope with revocations also brings the root's orders, as its payload (succession_head.h). This node follows
// them only if the configuration names that root, because a thief of the authority's key can name any root. It then
// forgets all that the former authority signed. A stored term stays when the setting is removed.
//
// File: "QFORN1" | cluster id 32 | {size u32 | envelope with revocations} ... | checksum (container.h)
#pragma once

#include "services/federation/envelope.h"
#include "services/federation/foreign_pool.h"
#include "services/succession/order/succession_head.h"

#include <map>

namespace quorumor {

// Adds the root's orders to an envelope of revocations. Without a revocation, the term record is its only record.
void attach_orders(Envelope& revocations, const SuccessionHead& head);

class TrustedPools {
 public:
  // The file has the accepted pools, and as many that are no longer accepted. 1024 bytes cover an envelope's header and
  // endorsements.
  static constexpr std::size_t kFileBytesMax =
      2 * kForeignPoolsMax *
      (1024 + kSuccessionHeadMax + Envelope::kRecordsMax * (4 + kRevocationContentMax + limits::kSignature));

  struct Revoked {
    Serial through{};  // credentials up to this serial are revoked
    WallTime at{};
    ByteVector record{};
  };
  struct Pool {
    ForeignPool given;  // from the configuration
    Authorities authorities;
    std::map<NodeId, Revoked> revoked{};
    std::uint64_t version = 0;  // grows with each change of `revoked` or `orders`
    // The orders that this node follows. In term 1 it follows none, and these are orders of a root that only the
    // authority has named: a gateway passes them on to members that may trust that root.
    std::optional<SuccessionHead> orders{};

    std::uint32_t term() const noexcept { return authorities.term().number; }
  };
  // `followed`: this node now believes the new authority. `unfollowed`: it lacks the root to verify the orders.
  // `refused`: they are malformed or forged.
  struct OrderNews {
    enum class Kind : std::uint8_t { none, followed, unfollowed, refused } kind = Kind::none;
    std::uint32_t term = 0;  // the newest of the orders; anybody can state an unfollowed one
  };

  // `own` verifies the reports and answers of this node's own pool. Requires: `file` is empty or sound.
  TrustedPools(const Authorities& own, Bytes file);
  static bool is_sound(const ClusterId& cluster, Bytes file);
  static std::optional<std::vector<Envelope>> decode_file(const ClusterId& cluster, Bytes file);
  ByteVector file() const;

  // Takes the first kForeignPoolsMax pools, with their stored orders and revocations.
  void accept(std::span<const ForeignPool> pools);
  void on_own_term(const Authorities& own) { pools_.at(pool_tag(cluster_)).authorities = own; }
  const std::map<PoolTag, Pool>& all() const noexcept { return pools_; }  // the own pool included
  const Pool* find(PoolTag tag) const noexcept;
  PoolTag own() const noexcept { return pool_tag(cluster_); }

  // The signer of one of the envelope's records. Empty unless the pool is known, the credential is genuine, valid at
  // `now` and not revoked, and its key has signed the record.
  std::optional<Credential> verify(const Envelope& envelope, const Envelope::Signed& signed_record, WallTime now);
  // False if `verify` would refuse the record even with genuine signatures. True authenticates nothing.
  bool names_current_signer(const Envelope& envelope, const Envelope::Signed& signed_record, WallTime now);
  // Replaces the function with which `verify` checks the credential's signature and the record's.
  using SignatureCheck = bool (*)(const Pool& pool, const Credential& signer, const Envelope::Signed& signed_record);
  void set_signature_check(SignatureCheck check) noexcept { is_signed_ = check; }

  // Call it before `take_revocations`, which needs the authority that the orders name.
  OrderNews take_orders(const Envelope& envelope);
  // Stops at the first record that the pool's authority has not signed. True if a revocation was new.
  bool take_revocations(const Envelope& envelope);
  // Requires: the pool has a revocation or orders.
  static Envelope revocations_of(const Pool& pool);

 private:
  // Takes the envelope's genuine endorsements, and returns its pool; nullptr if that pool is unknown.
  Pool* learn_endorsements(const Envelope& envelope);
  static bool has_genuine_signatures(const Pool& pool, const Credential& signer, const Envelope::Signed& signed_record);

  SignatureCheck is_signed_ = has_genuine_signatures;
  ClusterId cluster_;
  std::map<PoolTag, Pool> pools_;
  std::vector<Envelope> unaccepted_;  // from the file; at most kForeignPoolsMax after `accept`
};

}  // namespace quorumor
