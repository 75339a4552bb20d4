#include "sim/run/placement.h"

#include <algorithm>
#include <span>

namespace quorumor::sim {
namespace {

constexpr std::size_t kTranslatingKinds = 4;

ByteArray<32> placement_seed(std::uint64_t seed) {
  ByteArray<32> out{};
  store_le<std::uint64_t>(out.data(), seed);
  return out;
}

bool is_named(const Picks& who, World::Index member) {
  const auto holds = [member](const auto& range) { return range.first <= member && member <= range.second; };
  return who.kind == Picks::Kind::all || std::any_of(who.ranges.begin(), who.ranges.end(), holds);
}

}  // namespace

Ports combined(const Ports& a, const Ports& b) {
  return {a.is_udp_blocked || b.is_udp_blocked, a.is_tcp_closed || b.is_tcp_closed,
          std::min(a.datagram_max, b.datagram_max), std::min(a.segment_max, b.segment_max)};
}

Placement::Placement(const Scenario& scenario, std::uint64_t seed)
    : scenario_(scenario), rng_(placement_seed(seed), "placement"), routers_(scenario.nats.size()) {
  std::vector<bool> taken(scenario.cluster.nodes);
  for (const PortsPart& part : scenario.ports) restricted_.push_back(draw_first(part.who, taken));
  for (const NatPart& part : scenario.nats) {
    behind_.push_back(draw_first(part.who, taken));
    for (Index i = 0; i < taken.size(); ++i) taken[i] = taken[i] || behind_.back()[i];
  }
}

std::vector<bool> Placement::draw_first(const Picks& who, const std::vector<bool>& taken) {
  std::vector<bool> out(taken.size());
  std::vector<Index> eligible;
  for (Index i = 0; i < taken.size(); ++i) {
    out[i] = is_named(who, i);
    if (i >= scenario_.cluster.joins_by && !taken[i]) eligible.push_back(i);
  }
  std::size_t wanted = 0;
  if (who.kind == Picks::Kind::number) wanted = who.count;
  if (who.kind == Picks::Kind::share) wanted = taken.size() * who.ppm / kAllPpm;
  rng_.shuffle(std::span<Index>(eligible));
  eligible.resize(std::min(wanted, eligible.size()));
  for (const Index i : eligible) out[i] = true;
  return out;
}

bool Placement::takes(const Picks& who, std::vector<bool>& chosen, Index member) {
  while (chosen.size() <= member) {
    chosen.push_back(who.kind == Picks::Kind::share ? rng_.below(kAllPpm) < who.ppm : is_named(who, chosen.size()));
  }
  return chosen[member];
}

std::optional<World::RouterId> Placement::router_for(World& world, Index member) {
  for (std::size_t table = 0; table < scenario_.nats.size(); ++table) {
    const NatPart& part = scenario_.nats[table];
    if (!takes(part.who, behind_[table], member)) continue;
    Routers& routers = routers_[table];
    if (routers.members % part.members_per_router == 0) {
      const std::size_t turn = routers.members / part.members_per_router % kTranslatingKinds;
      const auto kind = part.kind == NatChoice::mixed ? static_cast<NatKind>(turn) : static_cast<NatKind>(part.kind);
      const auto zone = static_cast<std::uint32_t>(member % scenario_.cluster.zones);
      routers.last = world.add_router({kind, part.mapping_timeout, zone});
    }
    ++routers.members;
    return routers.last;
  }
  return std::nullopt;
}

Ports Placement::ports_of(Index member) {
  Ports out;
  for (std::size_t table = 0; table < scenario_.ports.size(); ++table) {
    const PortsPart& part = scenario_.ports[table];
    if (takes(part.who, restricted_[table], member)) out = combined(out, part.ports);
  }
  return out;
}

}  // namespace quorumor::sim
