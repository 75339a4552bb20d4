// Brings this node's newest state to other members before a leave, or when they cannot dial this node to pull it.
// member_state.h defines the terms. A head's *tag* is a part of its hash (StateRank).
//
//  * An offer is a request for this node's own head. The answer shows whether the member holds that head, and a member
//    that lacks it pulls it over the same connection.
//  * A leave (membership/detect/own_leave.h) offers the state to its heirs. An answer with the newest head is the
//    confirmation (membership/parts/services/leave_confirmations.h).
//  * A node that is leaving itself confirms nothing: it answers offers without the head, and sends no summary.
//  * While all accepted connections are in use, perhaps by liars, no other member can dial this node. It then offers
//    the state to each member that acks a probe.
#pragma once

#include "membership/parts/services/leave_confirmations.h"
#include "services/state/own_state.h"
#include "services/state/state_requests.h"

namespace quorumor {

class StateHandover {
 public:
  static constexpr Rate kOffers{1, 2s, 2};  // offers of one member that cause a pull

  StateHandover(const ServiceHost& host, const StateStore& store, const OwnState& own, StateRequests& requests)
      : s_(host), counters_(host.own_counters), store_(store), own_(own), requests_(requests) {}

  static bool is_offer(const Member& peer, const StateRequest& request) noexcept;
  // The member has shown that it holds this head of this node.
  void on_held(const Member& holder, const StateRank& rank);
  // The same, in an answer to a request.
  void on_answer(const Member& holder, const StateRank& rank);
  // The member has restarted or is gone.
  void on_lost(const Member& member);
  void on_request(const Member& peer, const StateRequest& request);
  void on_probe_acked(const Member& member);

  void offer(const Member& peer);
  // True while a leave should wait for another member to confirm the newest state.
  bool is_unconfirmed() const noexcept;
  // Warns the operator if this node leaves with a state that no other member is known to hold.
  void report();

 private:
  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsLeaving, UsesOutputs, UsesServices>;
  struct Peer {
    Gcra offers;
    std::uint64_t held_tag = 0;  // of this node's head that the peer holds; 0 if none is known
  };

  bool holds_newest(const Member& member) const noexcept {
    return peers_[member].held_tag == store_.rank(s_.id()).tag_low;
  }
  bool is_inbound_full() const;

  Needs s_;
  StateCounters counters_;
  const StateStore& store_;
  const OwnState& own_;
  StateRequests& requests_;
  PerMember<Peer> peers_{s_.table};
  LeaveConfirmations confirmations_;
  std::uint64_t offered_tag_ = 0;  // of the head that the confirmations are about
};

}  // namespace quorumor
