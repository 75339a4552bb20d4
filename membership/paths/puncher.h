// Finds a direct path to a hidden member that this node sends much to, and keeps it while the traffic lasts.
//
// The two members exchange their public addresses through a relay. Then each challenges the other's public and claimed
// addresses, which opens its own router, and any address that the other's challenges come from. A response makes that
// address a lease (routes.h). Frames use the relay until then, and again when the lease ends. The lease is much shorter
// than a router's mapping, so an idle pair loses no frame.
//
// A member's offer causes at most kTries short challenges to each address, and kAttempts limits its offers.
#pragma once

#include "base/gcra.h"
#include "membership/detect/return_path.h"
#include "membership/paths/own_relays.h"

namespace quorumor {

class Puncher {
 public:
  static constexpr Rate kSparse{2, 1s, 16};  // messages; more are steady traffic
  static constexpr Duration kBusy = 5s;      // how long steady traffic is assumed to last
  static constexpr Rate kAttempts{1, 30s, 2};
  static constexpr unsigned kTries = 3;
  static constexpr std::size_t kPairsMax = 32;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                ReadsAblation, UsesCounters, UsesLinks>;

  Puncher(const Needs& needs, Sender& sender, Routes& routes, const OwnRelays& relays)
      : s_(needs), sender_(sender), routes_(routes), relays_(relays) {}

  void on_sent(const Member& to);
  void on_offer(const Member& peer, const Endpoint& from, const path::Offer& offer);
  void on_challenge(const Member& peer, const Endpoint& from);
  void on_response(const Member& peer, const Endpoint& from, Sequence token);
  void on_erase(const Member& member) { pairs_.erase(member.id()); }
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;

 private:
  struct Pace {
    Gcra traffic, attempts;
  };
  struct Pair {
    Instant due, busy_until;
    bool has_offer = false;  // from the peer
    std::optional<Endpoint> offered{};
    unsigned offers = 0, tries = 0;
  };
  Pair* begin(const Member& peer);
  void challenge(const Member& peer, const Endpoint& address);
  bool proceed(const Member& peer, Pair& pair);

  Needs s_;
  Sender& sender_;
  Routes& routes_;
  const OwnRelays& relays_;
  ReturnPath tokens_{s_.links.secret("quorumor punches")};
  PerMember<Pace> paces_{s_.table};
  std::map<NodeId, Pair> pairs_;
};

}  // namespace quorumor
