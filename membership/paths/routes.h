// The routing table: keeps each member's path in use (Contact::proven) up to date. A member is *plainly reached* if
// both ends have UDP and it names no relays. A *lease* is a path with an expiry. network.h defines the other terms.
//
//  * A claimed address of a plainly reached member stays in use until the member stops claiming it.
//  * A direct path to a hidden member is a lease, because the router forgets the mapping without notice. When the lease
//    ends, frames go through one of the member's relays again.
//  * An indirect path is in use as soon as the member's body names it.
//  * A path that only this pair uses (path_finder.h) stays in use until a claimed address answers.
//
// Bound: one lease for each member.
#pragma once

#include "base/function_ref.h"
#include "membership/parts/routing/paths.h"

#include <map>

namespace quorumor {

class Routes {
 public:
  static constexpr Duration kSweepInterval = 250ms;  // between looks for ended leases

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, UsesContacts>;

  struct Lease {
    Instant until;
    bool is_client = false;  // this node is the member's relay
    // Set when a client has sent a hold from a new address, and its old address has been challenged (carrier.h).
    std::optional<Instant> doubted_at;
  };

  explicit Routes(const Needs& needs) : s_(needs) {}

  // Chooses the member's path again, and keeps the present one if it is still valid. Call when its body has changed.
  void route(const Member& member);
  // Call when this node's own reach has changed, and at its start.
  void route_all();
  // The member has answered a challenge at this address. A lease on another path stays.
  void on_proven(const Member& member, const Endpoint& address);
  // The member has answered a ping. `was_sent_on` tells whether the ping went on a given path.
  void on_ack(const Member& member, const Endpoint& from, FunctionRef<bool(const Endpoint&)> was_sent_on);
  // The member has authenticated in a connection that this node dialled at an address which it does not claim.
  void on_dialled(const Member& member, const Endpoint& address) { learned_paths_.own(member).dialled = address; }
  std::optional<Endpoint> dialled_address_of(const Member& member) const { return learned_paths_[member].dialled; }
  // A challenge through this relay has reached the member, and no better path works.
  void use_detour(const Member& member, const NodeId& relay);
  // Makes the member a client of this relay, or renews that.
  void lease_to_client(const Member& member, const Endpoint& path, Duration duration);
  void end_lease(const Member& member);
  // nullptr if there is none. Valid until the lease ends.
  Lease* lease_of(const Member& member) noexcept;
  std::size_t clients() const noexcept;
  // How often a direct path to a hidden member must be confirmed to stay in use.
  Duration confirm_interval() const noexcept { return std::min<Duration>(s_.config.probe_interval, 5s); }

  void on_erase(const Member& member) { leases_.erase(member.id()); }
  void on_timer();
  std::optional<Instant> next_deadline() const { return leases_.empty() ? std::nullopt : std::optional(sweep_at_); }

 private:
  // Paths to a member that this node has found itself, and that the member's claim does not name.
  struct LearnedPaths {
    std::optional<Endpoint> dialled, detour;
  };
  void set_path(const Member& member, const std::optional<Endpoint>& path);

  Needs s_;
  std::map<NodeId, Lease> leases_;
  PerMember<LearnedPaths> learned_paths_{s_.table};
  Instant sweep_at_;
};

}  // namespace quorumor
