// Read-only access to a core for watchers, which compare its view with the truth.
#pragma once

#include "node/core/impl.h"
#include "sim/world/world.h"

namespace quorumor::sim {

// Requires: the machine runs. Valid until time advances.
inline const NodeParts& look_into(const World& world, World::Index node) {
  return CoreAccess::impl(world.peek(node)).state;
}

// A reader's entry for a subject; nullptr if it has none. Requires: the reader runs.
inline const Member* held_by(const World& world, World::Index reader, const NodeId& subject) {
  return look_into(world, reader).table.find(subject);
}

// The machine that a datagram is addressed to, as seen from its sender's network.
inline std::optional<World::Index> receiver_of(const World& world, World::Index from, const Transmit& t) {
  const World::Index to = world.destination(from, t.to);
  return to == World::kNobody ? std::nullopt : std::optional{to};
}

// Whether any machine can dial this one at the address that it claims.
inline bool is_public(const World& world, World::Index node) {
  return !world.router_of(node) && !world.ports(node).is_tcp_closed;
}

// Adversaries forge and name addresses of third parties in 203.0.113.0/24, where no machine is.
inline bool is_third_party(const Endpoint& e) {
  Endpoint network = e;
  network.address[3] = std::byte{0};
  return network == Endpoint::v4(203, 0, 113, 0, e.port);
}

// Messages that a core has accepted so far: opened, decoded, fresh.
inline std::uint64_t accepted_messages(const NodeParts& state) {
  std::uint64_t sum = 0;
  for (const std::uint64_t n : state.counters.messages_in) sum += n;
  return sum;
}

// The short frame of a datagram, after its introduction if it has one, and the epoch that seals it; nothing if this
// core's ring cannot tell. `bytes` points into the datagram.
struct ShortFrame {
  Bytes bytes;
  const Keyring::Entry* under = nullptr;
};
std::optional<ShortFrame> short_frame_of(const NodeParts& state, Bytes datagram);

// The state that an event reports for its member; unknown if it reports none.
inline MemberState state_told_by(Event::Kind kind) noexcept {
  switch (kind) {
    case Event::Kind::member_alive: return MemberState::alive;
    case Event::Kind::member_suspect: return MemberState::suspect;
    case Event::Kind::member_unreachable: return MemberState::unreachable;
    case Event::Kind::member_dead: return MemberState::dead;
    case Event::Kind::member_left: return MemberState::left;
    case Event::Kind::member_evicted: return MemberState::evicted;
    default: return MemberState::unknown;
  }
}

// An ordered pair of machines as one number.
inline std::uint64_t pair_key(World::Index reader, World::Index subject) noexcept {
  return std::uint64_t{reader} << 32 | subject;
}

}  // namespace quorumor::sim
