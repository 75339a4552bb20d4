// Anti-entropy for the states of *departed* members: those that have left or are long dead, but are still in this
// node's member table. member_state.h defines the other terms.
//
// Nodes list different departed members: a joiner lists none, and each node forgets them by its own clock. So their
// states are not in the buckets of a summary, where they would differ for hours. A summary ends with one digest of them
// instead. Two digests may differ for good, so this node remembers which difference it has already asked about.
//
//  * A member whose digest differs becomes a candidate. At the rate kRequestRate, this node asks a random candidate for
//    the newer states of the departed members that it lists. The next request waits for the answer, or kAnswerWait.
//  * A member that has answered twice is asked again only when one of the two digests changes, or when it returns. One
//    answer is not enough, because the member's rate limit may have emptied it.
//  * A state may be of a later process or credential than the claim that this node holds. Syncs omit departed members,
//    so the node asks for that claim at the end of the answer. The new claim counts as a new difference.
//
// An attacker can still: use up the burst, with a new digest in each summary, and let each of its turns time out.
// Bound: a member is one candidate, and causes one pass over the member table for each summary that is read.
#pragma once

#include "services/state/state_requests.h"
#include "services/state/state_store.h"

#include <map>
#include <optional>

namespace quorumor {

class DepartedStates {
 public:
  static constexpr Rate kRequestRate{1, 60s, 32};   // one member may be the only holder, so the burst asks many
  static constexpr Duration kRequestDelay = 250ms;  // before each request, so that several candidates can gather
  static constexpr Duration kAnswerWait = 15s;

  DepartedStates(const ServiceHost& host, const StateStore& store, StateRequests& requests)
      : s_(host), counters_(host.own_counters), sender_(host.sender), store_(store), requests_(requests) {}

  // The sum of the hashes of the departed members' heads; 0 if this node holds none.
  std::uint64_t digest() const noexcept;
  void on_digest(const Member& sender, std::uint64_t theirs);
  // An answer had a state of this member that needs a newer claim.
  void on_missing_claim(const NodeId& owner);
  // `is_complete`: the answer has ended with `done`.
  void on_answer_end(const Member& peer, bool is_complete);
  // The member has restarted or recovered, so its earlier answers no longer count.
  void on_returned(const Member& member);
  void on_erase(const NodeId& member) { candidates_.erase(member); }

  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesTable, ReadsJoined, UsesSecretRng>;
  // Identifies one difference with a peer: a hash of both digests, and of the departed members that this node lists.
  using DifferenceHash = std::uint64_t;
  static constexpr DifferenceHash kNoDifference = 0;
  struct Candidate {
    std::uint64_t digest = 0;
    DifferenceHash difference = kNoDifference;
  };
  struct Peer {
    DifferenceHash in_request = kNoDifference;     // the open request is about this difference
    DifferenceHash last_answered = kNoDifference;  // the last complete answer was about this one
    DifferenceHash exhausted = kNoDifference;  // the answer before that was about this one; it causes no more requests
  };

  bool is_departed(const Member& member) const noexcept;
  std::uint64_t hash_of_departed_members() const noexcept;
  bool ask(const Member& peer, DifferenceHash difference);

  Needs s_;
  StateCounters counters_;
  Sender& sender_;
  const StateStore& store_;
  StateRequests& requests_;
  PerMember<Peer> peers_{s_.table};
  std::map<NodeId, Candidate> candidates_;
  decltype(Message::wants) missing_claims_;  // to be asked for when the answer ends
  Gcra request_limit_;
  Instant request_at_;
};

}  // namespace quorumor
