// Takes in rumors. Checks whether a rumor is news and whether its signer may say it, and only then the signature (33
// us); after that the table changes and the rumor is queued to be passed on. Nothing is forwarded unverified; a rumor
// that would change nothing is dropped unverified.
#pragma once

#include "membership/intake/discredit.h"
#include "membership/intake/late_claims.h"
#include "membership/intake/rankings.h"
#include "membership/parts/results/intake_result.h"
#include "membership/parts/service.h"
#include "membership/state/own_renewal.h"
#include "membership/state/self_claim.h"
#include "membership/state/transitions.h"
#include "membership/state/way_back.h"
#include "membership/table/snapshot.h"

namespace quorumor {

class Intake {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsSelf, ReadsAddresses, UsesTable,
                                UsesContacts, UsesMuting, UsesFloors, UsesVerdicts, UsesQuotas, UsesQueue, UsesHealth,
                                UsesPolicy, UsesCounters, ReadsJoined, ReadsLeaving, ReadsSilent, UsesSnapshot,
                                UsesLinks, UsesOutputs, UsesEffects, UsesOldKey, UsesServices>;

  Intake(const Needs& needs, SelfClaim& self, OwnRenewal& renewal, Transitions& transitions, LateClaims& late)
      : s_(needs), self_(self), renewal_(renewal), transitions_(transitions), late_(late) {}

  // From a frame or a stream of an authenticated member, or an introduction; `sender`: whose, if known. If the result
  // is `orphaned`, `missing()` names what to ask the sender for.
  IntakeResult take(const Rumor& rumor, const NodeId* sender = nullptr);
  // Takes the last claim of a member that a peer holds for gone. It does not show that the member lives. It is stored
  // only while the member is Unknown: in other states, a later copy of it would no longer count as a refutation.
  IntakeResult take_departed(const Rumor& claim);
  const WantItem& missing() const noexcept { return missing_; }
  std::uint64_t coordinate() const noexcept { return coordinate_; }  // of the orphan, to ask for it again

  // Handles a second admission under the id of an invited member: raises the alarm. If a closure has voided only the
  // first admission, forgets that one instead. Takes no credential.
  IntakeResult meet_twin(const Rumor& credential);

  // Takes this node's own signed accusation, and treats it like any other.
  void accuse(const Accusation& accusation, const ByteVector& record);
  // Handles a belief about this node that an authenticated frame or stream of `peer` states (way_back.h).
  WayBack::Answer on_belief(const Member& peer, const Belief& belief, bool acks = false);
  void on_heard(Member& member) { transitions_.on_heard(member); }
  void on_unopened(const Member& sender) { transitions_.on_unopened(sender); }
  // Believes the withheld accusations of the member if they are due (discredit.h).
  void release_withheld(Member& member);
  bool has_restless_member() const noexcept { return late_.has_restless_member(); }
  const Discredit& discredit() const noexcept { return discredit_; }
  // The other end of a stream has authenticated as `peer`: counts as hearing a frame of it now.
  void on_stream_of(const NodeId& peer);
  void on_connected_from(const NodeId& peer, const Endpoint& source);
  // A stream or a probe has succeeded: counts as hearing a frame of the peer's current process.
  void on_answer(const NodeId& peer);
  const WayBack& way_back() const noexcept { return back_; }
  // Asked before this node probes the subject because of others. True if it is known within this call whether this node
  // may accuse the subject; otherwise a MemberAccused effect follows later.
  bool may_probe_now(const Member& subject);
  // True if the subject is Unreachable or Dead, and the accusations that are held make a death quorum.
  bool has_enough_accusations(const Member& subject) const;
  // Takes accusations that waited for their subject's observers to be ranked.
  void on_timer();
  std::optional<Instant> next_deadline() const { return rankings_.next_deadline(); }
  const Rankings& rankings() const noexcept { return rankings_; }

  // Takes a record of a snapshot: a floor and a candidate, whose state stays unknown unless the member was gone.
  // Verified like any other.
  void restore(const SnapshotRecord& record);

 private:
  IntakeResult judge(const Rumor& rumor);
  IntakeResult count(IntakeResult result) noexcept;
  // A node that is joining learns of everybody at once, from a member that passed it on when it was news. To pass on a
  // hundred members again takes half a megabyte, and tells nobody anything.
  bool is_passed_on(const NodeId& whose) const noexcept {
    return s_.joined || told_by_ == nullptr || *told_by_ == whose;
  }
  bool is_accused(const Member& member) const noexcept {
    return !member.evidence().witnesses().empty() || discredit_.withholds(member);
  }
  bool is_held(const Rumor& credential);
  IntakeResult credential(const Rumor& rumor);
  bool passes_over(const NodeId& id, const Rumor& credential);
  void take_kept_credential(const NodeId& id);
  bool end_floor(const Core& core);
  bool is_below_floor(const Core& offered, const Member* member) const;
  bool admit_returned(const Core& offered);
  IntakeResult core(const Rumor& rumor, const NodeId* sender = nullptr);
  bool is_news(const Member& member);
  IntakeResult body(const Rumor& rumor);
  IntakeResult accusation(const Rumor& rumor);
  void tell_restart(const Member& member);
  IntakeResult apply_core(Member& member, const Rumor& rumor, const Core& core, const Digest& digest, bool is_spread);
  const Member* accuser_if_news(const AccusedSubject& subject, const Witness& witness) const;
  void hold(const AccusedSubject& subject, const std::shared_ptr<Bearer>& bearer);
  void weigh(Member& member, const Member& accuser, const std::shared_ptr<Bearer>& bearer);
  void believe(Member& member, const Member& accuser, Bearer& bearer);
  void apply_to_self(const Witness& witness);
  enum class News : std::uint8_t {
    none,
    unranked,  // the subject's observers must be ranked first, to know whether the accuser is one
    counts
  };
  bool repeats_accusation(const Witness& witness, const Member& subject) const;
  News judge_news(const Witness& witness, const AccusedSubject& subject, const Member* member) const;
  struct RenewalWait {
    Serial serial;
    Instant until;
  };
  bool awaits_renewal(const Member& member, Serial serial);
  IntakeResult orphan(RumorKind kind, const NodeId& id) noexcept {
    missing_ = WantItem{kind, id, 0};
    return IntakeResult::orphaned;
  }

  Needs s_;
  PerMember<std::uint64_t> bodies_{s_.table};  // a summary of each member's last body, for is_news
  PerMember<RenewalWait> renewal_waits_{s_.table};
  SelfClaim& self_;
  OwnRenewal& renewal_;
  Transitions& transitions_;
  LateClaims& late_;
  WayBack back_{s_, self_};
  Rankings rankings_{s_};
  Discredit discredit_{s_};
  WantItem missing_;
  std::uint64_t coordinate_ = 0;
  const NodeId* told_by_ = nullptr;  // during `take`: who has passed the record on
  bool restoring_ = false;
  bool is_departed_ = false;  // during take_departed
  bool returns_ = false;      // the credential is taken in spite of a floor
  ByteVector passed_over_;    // the last credential of a forgotten member, or a replaced one: for a record that follows
};

}  // namespace quorumor
