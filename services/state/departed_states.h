// Anti-entropy for the states of members that have left or are long dead, for as long as this node lists them.
//
// Nodes list different departed members: a joiner lists none, and each node forgets them by its own clock. So their
// states are not in the buckets of a summary, where they would differ for hours. A summary ends with one digest of
// them.
//
//  * A member whose digest differs becomes a candidate. At the rate kAsks, this node asks a random candidate for the
//    newer states of the departed members that it lists.
//  * A member that has answered twice is asked again only when one of the two digests changes, or when it returns. One
//    answer is not enough, because the member's rate limit may have emptied it.
//  * A state may be of a later process than the claim that this node holds. Syncs omit departed members, so the node
//    asks for that claim at the end of the answer. The new claim changes the comparison.
//  * A release without protocol 3 sends no digest, and counts as differing.
//
// Bound: a member is one candidate, and causes one pass over the member table for each summary that is read.
#pragma once

#include "services/state/state_requests.h"
#include "services/state/state_store.h"

#include <map>
#include <optional>

namespace quorumor {

class DepartedStates {
 public:
  static constexpr Rate kAsks{1, 60s, 4};
  static constexpr Duration kSettle = 250ms;

  DepartedStates(const ServiceHost& host, const StateStore& store, StateRequests& requests)
      : s_(host), counters_(host.own_counters), sender_(host.sender), store_(store), requests_(requests) {}

  // 0 if this node holds no such state.
  std::uint64_t digest() const noexcept;
  void on_digest(const Member& sender, std::uint64_t theirs);
  // An answer had a state of this member that needs a newer claim.
  void on_orphan(const NodeId& owner);
  // `is_complete`: the answer has ended with `done`.
  void on_answer_end(const Member& peer, bool is_complete);
  void on_returned(const Member& member);
  void on_erase(const NodeId& member) { candidates_.erase(member); }

  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesTable, ReadsJoined, UsesSecretRng>;
  // These are comparisons: hashes of the two digests, and of the departed members that this node lists.
  struct Peer {
    std::uint64_t asked = 0, answered = 0, settled = 0;
  };

  bool is_departed(const Member& member) const noexcept;
  bool ask(const Member& peer, std::uint64_t comparison);

  Needs s_;
  StateCounters counters_;
  Sender& sender_;
  const StateStore& store_;
  StateRequests& requests_;
  PerMember<Peer> peers_{s_.table};
  std::map<NodeId, std::uint64_t> candidates_;  // with the comparison
  decltype(Message::wants) missing_claims_;
  Gcra asks_;
  Instant settled_at_;
};

}  // namespace quorumor
