// Answers other members' requests for states. Each state is encoded when its turn comes, so it is one consistent
// version however often its owner changes it during the transfer.
//
// Bound: one request and one encoded state for each channel connection; kServeRate for each member. Above that limit
// the answer ends early, and the member asks elsewhere.
#pragma once

#include "services/state/state_store.h"

#include <deque>

namespace quorumor {

class StateServer {
 public:
  static constexpr Rate kServeRate{2048, 1s, 16 * 1024};  // in KiB: 2 MiB a second, with a burst of 16 MiB
  // Reading a request is work too, so it counts as kRequestCost KiB, plus kBucketCost for each bucket that it names,
  // plus one for every kHoldingsPerKib holdings.
  static constexpr std::uint32_t kRequestCost = 4, kBucketCost = 8;
  static constexpr std::size_t kHoldingsPerKib = 8;

  StateServer(const ServiceHost& host, const StateStore& store) : s_(host), store_(store) {}

  // Replaces the member's earlier request, if that is still being answered.
  void on_request(const Member& peer, const StateRequest& request);
  // Sends until the answer is complete or the channel is full.
  void resume(const Member& peer);
  void on_closed(const NodeId& peer) { answers_.erase(peer); }

 private:
  struct Answer {
    std::deque<StateHolding> planned{};  // the owners still to be served, ascending, with what the peer holds
    std::size_t size_max = 0;            // of a larger state, the peer wants only the head
    ByteVector record{};                 // the signed head of the state that is being sent; empty between two states
    ByteVector delta{};
    std::size_t sent_bytes = 0;  // how much of `delta` the channel has taken
  };

  std::deque<StateHolding> plan(const StateRequest& request) const;
  void load_next(const Member& peer, Answer& answer);

  Needs<ReadsClock, ReadsTable, UsesServices> s_;
  const StateStore& store_;
  std::map<NodeId, Answer> answers_;
  PerMember<Gcra> serve_limits_{s_.table};
};

}  // namespace quorumor
