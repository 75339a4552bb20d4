#include "membership/parts/routing/paths.h"

#include "membership/parts/routing/detour.h"

#include <algorithm>

namespace quorumor {
namespace {

// Appends the listed relays that this node can send to. Each sender starts at another relay, which spreads the load. A
// full list is used in its given order: it starts with an extra relay that the member has added after an accusation.
void add_relays(const PathNeeds& own, const Member& to, std::span<const NodeId> relays, bool needs_udp, Paths& out) {
  const std::size_t first = relays.empty() || relays.size() == Reach::kRelaysMax
                                ? 0
                                : static_cast<std::size_t>(id_prefix(own.id()) % relays.size());
  std::ptrdiff_t working_end = std::ssize(out);  // failed relays come last
  for (std::size_t i = 0; i < relays.size(); ++i) {
    const Member* const relay = own.table.find(relays[(first + i) % relays.size()]);
    if (relay == nullptr || relay == &to || !relay->is_live() || !has_direct_path(own, *relay)) continue;
    if (needs_udp && reach_of(*relay).lacks_udp) continue;
    out.insert(relay->is_failed() ? out.end() : out.begin() + working_end++, by_relay(relay->id()));
  }
}

// Appends the relay in use, if no other path is known.
void add_detour(const PathNeeds& own, const Member& to, Paths& out) {
  const auto& proven = own.contacts[to].proven;
  if (!out.empty() || !proven || !is_relayed(*proven)) return;
  const Member* const relay = own.table.find(member_of(*proven));
  if (relay != nullptr && !relay->is_failed())
    add_relays(own, to, std::span(&member_of(*proven), 1), /*needs_udp=*/false, out);
}

bool contains(const Paths& paths, const Endpoint& path) noexcept {
  return std::find(paths.begin(), paths.end(), path) != paths.end();
}

}  // namespace

bool is_neighbor(const Needs<ReadsAddresses>& node, const Endpoint& address) noexcept {
  // The prefix is in bytes: a /24 or a /48.
  const std::ptrdiff_t prefix = address.family == Endpoint::Family::v4 ? 3 : 6;
  return std::ranges::any_of(node.advertise, [&](const Endpoint& own) {
    return own.family == address.family &&
           std::equal(own.address.begin(), own.address.begin() + prefix, address.address.begin());
  });
}

bool has_direct_path(const Needs<ReadsContacts>& own, const Member& member) noexcept {
  const auto& proven = own.contacts[member].proven;
  return proven && !is_relayed(*proven);
}

bool is_first_hand(const NodeId& self, const Member& member, const Endpoint& path) {
  return path.is_ip() && (claims(member, path) || std::ranges::count(reach_of(member).relays, self) != 0);
}

bool has_detour(const Needs<ReadsAddresses, ReadsContacts>& own, const Member& member) noexcept {
  const auto& proven = own.contacts[member].proven;
  return proven && is_relayed(*proven) && member.body && !own.reach.lacks_udp &&
         std::ranges::count(reach_of(member).relays, member_of(*proven)) == 0;
}

bool shares_ip_version(std::span<const Endpoint> addresses, const Member& member) noexcept {
  if (!member.body) return false;
  const auto& claimed = member.body->endpoints;
  return std::ranges::find_first_of(addresses, claimed, {}, &Endpoint::family, &Endpoint::family) != addresses.end();
}

Paths indirect_paths_to(const PathNeeds& own, const Member& member) {
  Paths out;
  // A new core has removed the body. Until the next one comes, the relay in use is the best guess.
  const auto& proven = own.contacts[member].proven;
  if (is_plainly_reached(own, member) || (!member.body && proven && is_relayed(*proven))) {
    add_detour(own, member, out);
    return out;
  }
  if (&member == own.self) return out;
  const Reach& theirs = reach_of(member);
  // A node without UDP sends through its own relays, so that it needs no connection to each member.
  if (own.reach.lacks_udp) add_relays(own, member, own.reach.relays, /*needs_udp=*/true, out);
  if (out.empty()) add_relays(own, member, theirs.relays, /*needs_udp=*/false, out);
  if (has_detour(own, member) && has_relays(member)) add_detour(own, member, out);
  if (!own.reach.lacks_udp && !theirs.lacks_udp) return out;
  // If either lacks UDP, a relay and its client keep a connection open.
  const bool share_a_stream =
      std::ranges::count(own.reach.relays, member.id()) != 0 || std::ranges::count(theirs.relays, own.id()) != 0;
  if (share_a_stream || (out.empty() && theirs.relays.empty())) out.insert(out.begin(), by_stream(member.id()));
  return out;
}

Paths paths_to(const PathNeeds& own, const Member& member) {
  Paths out = indirect_paths_to(own, member);
  // Without UDP, a stream is the only path that needs no relay. It costs a connection, so it is added only if there is
  // no second path, or the last probe got no answer.
  const bool lacks_udp = own.reach.lacks_udp || reach_of(member).lacks_udp;
  const bool lacks_relays = out.size() < 2 || own.contacts[member].answers == AnswerPath::none;
  if (lacks_udp && lacks_relays && !contains(out, by_stream(member.id()))) out.push_back(by_stream(member.id()));
  for (const Endpoint& claimed : endpoints_of(own, member)) {
    // Behind another router, a member may have this node's private address.
    if (out.empty() || std::ranges::count(own.advertise, claimed) == 0) out.push_back(claimed);
  }
  return out;
}

std::optional<Endpoint> path_to(const PathNeeds& own, const Member& member) {
  const auto& proven = own.contacts[member].proven;
  if (has_direct_path(own, member)) return proven;
  const Paths indirect = indirect_paths_to(own, member);
  // With the relay and the body both gone, the address of the former body is the only one left to probe.
  const Endpoint& former = own.contacts[member].former_address;
  if (indirect.empty()) return !member.body && proven && former.is_ip() ? former : endpoint_of(own, member);
  if (!proven || !contains(indirect, *proven)) return indirect.front();
  return own.table.find(member_of(*proven))->is_failed() ? indirect.front() : *proven;
}

bool is_validated(const PathNeeds& own, const Member& member, const Endpoint& path) {
  if (path.is_ip()) return own.contacts[member].proven == path;
  return path == by_stream(member.id()) || contains(indirect_paths_to(own, member), path);
}

PathKind kind_of_path(const PathNeeds& own, const Member& member) {
  const auto path = path_to(own, member);
  if (!path || !is_validated(own, member, *path)) return PathKind::none;
  if (path->is_ip()) return endpoint_of(own, member) == path ? PathKind::direct : PathKind::punched;
  return is_relayed(*path) ? PathKind::relayed : PathKind::stream;
}

std::optional<Endpoint> dial_address_of(const Needs<ReadsAddresses, ReadsContacts>& own,
                                        const Member& member) noexcept {
  if (has_relays(member) && reach_of(member).is_hidden) return by_stream(member.id());
  const auto address = endpoint_of(own, member);
  // A dial to an address that this node claims too would reach this node.
  const bool is_own = has_detour(own, member) && std::ranges::count(own.advertise, address) != 0;
  return is_own ? by_stream(member.id()) : address;
}

}  // namespace quorumor
