// The description of a machine in a world, and the records of its events.
#pragma once

#include "node/core/core.h"
#include "services/operations/notice.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor::sim {

// Of a keymaster's chain of draws: short, and so cheap, but long enough for clocks that are 200 days ahead.
inline constexpr std::uint32_t kChainLinks = 8'192;
// For worlds that are made hundreds of times a second: it covers the first 15 hours.
inline constexpr std::uint32_t kChainLinksShort = 64;

// A machine that a keymaster has admitted (invitations.h).
struct InvitedNode {
  ByteArray<32> identity_seed{};
  SignedCredential credential;
};

struct NodeSpec {
  std::string name;
  std::vector<std::string> roles;
  WallTime not_before = wall_from_seconds(1'700'000'000 - 86'400);
  WallTime not_after = wall_from_seconds(1'700'000'000 + 86'400 * 365);
  bool foreign_authority = false;  // a credential of another authority's cluster
  // The network zone; each has a /16 of its own. Not given: zone 0, but with addresses in 10.0/16, then 10.1/16 ...
  // (250 machines each).
  std::optional<std::uint32_t> zone;
  std::vector<std::size_t> seeds;       // the machines that it joins by
  std::uint32_t members_told = 0;       // by the authority, at not_before, in its bundle; 0: nothing
  std::vector<Endpoint> advertise;      // what it claims instead of its own address, by mistake or as a lie
  std::optional<std::size_t> replaces;  // a machine that is gone, whose address it takes
  std::optional<std::size_t> router;    // that it is behind (World::add_router); the zone is then the router's
  Config config;
  EventRules event_rules;
  std::string signed_zone{};             // in its credential; see also World::set_signed_zones
  std::optional<InvitedNode> invited{};  // instead of an identity that the authority admits
  bool has_hybrid_tls = false;           // a stream is hybrid if both ends have this; outsiders do
};

// What an attacker on the path does to one datagram.
struct PathEffect {
  bool drop = false;
  Duration delay{};  // added to the network's own
};

// A node's report. `event` has the header of a delivery too, so that one filter by kind serves both.
struct Recorded {
  Recorded() = default;
  Recorded(Instant when, std::size_t reader, const Report& report)
      : at(when),
        node(reader),
        event(report.is_delivery() ? Event{report.delivery(), reason_of(report)} : report.notice()),
        delivery(report.is_delivery() ? report.delivery() : Delivery{}) {}

  Instant at;
  std::size_t node = 0;
  Event event;
  Delivery delivery;  // empty for a notice
};

}  // namespace quorumor::sim
