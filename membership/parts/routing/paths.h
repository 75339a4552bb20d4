// Chooses the path for every frame to a member (docs/protocol/paths.md). A path is an Endpoint of one of three kinds:
//
//   an IP address    by UDP; limited to small datagrams until the member has answered a challenge there
//   by_relay(id)     through that member, which passes it on
//   by_stream(id)    in a TLS channel to the member itself
//
// Relays and streams need no challenge, because they cannot deliver to a stranger: a relay sends only on paths that it
// has validated, and a stream's peer has authenticated. No function allocates.
//
// The *path in use* is the field `proven` of the member's contact (contacts.h).
#pragma once

#include "membership/parts/needs.h"

namespace quorumor {

// These two paths hold a member's id in place of the address, and have port 0.
inline Endpoint by_relay(const NodeId& relay) noexcept { return {Endpoint::Family::relayed, relay, 0}; }
inline Endpoint by_stream(const NodeId& peer) noexcept { return {Endpoint::Family::stream, peer, 0}; }
inline bool is_relayed(const Endpoint& path) noexcept { return path.family == Endpoint::Family::relayed; }
inline bool is_stream(const Endpoint& path) noexcept { return path.family == Endpoint::Family::stream; }
// Requires: the path is not an IP address.
inline const NodeId& member_of(const Endpoint& path) noexcept { return path.address; }

inline const Reach& reach_of(const Member& member) noexcept {
  return member.body ? *member.body->reach : *Shared<Reach>();
}
inline bool has_relays(const Member& member) noexcept { return !reach_of(member).relays.empty(); }
// True if this node and the member reach each other by UDP at a claimed address.
inline bool is_plainly_reached(const Needs<ReadsAddresses>& own, const Member& member) noexcept {
  const Reach& theirs = reach_of(member);
  return !own.reach.lacks_udp && !theirs.lacks_udp && theirs.relays.empty();
}

using PathNeeds = Needs<ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts>;
using Paths = boost::container::static_vector<Endpoint, 1 + Reach::kRelaysMax + limits::kEndpoints>;

// True if the address is in the /24 or /48 of one that this node claims.
bool is_neighbor(const Needs<ReadsAddresses>& node, const Endpoint& address) noexcept;
// True if the path in use reaches the member without a relay.
bool has_direct_path(const Needs<ReadsContacts>& own, const Member& member) noexcept;
// True if no third member can be on the path: it leads to a claimed address, or to a client of this relay. A lying
// relay can place itself on a punched path.
bool is_first_hand(const NodeId& self, const Member& member, const Endpoint& path);
// When the member was last heard in a way that shows that it runs. If either side names relays, only frames on a
// first-hand path count: a lying relay can keep the last frames of a crashed member, and release them at any time.
// A detour does not matter, because a congestion causes detours too, and late frames then save running members.
inline Instant last_sign_of_life(const Needs<ReadsSelf, ReadsContacts>& own, const Member& member) noexcept {
  const Contact& contact = own.contacts[member];
  return has_relays(member) || has_relays(*own.self) ? contact.last_heard_directly : contact.last_heard;
}
// The streams and relays that lead to the member now, best first. If it is plainly reached: at most
// the detour in use (detour.h).
Paths indirect_paths_to(const PathNeeds& own, const Member& member);
// Where to look for a silent member: those paths, and its claimed addresses.
Paths paths_to(const PathNeeds& own, const Member& member);
// The path in use if it still exists, otherwise the best indirect one, otherwise a claimed address. While the
// body is missing, that may be an address of the former body.
std::optional<Endpoint> path_to(const PathNeeds& own, const Member& member);
// True if the path may get whole datagrams and gossip.
bool is_validated(const PathNeeds& own, const Member& member, const Endpoint& path);
PathKind kind_of_path(const PathNeeds& own, const Member& member);
// What to dial for a stream: endpoint_of(member), or by_stream(member) for a tunnel. A hidden member with relays needs
// a tunnel, and so does a member behind a detour whose address this node claims too.
std::optional<Endpoint> dial_address_of(const Needs<ReadsAddresses, ReadsContacts>& own, const Member& member) noexcept;

// What the sender needs from the machines that maintain paths.
class PathKeeper {
 public:
  // A frame that cannot be queued is lost, as a datagram may be.
  virtual void send_in_stream(const Member& to, Bytes datagram) = 0;
  // Called for each message to a member with relays, and for data to any member without a direct path.
  virtual void on_sent_to_hidden(const Member& to) = 0;

 protected:
  ~PathKeeper() = default;
};

}  // namespace quorumor
