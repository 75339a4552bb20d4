// UDP hole punching. Finds a direct path to a hidden member that this node sends much to, and keeps the path while the
// traffic lasts.
//
// The two members exchange *offers*, which state their public addresses, through a relay. Then each challenges the
// other's public and claimed addresses, which opens its own router. It also challenges any address that the other's
// challenges come from. A response starts a lease on that address (routes.h). Frames use the relay until then, and
// again when the lease ends. The lease is much shorter than a router's mapping, so an idle pair loses no frame.
//
// A member's offer causes at most kTriesMax short challenges to each address, and kAttemptRate limits its offers.
#pragma once

#include "base/gcra.h"
#include "membership/detect/return_path.h"
#include "membership/paths/own_relays.h"

namespace quorumor {

class Puncher {
 public:
  // Messages to one member. Traffic above this rate is worth a direct path.
  static constexpr Rate kSparseTrafficRate{2, 1s, 16};
  static constexpr Duration kBusyDuration = 5s;  // how long steady traffic is assumed to last
  static constexpr Rate kAttemptRate{1, 30s, 2};
  static constexpr unsigned kTriesMax = 3;
  static constexpr std::size_t kAttemptsMax = 32;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                ReadsAblation, UsesCounters, UsesLinks>;

  Puncher(const Needs& needs, Sender& sender, Routes& routes, const OwnRelays& relays)
      : s_(needs), sender_(sender), routes_(routes), relays_(relays) {}

  // Counts a message to a hidden member. Steady traffic starts an attempt, or keeps the punched path open.
  void on_sent(const Member& to);
  void on_offer(const Member& peer, const Endpoint& from, const path::Offer& offer);
  void on_challenge(const Member& peer, const Endpoint& from);
  void on_response(const Member& peer, const Endpoint& from, Sequence token);
  void on_erase(const Member& member) { attempts_.erase(member.id()); }
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;

 private:
  struct RateLimits {
    Gcra traffic, attempts;
  };
  // An attempt to punch a hole to one peer, and afterwards the upkeep of that path.
  struct Attempt {
    Instant due;                        // of the next offer or challenge
    Instant busy_until;                 // the lease is renewed until then
    bool has_offer = false;             // from the peer
    std::optional<Endpoint> offered{};  // the peer's public address
    unsigned offers = 0, tries = 0;     // the offers and the rounds of challenges that were sent
  };
  Attempt* begin(const Member& peer);
  void challenge(const Member& peer, const Endpoint& address);
  bool run_round(const Member& peer, Attempt& attempt);

  Needs s_;
  Sender& sender_;
  Routes& routes_;
  const OwnRelays& relays_;
  ReturnPath tokens_{s_.links.secret("quorumor punches")};
  PerMember<RateLimits> rate_limits_{s_.table};
  std::map<NodeId, Attempt> attempts_;
};

}  // namespace quorumor
