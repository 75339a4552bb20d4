// Brings this node's newest state to other members when they cannot be left to pull it.
//
//  * An offer is a request for this node's own head. The answer shows whether the member holds that head, and a member
//    that lacks it pulls it over the same connection.
//  * A leave waits until one member holds the head: its answer or its summary shows that. The node offers the state to
//    one random member at once, and to one more every kWidenEvery. If the time runs out, it logs and counts that.
//  * A node that is leaving itself confirms nothing: it answers offers without the head, and sends no summary.
//  * While all accepted connections are in use, perhaps by liars, no other member can dial this node. It then offers
//    the state to each member that acks a probe.
//
// An attacker can still: return the head without holding the state, and so end the wait of a leave.
#pragma once

#include "services/state/own_state.h"
#include "services/state/state_requests.h"

#include <boost/container/static_vector.hpp>

#include <optional>

namespace quorumor {

class StateHandover {
 public:
  static constexpr Duration kAskEvery = 50ms, kWidenEvery = 250ms;
  static constexpr std::size_t kAskedMax = 8;
  static constexpr Rate kOffers{1, 2s, 2};  // followed from one member

  StateHandover(const ServiceHost& host, const StateStore& store, const OwnState& own, StateRequests& requests)
      : s_(host), counters_(host.own_counters), store_(store), own_(own), requests_(requests) {}

  static bool is_offer(const Member& peer, const StateRequest& request) noexcept;
  // The member has shown that it holds this head of this node.
  void on_held(const Member& holder, const StateRank& rank);
  // The member has restarted or is gone.
  void on_lost(const Member& member);
  void on_request(const Member& peer, const StateRequest& request);
  void on_probe_acked(const Member& member);

  bool delays_leave() const noexcept { return s_.leaving && !has_left_ && is_unconfirmed(); }
  void on_call_end();
  void on_timer();
  std::optional<Instant> next_deadline() const { return delays_leave() ? std::optional(ask_at_) : std::nullopt; }

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsLeaving, UsesSampler, UsesOutputs,
                                UsesServices>;
  struct Peer {
    Gcra offers;
    std::uint64_t held_tag = 0;  // of this node's head
  };

  bool stays(const Member& member) const noexcept {
    return &member != s_.self && member.is_live() && !member.is_failed();
  }
  bool holds_newest(const Member& member) const noexcept {
    return peers_[member].held_tag == store_.rank(s_.id()).tag_low;
  }
  bool is_unconfirmed() const noexcept;
  bool is_crowded() const;
  void offer(const Member& peer);

  Needs s_;
  StateCounters counters_;
  const StateStore& store_;
  const OwnState& own_;
  StateRequests& requests_;
  PerMember<Peer> peers_{s_.table};
  boost::container::static_vector<NodeId, kAskedMax> asked_;
  Instant ask_at_, widen_at_;
  bool has_left_ = false;  // its claim says so, and members close their channels
};

}  // namespace quorumor
