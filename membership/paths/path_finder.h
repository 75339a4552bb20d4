// Finds a path for one pair of members when the usual one does not work, whatever the cause: a wrong or partly
// reachable address, a router without hairpinning, a firewall between the two, or no common IP version.
//
// A search sends short challenges in up to kRoundsMax rounds: to the member's addresses, and through other members.
//
//  * A response from an address ends the search, and that address is used. The candidates are the claimed addresses,
//    and the address at which this node has dialled the member as a seed.
//  * Otherwise the first relay that brings a response becomes the pair's *detour* (membership/parts/routing/detour.h).
//  A direct
//    path gives way only after round kDirectRounds, so that neither a lost datagram nor a quick liar diverts a pair.
//  * A search starts only on evidence, so a healthy pair has none: a probe that only a relay answers, a frame that
//    comes through a relay without need, a failed dial, or a message that has no validated path.
//  * A detour with traffic is drawn again at the rate kReviewRate, because its relay may pass only challenges.
//
// An attacker can still claim a stranger's address, which gets kDirectRounds short challenges in each search that
// kUnvalidatedRate allows. It can also become a detour and drop data until the next review. Probes also ask other
// relays, so that causes no death.
//
// Bound: kSearchesMax searches at once.
#pragma once

#include "base/gcra.h"
#include "membership/detect/return_path.h"
#include "membership/parts/peers/sampler.h"
#include "membership/paths/routes.h"
#include "membership/spread/sender.h"

#include <boost/container/static_vector.hpp>

#include <map>
#include <optional>

namespace quorumor {

class PathFinder {
 public:
  static constexpr unsigned kRoundsMax = 6;     // each lasts half a probe timeout
  static constexpr unsigned kDirectRounds = 4;  // the first rounds, in which addresses that are not validated are tried
  static constexpr std::size_t kRelaysPerRound = 2;
  static constexpr std::size_t kSearchesMax = 32;
  // These three rates limit the searches for one member.
  static constexpr Rate kSearchRate{1, 3s, 3};
  static constexpr Rate kUnvalidatedRate{1, 30s, 2};  // searches that challenge addresses which are not validated
  static constexpr Rate kReviewRate{1, 10s, 1};       // searches that replace a detour in use

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                UsesSampler, UsesLinks, ReadsServices>;

  PathFinder(const Needs& needs, Sender& sender, Routes& routes) : s_(needs), sender_(sender), routes_(routes) {}

  // The next three functions only schedule a search and send nothing, so `Sender` may call them while it sends.
  //
  // The path in use may be broken. `relay`, if given, has just carried a frame of the member.
  void on_doubt(const Member& member, const std::optional<NodeId>& relay = std::nullopt);
  // A frame of the member has come through this relay.
  void on_carried(const Member& member, const NodeId& relay);
  // This node has data for the member.
  void on_traffic(const Member& member);

  void on_response(const Member& member, const Endpoint& from, Sequence token);
  void on_erase(const Member& member) { searches_.erase(member.id()); }
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;

 private:
  struct RateLimits {
    Gcra searches, unvalidated, reviews;
  };
  struct Search {
    Instant due;                                // of the next round
    std::optional<NodeId> hint{};               // a relay that is asked in every round
    std::optional<NodeId> found{};              // the best relay through which a challenge has reached the member
    bool is_found_both_ways = false;            // the response came back through the same relay
    std::optional<bool> may_try_unvalidated{};  // the verdict of kUnvalidatedRate; empty until it is needed
    unsigned round = 0;
    boost::container::static_vector<NodeId, kRoundsMax*(kRelaysPerRound + 1)> asked{};  // the relays tried so far
  };
  bool has_path(const Member& member) const;
  bool is_served_by_named_relay(const Member& member) const;
  void challenge(const Member& member, const Endpoint& path);
  void try_addresses(const Member& member, Search& search);
  void try_relay(const Member& member, Search& search, const NodeId& relay);
  void try_relays(const Member& member, Search& search);
  // Makes the relay that was found the pair's detour, unless a better path may still answer.
  void adopt_detour(const Member& member, const Search& search);
  bool run_round(const Member& member, Search& search);

  Needs s_;
  Sender& sender_;
  Routes& routes_;
  ReturnPath tokens_{s_.links.secret("quorumor searches")};
  PerMember<RateLimits> rate_limits_{s_.table};
  std::map<NodeId, Search> searches_;
};

}  // namespace quorumor
