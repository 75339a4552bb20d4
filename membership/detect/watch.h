// Acts on the results of probes: hints, verifications, accusations, last probes (docs/protocol/detection.md).
//
//  * A prober whose probe fails accuses the subject if it is an observer of the subject. As soon as relays have not
//    brought an answer either, it hints the observers, so that they probe while it still waits. A hint is no evidence;
//    it only makes observers probe. An observer obeys a few hints of each sender (Channel::hints), and limits its
//    verifications (verification_share.h), so that hints cannot make observers flood a victim or themselves.
//  * An observer that gets a hint or a valid accusation probes for itself, and accuses only if its own probe fails. If
//    it already holds its own accusation, it answers the hint with that.
//  * Once a period, a node that has come to rank for an accused member (because other observers are dead or unreachable
//    now) probes it unprompted, and a random member is asked for missing accusations of Unreachable members. The
//    pause between these requests grows while they bring nothing.
//  * A suspect that is neither refuted nor condemned within the shortest window is pinged, one a period: perhaps the
//    suspect does not know of the accusation, or its refutation was lost.
//  * In triage (triage.h), a node calls the roll, and an observer verifies its silent subjects without a hint.
#pragma once

#include "membership/detect/accuser.h"
#include "membership/detect/failure_watch.h"
#include "membership/detect/probe_cycle.h"
#include "membership/detect/verification_share.h"

#include <deque>

namespace quorumor {

class Watch {
 public:
  static constexpr unsigned kVerificationsPerPeriod = VerificationShare::kPlaces;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesSecretRng, UsesSampler,
                                UsesTable, ReadsRing, UsesContacts, UsesQuotas, UsesPolicy, UsesCounters, ReadsJoined,
                                ReadsLeaving, UsesServices>;

  Watch(const Needs& needs, Sender& sender, Probes& probes, ProbeCycle& probe_cycle, Accuser& accuser,
        Transitions& transitions, Intake& intake)
      : s_(needs),
        sender_(sender),
        probes_(probes),
        probe_cycle_(probe_cycle),
        accuser_(accuser),
        transitions_(transitions),
        intake_(intake) {}

  // False if the sender is over its limit.
  bool on_hint(Member& from, const Endpoint& from_endpoint, const Message& message);
  void on_result(const ProbeResult& result);
  // This node probes for itself, if it may accuse the subject.
  void on_accused(const NodeId& subject);
  void on_probe_wished(const NodeId& subject);
  // Begins the last probe, at once or as soon as another probe ends.
  void on_last_probe_due(const NodeId& subject);
  void on_timer();
  // A newer claim of this member was accepted.
  void on_claim(const NodeId& id);
  void on_gap() { failures_.on_gap(); }
  std::optional<Instant> next_deadline() const;

 private:
  bool is_ahead(const NodeId& id) const;
  void follow(const ProbeResult& result);
  void hint_observers(const Member& subject);
  // Without a `hinter`, the verification is charged to the latest accuser.
  void verify(Member& subject, const Member* hinter = nullptr);
  bool awaits_last_probe(const Member& member) const;
  void begin_last_probe(Member& member);
  void begin_last_probes();
  void call_roll();
  bool has_no_address(const Member& member) const;
  void sweep();
  void probe_lapsed(Member& member);
  void ask_suspect(std::size_t first);
  bool is_want_due(const Member& member) const;
  void want_accusations();

  Needs s_;
  Sender& sender_;
  Probes& probes_;
  ProbeCycle& probe_cycle_;
  Accuser& accuser_;
  Transitions& transitions_;
  Intake& intake_;
  FailureWatch failures_{s_, probes_, transitions_};
  VerificationShare verifications_;
  std::deque<NodeId> last_probes_;  // due, and waiting for room; at most one for each member
  Instant period_at_;
  std::uint64_t period_number_ = 0;  // counted, because a late node skips periods of the clock
  bool hinted_ = false;              // the observers of a candidate, in this period
  std::vector<NodeId> observers_;    // scratch
};

}  // namespace quorumor
