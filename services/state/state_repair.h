// Anti-entropy for member state (member_state.h defines the terms). Members exchange summaries. In a *reconciliation*,
// this node asks one member, the *partner*, for its newer states in the buckets that differ. A node that holds no state
// sends nothing.
//
//  * A node sends its summary after every kProbesPerSummary acked probes. It also sends one after a sync, and to each
//    member that has appeared, restarted or recovered.
//  * A member whose summary differs becomes a candidate. After kRequestDelay, this node asks a random candidate for the
//    buckets that differ. So liars cannot keep honest members from their turn.
//  * A bucket that has just changed here probably differs because a rumor is on its way. Such buckets are asked for
//    once in kPauseMax.
//  * One reconciliation runs at a time, for kAnswerTimeout at most. If it brings nothing, the pause before the next one
//    doubles.
//
// Bound: a member causes one pass over the held heads at the rate kSummaryRate, and is one candidate.
#pragma once

#include "base/backoff.h"
#include "services/state/departed_states.h"
#include "services/state/state_handover.h"
#include "services/state/state_requests.h"
#include "services/state/state_store.h"

namespace quorumor {

class StateRepair {
 public:
  static constexpr unsigned kProbesPerSummary = 3;
  static constexpr Rate kSummaryRate{1, 1s, 4};     // summaries that are read from one member
  static constexpr Rate kCatchUpRate{20, 1s, 40};   // summaries that are sent to returned members, all together
  static constexpr Duration kRequestDelay = 250ms;  // lets rumors arrive, and several candidates gather
  static constexpr Duration kRecentChange = 1s;     // for so long a bucket counts as just changed
  static constexpr Duration kAnswerTimeout = 4s;
  static constexpr Duration kPauseMin = 500ms, kPauseMax = 32s;

  StateRepair(const ServiceHost& host, const StateStore& store, StateRequests& requests, DepartedStates& departed,
              StateHandover& handover)
      : s_(host),
        counters_(host.own_counters),
        sender_(host.sender),
        store_(store),
        requests_(requests),
        departed_(departed),
        handover_(handover) {}

  // The member has appeared, restarted or recovered, and may have missed changes. It gets a summary after its next
  // frame, which shows that it can be reached.
  void on_returned(const Member& member);
  void on_frame(Member& sender);
  void on_probe_acked(const Member& member);
  void send_summary(const NodeId& to);
  MessageResult on_summary(const Member& sender, Bytes payload);
  // An answer of this member has brought a newer state.
  void on_applied_from(const NodeId& peer);
  void on_answer_end(const NodeId& peer);
  void on_erase(const NodeId& member) { candidates_.erase(member); }
  // True while the first reconciliation may still show that this node has lost a state (OwnState::on_own_head).
  // A leave waits for it, so a liar can use up that leave's time for handovers.
  bool may_find_own_head() const noexcept;

  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;

 private:
  using Needs =
      quorumor::Needs<ReadsClock, ReadsSelf, UsesTable, ReadsJoined, ReadsLeaving, UsesPublicRng, UsesSecretRng>;
  struct Peer {
    Gcra summary_limit;
    bool awaits_summary = false;
  };
  struct Candidate {
    StateBuckets::Set buckets;  // where the member's summary differed
    Instant heard_at{};         // when that summary arrived
  };

  StateSummary summary(std::uint64_t salt) const;
  StateBuckets::Set buckets_to_request(const Candidate& candidate) const noexcept;
  bool ask(const Member& peer, StateBuckets::Set buckets);
  void end_reconciliation();

  Needs s_;
  StateCounters counters_;
  Sender& sender_;
  const StateStore& store_;
  StateRequests& requests_;
  DepartedStates& departed_;
  StateHandover& handover_;
  PerMember<Peer> peers_{s_.table};
  std::map<NodeId, Candidate> candidates_;
  Gcra catch_up_limit_;
  unsigned acked_probes_ = 0;
  std::optional<NodeId> partner_;  // of the running reconciliation
  bool has_brought_news_ = false, has_reconciled_ = false;
  Backoff backoff_;
  Instant paused_until_;             // while there is a partner: when its answer times out
  Instant request_at_;               // kRequestDelay after the oldest candidate appeared
  std::optional<Instant> asked_at_;  // when the last reconciliation began
};

}  // namespace quorumor
