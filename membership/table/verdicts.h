// The verdicts on members: the union of the authority's revocations, of each id the greatest force-leave, and the
// proofs that a member's key has signed two stories (defense/proof/equivocation.h). Kept apart from the member table,
// because a verdict may arrive before its member, and must outlive it. Pure; callers verify first.
//
// * Every distinct revocation is kept, also one that a greater serial has superseded: announcements name revocations by
//   digest (crypto/keys/announcement.h), and a later joiner must be able to show that it holds them. Only the greatest
//   serial of an id has an effect.
// * Of an id's force-leaves only the greatest generation is kept: nothing names the others.
// * Of an id's proofs the one with the latest credential is kept. The proof convicts the identity key: every
//   credential of the id with that key is out, whatever its serial (`note_credential`); one with another key pardons.
// * Of an id's copies (two processes of one generation, told apart by their session keys) the one with the greatest
//   generation is kept. It evicts nobody: the member ranks again once it has a later generation (standing.h).
// * Endorsements of standby authorities (crypto/identity/authorities.h) are held elsewhere; here they count in the sum,
//   so that two members that differ in them sync. All full sets count alike: neither member could take what the other
//   holds.
// * A feature order is kept if it adds a feature. The sum covers the features, not the orders, which may differ.
// * Every distinct closure of an invitation is kept (wire/closure.h). It voids credentials, not ids: a keymaster that
//   lies can sign a second credential for an honest member's id. An id is evicted only once this node has noted that
//   the credential which it holds for the id is void.
// * For the same reason, a proof with an invited member's credential evicts only once that key was noted for the id.
//   Members may differ in such proofs, so they do not count in the sum.
// * Of an invited id's repeats (wire/admission_records.h) the first is kept. It evicts nobody.
// * Of each grant the admission with the highest number is kept, until it expires or a closure covers it. These do not
//   count in the sum, because members drop them at different times.
// * The sum is part of the digest that members compare, so that two members that differ in a verdict sync, even if one
//   of them has never heard of its subject. Evicted members add nothing to the table's own sum: a node that learned of
//   the revocation first will never know their core, and must agree with nodes that do.
//
// Bounds: only the authority can fill these, and members with proofs against themselves. kRevocationsMax: as many ids
// as a table may ever hold, and as many again that came and went; beyond that a revocation is refused, and its giver is
// told. None is ever dropped, whatever else arrives: that would be a pardon. kForceLeavesMax: as many as there can be
// crashed members at a time; beyond that the one that was signed longest ago is dropped (keeping the newest is a join,
// so all members keep the same). kConvictionsMax, kCopiesMax: as many as there can be members; beyond that a proof is
// refused. Cost: O(1) to ask and to add; a force-leave into a full list O(n). Not thread-safe.
#pragma once

#include "membership/table/digest_sum.h"
#include "membership/table/id_hash.h"
#include "wire/closure.h"
#include "wire/links.h"
#include "wire/message.h"

#include <boost/unordered/unordered_flat_map.hpp>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace quorumor {

// What a proof says: this identity key of the member has signed two stories.
struct Conviction {
  NodeId id{};
  PublicKey key{};
  Serial serial;  // of the credential in the proof
  bool is_invited = false;
};

// What a proof with two session keys says: two processes have run as this generation of the member.
struct Copied {
  NodeId id{};
  Generation generation;
  bool is_invited = false;
};

class Verdicts {
 public:
  static constexpr std::size_t kRevocationsMax = 2 * kLinksMax;
  static constexpr std::size_t kConvictionsMax = kLinksMax;
  static constexpr std::size_t kForceLeavesMax = kLinksMax;
  static constexpr std::size_t kCopiesMax = kLinksMax;
  static constexpr std::size_t kFeatureOrdersMax = 8 * sizeof(Features);  // each adds a bit
  static constexpr std::size_t kClosuresMax = kLinksMax;
  static constexpr std::size_t kRepeatsMax = kLinksMax;
  static constexpr std::size_t kLatestAdmissionsMax = kLinksMax;
  enum class Fit : std::uint8_t { news, known, full };

  Verdicts() = default;
  explicit Verdicts(Features of_term);  // these count as ordered

  // What adding the record would do. A revocation of serial 0, or a force-leave of generation 0, has no effect: known.
  Fit judge(const Revocation& revocation, const Digest& digest) const noexcept;
  Fit judge(const ForceLeave& force_leave) const noexcept;
  Fit judge(const Conviction& conviction) const noexcept;
  Fit judge(const Copied& copied) const noexcept;
  Fit judge(const Closure& closure) const noexcept;
  Fit judge(const FeatureOrder& order) const noexcept {
    return has_all(features_, order.features) ? Fit::known : Fit::news;
  }
  // Requires: judged as news, and verified; `record` is its content || signature, `digest` revocation_digest(content).
  void add(const Revocation& revocation, const Digest& digest, ByteVector record);
  void add(const ForceLeave& force_leave, ByteVector record);
  void add(const Conviction& conviction, ByteVector proof);
  void add(const Copied& copied, ByteVector proof);
  void add(const FeatureOrder& order, ByteVector record);
  void add(Closure closure, ByteVector record);
  // Call for each invited member of the table: if its admission is void, its id is evicted under that serial.
  void note_admission(const NodeId& id, const Admitted& admitted);
  // Ends the effect of note_admission, when this node no longer holds the void credential.
  void forget_admission(const NodeId& id) { voided_.erase(id); }
  // Call for each verified credential: if its key is convicted, its serial is out as well.
  void note_credential(const NodeId& id, const PublicKey& key, Serial serial) noexcept;

  // Both `add` functions require a verified record that was judged as news. An empty record: none is held.
  Fit judge_repeat(const NodeId& id) const noexcept;
  void add_repeat(const NodeId& id, const Admitted& admitted, ByteVector record);
  Bytes repeat_of(const NodeId& id) const noexcept;
  Bytes repeat_under(const Grant& grant) const noexcept;
  Fit judge_latest(const Admitted& admitted) const noexcept;
  void add_latest(const Admitted& admitted, WallTime not_after, ByteVector credential);
  Bytes latest_of(const PublicKey& invitation, const PublicKey& keymaster) const noexcept;
  void expire_latest(WallTime now);

  // The greatest serial of the id that the authority has revoked; all below it are revoked too. 0: none.
  Serial revoked_through(const NodeId& id) const noexcept;
  // The same, by a revocation or a proof.
  Serial evicted_through(const NodeId& id) const noexcept;
  bool is_evicted(const NodeId& id, Serial serial) const noexcept {
    const Serial through = evicted_through(id);
    return through != Serial{} && serial <= through;
  }
  // The same for a credential that may not have been noted yet.
  bool is_evicted(const NodeId& id, const PublicKey& key, Serial serial) const noexcept;
  // The closure that voids this credential. An empty record: none.
  Rumor closure_of(const Credential& credential) const noexcept;
  bool is_void(const Credential& credential) const noexcept { return !closure_of(credential).record.empty(); }
  // A closure that covers this number, whatever it lists.
  Rumor closure_over(const PublicKey& invitation, std::uint16_t number) const noexcept;
  Generation force_left_through(const NodeId& id) const noexcept;
  Generation copied_through(const NodeId& id) const noexcept;  // 0: never
  bool knows(const Digest& revocation) const noexcept;

  // All verdicts, by number: revocations, force-leaves, proofs, copies, feature orders, closures, repeats, latest
  // admissions. A force-leave or a latest admission may change places when another is added.
  std::size_t size() const noexcept {
    return revocations_.size() + force_leaves_.size() + convictions_.size() + copies_.size() + feature_orders_.size() +
           closures_.size() + repeats_.size() + latest_.size();
  }
  std::size_t force_leaves() const noexcept { return force_leaves_.size(); }
  Features features() const noexcept { return features_; }  // that orders have switched on
  std::size_t revocations() const noexcept { return revocations_.size(); }
  std::size_t convictions() const noexcept { return convictions_.size(); }
  std::size_t copies() const noexcept { return copies_.size(); }
  Rumor at(std::size_t number) const noexcept;
  // The id's revocation with the greatest serial; its force-leave; the revocation whose digest begins with `first_half`
  // (announcements name revocations by digest). An empty record: none. Views are valid until the next change.
  Rumor revocation_of(const NodeId& id) const noexcept;
  Rumor force_leave_of(const NodeId& id) const noexcept;
  Rumor proof_of(const NodeId& id) const noexcept;
  // What evicts the id: its revocation or its proof, whichever reaches further, or else a closure. An empty record:
  // nothing does.
  Rumor eviction_of(const NodeId& id) const noexcept;
  Rumor revocation_by_digest(const NodeId& first_half) const noexcept;

  // Marks the revocations that an announcement has named; returns the others, newest first, `most` at most.
  void note_announced(std::span<const Digest> digests) noexcept;
  std::vector<Digest> unannounced(std::size_t most) const;

  void note_endorsed(const Authorities& authorities);
  const DigestSum& sum() const noexcept { return sum_; }

 private:
  struct HeldRevocation {
    Serial serial;
    WallTime at;
    Digest digest{};
    bool announced = false;
    ByteVector record;
  };
  struct HeldForceLeave {
    NodeId id{};
    Generation generation;
    WallTime at;
    ByteVector record;
  };
  struct HeldConviction {
    Conviction of;
    Serial through;  // the greatest serial of a credential with that key, as far as this node knows
    ByteVector proof;
  };
  struct HeldCopy {
    Copied of;
    ByteVector proof;
  };
  struct HeldClosure {
    Closure of;
    ByteVector record;
  };
  struct HeldAdmission {
    Admitted of;
    WallTime not_after;  // of a latest admission
    ByteVector record;
  };
  template <class Predicate>
  std::optional<std::size_t> find_closure(const PublicKey& invitation, const Predicate& predicate) const noexcept;
  // By (at, id): the one that is dropped first.
  std::size_t oldest_force_leave() const noexcept;

  std::vector<HeldRevocation> revocations_;  // in order of arrival; only grows
  std::vector<HeldForceLeave> force_leaves_;
  std::vector<HeldConviction> convictions_;
  std::vector<HeldCopy> copies_;
  std::vector<ByteVector> feature_orders_;
  Features features_ = 0;
  std::vector<HeldClosure> closures_;             // only grows
  std::multimap<PublicKey, std::size_t> closed_;  // by invitation, in closures_
  std::vector<HeldAdmission> repeats_;            // only grows
  std::map<NodeId, std::size_t> repeated_;        // in repeats_
  std::vector<HeldAdmission> latest_;             // sorted by invitation and keymaster
  // The authority chooses the ids and signs what the digests are made of: nobody else can make either collide. Never
  // iterated.
  boost::unordered_flat_map<NodeId, std::size_t, IdHash> by_digest_;  // its first 16 bytes: in revocations_
  boost::unordered_flat_map<NodeId, std::size_t, IdHash> greatest_;   // of an id, in revocations_
  boost::unordered_flat_map<NodeId, std::size_t, IdHash> left_;       // in force_leaves_
  boost::unordered_flat_map<NodeId, std::size_t, IdHash> convicted_;  // in convictions_
  boost::unordered_flat_map<NodeId, std::size_t, IdHash> copied_;     // in copies_
  boost::unordered_flat_map<NodeId, std::size_t, IdHash> voided_;     // in closures_; at most kRevocationsMax
  std::optional<Digest> endorsed_;  // what the endorsements add to the sum; nullopt: there is none
  DigestSum sum_;
};

}  // namespace quorumor
