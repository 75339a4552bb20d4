// Brings each stored renewal to its owner (docs/protocol/renewal.md). There are three ways:
//
//  * Gossip. The renewals of live members enter the member table, in the order of their ids and at the rate kFeed, and
//    pings take them to their owners. Why a rate: each renewal causes a new claim that all members must hear. Members
//    of protocol 1 have no other way, so their renewals enter the table in any state.
//  * Fetch. An expired client that proves its key gets its renewal instead of the server's hello (handshake.h).
//  * Delivery. After news, and at its start, this node dials up to kRound expired members that it does not hear, sends
//    each its renewal and then syncs with it. Why: a node that has been refused for long dials seldom. Each renewed
//    member does the same, so a cluster that has expired as a whole heals in a few steps. This node also delivers to a
//    server that it had to refuse as expired.
//
// Bounds: kAtOnce dials; one delivery to a member in kPause; kUnplanned for deliveries outside a round.
#pragma once

#include "services/renewal/renewals.h"
#include "services/sync/sessions.h"

#include <boost/container/deque.hpp>

#include <map>

namespace quorumor {

class RenewalCourier final : private ConnectionUser, private RenewalDesk {
 public:
  static constexpr Rate kFeed{20, 1s, 64};
  static constexpr Duration kFeedPause = 500ms;
  static constexpr std::size_t kRound = 32;
  static constexpr std::size_t kAtOnce = 8;
  static constexpr Duration kPause = 30s;
  static constexpr Rate kUnplanned{1, 1s, 8};

  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsSelf, ReadsAddresses, UsesTable,
                                ReadsContacts, ReadsFloors, ReadsVerdicts, UsesSampler, ReadsLeaving, UsesServices>;

  RenewalCourier(const Needs& needs, Intake& intake, Connections& connections, Sessions& sessions);

  // A record of this member was taken, or it has answered: it may need its renewal by gossip now.
  void on_news_of(const NodeId& id);
  // When the member loses its place. A member that is away will get its renewal on its return, so that one counts.
  WallTime expiry_of(const Member& member) const;
  const Member& first_to_expire() const;
  void on_effect(const RecordHeld& held) { on_news_of(held.id); }
  void on_effect(const ProbeResult& result) {
    if (result.answered) on_news_of(result.target);
  }
  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  struct Delivery {
    Credential to;  // the expired one
    Endpoint at;
    bool is_sent = false;
  };

  Bytes renewal_of(const Credential& expired) const override;
  void on_fetched() override { renewals_.count(Renewals::delivered); }
  void on_expired_server(const Credential& expired, const Endpoint& at) override;

  // These connections are outbound, and the server sends nothing on them.
  bool serves(const Hello& /*hello*/) const override { return false; }
  bool admits(const Credential& /*peer*/, const Hello& /*hello*/) override { return false; }
  void on_connected(Connection& connection) override;
  void on_open(Connection& connection, const Hello& /*hello*/) override { connections_.close(connection); }
  void on_frame(Connection& /*connection*/, Bytes /*frame*/) override {}
  void on_drained(Connection& /*connection*/) override {}
  void on_closed(Connection& connection) override;

  bool has_expired(const Member& member) const;
  bool needs_feed(const Member& member, const RenewalStore::Entry& entry) const;
  void feed();
  void plan_round();
  void deliver();

  Needs s_;
  Intake& intake_;
  Connections& connections_;
  Sessions& sessions_;
  Renewals& renewals_ = s_.services.get<Renewals>();
  std::uint64_t version_seen_ = 0;
  Instant news_at_;  // the earliest time to act on a newer version
  std::optional<Instant> feed_at_;
  Gcra fed_, unplanned_;
  boost::container::deque<Delivery> planned_;  // at most 2 * kRound
  std::map<StreamId, Delivery> under_way_;
  std::map<NodeId, Instant> sent_at_;  // those of the last kPause
};

}  // namespace quorumor
