// The swarm's networks. The seeds start with public addresses; faults may take them away like any other member.
#include "sim/run/draws.h"
#include "sim/run/swarm_draws.h"

#include <algorithm>
#include <array>
#include <string>

namespace quorumor::sim {
namespace {

using What = Action::What;

Picks share_of_members(std::uint64_t percent) {
  Picks out;
  out.kind = Picks::Kind::share;
  out.ppm = static_cast<std::uint32_t>(percent * 10'000);
  out.text = std::to_string(percent) + "%";
  return out;
}

Picks few_members(Draws& draw, const Scenario& s) {
  Picks out;
  out.kind = Picks::Kind::number;
  out.count = draw.between(1, std::max<std::size_t>(1, s.cluster.nodes / 4));
  out.text = std::to_string(out.count) + " random";
  return out;
}

// Mappings outlast the interval at which a hidden member refreshes them.
NatPart draw_nat(Draws& draw) {
  NatPart nat;
  nat.who = share_of_members(draw.between(25, 80));
  nat.kind = draw.chance(40) ? NatChoice::mixed : static_cast<NatChoice>(draw.below(5));
  nat.members_per_router = draw.between(1, 3);
  if (draw.chance(50)) nat.mapping_timeout = draw.between(25s, 120s);
  return nat;
}

PortsPart draw_ports(Draws& draw, const Scenario& s) {
  PortsPart part;
  const bool is_everywhere = draw.chance(30);
  part.who = is_everywhere ? share_of_members(100) : few_members(draw, s);
  switch (draw.below(3)) {
    case 0: part.ports.is_udp_blocked = true; break;
    case 1: part.ports.is_tcp_closed = true; break;
    default: part.ports.datagram_max = draw.between(548, 1'199);
  }
  if (is_everywhere && !part.ports.is_tcp_closed) {
    part.who.kind = Picks::Kind::all;
    part.who.text = "all";
  }
  return part;
}

Action draw_change(Draws& draw, const Scenario& s) {
  constexpr std::array kChanges{What::roam, What::roam, What::renumber, What::renumber, What::close};
  Action a;
  a.what = kChanges[draw.below(kChanges.size())];
  a.at = draw.between(Duration{}, s.duration * 3 / 4);
  a.who = few_members(draw, s);
  if (a.what == What::roam && draw.chance(50)) {
    a.nat = draw.chance(30) ? NatChoice::none : static_cast<NatChoice>(draw.below(5));
  }
  if (a.what == What::close) {
    (draw.chance(60) ? a.ports.is_udp_blocked : a.ports.is_tcp_closed) = true;
    a.lasts = draw.between(1s, 40s);
  }
  return a;
}

}  // namespace

void draw_advertise(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm advertise");
  if (!s.nats.empty() && draw.chance(50)) s.advertise = draw.chance(50) ? Advertise::router : Advertise::wrong;
}

void draw_relays(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm relays");
  if (s.nats.empty() || s.cluster.shared_secret) return;
  if (draw.chance(40)) s.cluster.relays = draw.between(1, std::min<std::size_t>(4, s.cluster.nodes));
  const auto liar = std::ranges::find(s.adversaries, Picks::Kind::listed, [](const auto& a) { return a.who.kind; });
  if (liar == s.adversaries.end() || s.cluster.joins_by < 3) return;
  AdversaryPart part;
  part.behaviour = draw.chance(70) ? "relay-cheater" : "relay-dropper";
  part.who = liar->who;
  part.from = liar->from;
  part.until = liar->until;
  s.adversaries.push_back(std::move(part));
}

void draw_links(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm links");
  if (!s.has_calls || !draw.chance(50)) return;
  if (!s.uplink_kbit) s.uplink_kbit = std::uint64_t{1'000} << draw.below(6);
  s.uplink_queue = draw.between(100ms, 2s);
  if ((s.nats.empty() && s.ports.empty()) || !draw.chance(60)) return;
  PortsPart& part = s.ports.emplace_back();
  part.who = few_members(draw, s);
  // The handshake stalls. With a larger limit an open connection would, and the product then loses its calls.
  part.ports.segment_max = draw.between(536, 699);
}

void draw_networks(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm networks");
  if (!draw.chance(48)) return;
  if (draw.chance(75)) s.nats.push_back(draw_nat(draw));
  if (s.nats.empty() || draw.chance(25)) s.ports.push_back(draw_ports(draw, s));
  for (std::uint64_t changes = draw.below(4); changes > 0; --changes) s.actions.push_back(draw_change(draw, s));
}

}  // namespace quorumor::sim
