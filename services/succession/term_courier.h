// Decides with whom this node exchanges orders of the root (term_exchange.h), and who begins a term's first epoch.
// terms.h defines the terms.
//
// * A node that is refused for its authority asks the server that refused it. With a root, it also asks a member whose
//   probe has failed without a dial. So an order reaches members that were away or hidden.
// * A node that has entered a term dials the listed members that have not, and then syncs with them. While it has no
//   cluster key to give, it dials keymasters first. Members that the change has removed from its table are dialed for
//   as long as they stay away.
// * A node that cannot run in its term, for example because a thief has revoked it, asks its seeds and remembered
//   members for an order at its start, for kAskFor.
// * A member that was admitted later fetches its term's order, so that it can pass it on.
// * A listed keymaster without a cluster key begins the first epoch once a listed member has shown that it has none
//   either. Keymasters take turns by their ids. One that meets nobody begins after kAloneAfter.
#pragma once

#include "services/joining/joiner.h"
#include "services/succession/term_exchange.h"

namespace quorumor {

class TermCourier {
 public:
  static constexpr Duration kAskFor = 30s;
  static constexpr Duration kAloneAfter = 30s;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsAuthorities, ReadsIdentity, ReadsSelf,
                                ReadsAddresses, ReadsRing, UsesTable, ReadsContacts, UsesSampler, UsesSecretRng,
                                ReadsJoined, ReadsLeaving, UsesServices>;

  TermCourier(const Needs& needs, Connections& connections, Sessions& sessions, const Joiner& joiner);

  // Call before the start of a node that cannot run in its term.
  void begin_asking();
  bool has_asked_in_vain() const noexcept { return asks_until_ && s_.now >= *asks_until_; }
  void stop_asking() noexcept { asks_until_.reset(); }
  void on_start();
  // The server has refused this node's authority, so one of the two may have missed an order.
  void on_other_authority(const Endpoint& server);
  void on_unanswered(const NodeId& member);
  void on_effect(const OtherAuthority& other) { on_other_authority(other.at); }
  void on_effect(const ProbeResult& result) {
    // The probe has ended without an answer, and has not dialed its target. A dial would have shown a refusal.
    if (!result.answered && result.over && !result.by_stream) on_unanswered(result.target);
  }
  // Keeps the address of a listed member. Call before the change of term removes that member from the table.
  void remember(const Member& member);
  void on_term();
  // True if this keymaster must now create the term's first cluster key.
  bool is_first_epoch_due() const noexcept;
  void postpone_first_epoch() noexcept;

  void on_ring();
  void on_gap();
  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  void on_exchange(const TermExchange::Outcome& outcome);
  bool lacks_key() const noexcept { return s_.ring.newest() == nullptr; }
  bool may_begin_epochs() const;
  unsigned keymasters_ahead() const;
  bool try_dial(const Endpoint& to);
  void dial_remembered();
  void dial_members(FunctionRef<bool(const Member&)> fits);
  void dial_seed();
  void fetch_present_order();
  void dial_round();

  Needs s_;
  Sessions& sessions_;
  const Joiner& joiner_;
  Terms& terms_ = s_.services.get<Terms>();
  TermExchange exchange_;
  std::optional<Instant> round_at_;        // of the next round of dials
  std::optional<Instant> asks_until_;      // set while this node cannot run, and asks for an order
  std::optional<Instant> first_epoch_at_;  // this keymaster's turn
  std::optional<Instant> key_seen_at_;     // when a listed member first said that it has this term's key
  Instant entered_at_;                     // when this node entered its term, or started without the term's order
  Instant pushes_until_;                   // until then it dials the members that have not entered the term
  std::vector<std::pair<NodeId, Endpoint>> remembered_;  // at most one for each listed member
  std::map<Endpoint, Instant> dialed_at_;                // those of the last few seconds
  std::vector<Endpoint> syncs_;  // to begin at the next timer; one for each exchange that has just ended
  Gcra refusal_dials_;           // limits the dials of on_other_authority
};

}  // namespace quorumor
