// Brings each stored renewal (renewals.h) to its *owner*, the member whose credential it renews. There are three ways:
//
//  * Gossip. This node *feeds* the renewals of live members into its member table, in the order of their ids, and pings
//    take them to their owners. kFeedRate limits this, because each renewal causes a new claim that all members must
//    hear.
//  * Fetch. An expired client that proves its key gets its renewal instead of the server's hello (handshake.h).
//  * Delivery. At its start and after new renewals, this node plans a *round*: it dials up to kRoundSizeMax expired
//    members that it does not hear, sends each its renewal and then syncs with it. This is needed because a node that
//    has long been refused seldom dials. Each renewed member does the same, so a cluster that has expired as a whole
//    heals in a few steps. This node also delivers to a server that it had to refuse as expired.
//
// Bounds: kDialsMax dials at once; one delivery to a member in kRetryPause; kUnplannedRate for deliveries outside a
// round.
#pragma once

#include "services/renewal/renewals.h"
#include "services/sync/sessions.h"

#include <boost/container/deque.hpp>

#include <map>

namespace quorumor {

// As the RenewalDesk, it is called by the handshake when a peer's credential has expired.
class RenewalCourier final : private ConnectionUser, private RenewalDesk {
 public:
  static constexpr Rate kFeedRate{20, 1s, 64};
  static constexpr Duration kFeedPause = 500ms;
  static constexpr std::size_t kRoundSizeMax = 32;
  static constexpr std::size_t kDialsMax = 8;
  static constexpr Duration kRetryPause = 30s;
  static constexpr Rate kUnplannedRate{1, 1s, 8};

  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsSelf, ReadsAddresses, UsesTable,
                                ReadsContacts, ReadsFloors, ReadsVerdicts, UsesSampler, ReadsLeaving, UsesServices>;

  RenewalCourier(const Needs& needs, Intake& intake, Connections& connections, Sessions& sessions);

  // A record of this member was taken, or it has answered: it may need its renewal by gossip now.
  void on_news_of(const NodeId& id);
  // When the member's credential expires. For an absent member its stored renewal counts, because the member will get
  // that on its return.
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
    Credential to;  // the owner's expired credential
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
  std::uint64_t version_seen_ = 0;  // Renewals::version() when the last round was planned
  Instant next_round_at_;           // the earliest time to act on a newer version
  std::optional<Instant> feed_at_;
  Gcra feed_limit_, unplanned_limit_;          // the state of kFeedRate and kUnplannedRate
  boost::container::deque<Delivery> planned_;  // at most 2 * kRoundSizeMax
  std::map<StreamId, Delivery> under_way_;
  std::map<NodeId, Instant> sent_at_;  // the deliveries within the last kRetryPause
};

}  // namespace quorumor
