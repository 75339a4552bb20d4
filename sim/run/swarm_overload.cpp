// The swarm's hosts that are short of CPU.
#include "sim/run/swarm_draws.h"
#include "sim/world/world.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

Action& add_at(Scenario& s, Action::What what, Picks who, Duration at) {
  Action& action = s.actions.emplace_back();
  action.what = what;
  action.who = std::move(who);
  action.at = at;
  return action;
}

// `members` get this share of their idle cost. All of them, if that is the cluster's size or more.
void add_starvation(Scenario& s, std::size_t members, std::uint64_t percent, Duration at, Duration lasts) {
  Action& action = add_at(s, Action::What::starve, random_members(members), at);
  if (members >= s.cluster.nodes) {
    action.who.kind = Picks::Kind::all;
    action.who.text = "all";
  }
  action.lasts = lasts;
  action.cpu =
      static_cast<std::int64_t>(members * percent) * World::kIdleCost * 10 / (s.cluster.config.probe_interval / 1ms);
}

void draw_starved_growth(Draws& draw, Scenario& s) {
  const Duration period = s.cluster.config.probe_interval;
  const std::size_t newcomers = draw.between(1, s.cluster.nodes), members = s.cluster.nodes + newcomers;
  const Duration starved = draw.between(30 * period, 250 * period);
  s.duration = starved + 100 * period;
  add_starvation(s, members, draw.between(300, 500), Duration{}, s.duration);
  add_starvation(s, s.cluster.nodes, draw.between(30, 150), period, starved);
  add_at(s, Action::What::crash, random_members(1), draw.between(period, starved / 4));
  add_at(s, Action::What::event, random_members(1), draw.between(period, starved));
  add_at(s, Action::What::join, {}, starved + 2 * period).count = newcomers;
}

// The host has a few times the idle cost of the survivors, so the work that the loss causes overloads it.
void draw_starved_mass_loss(Draws& draw, Scenario& s) {
  const Duration period = s.cluster.config.probe_interval;
  const std::size_t nodes = s.cluster.nodes, lost = draw.between(nodes * 2 / 3, nodes * 4 / 5);
  const Duration at = draw.between(period, 15 * period);
  s.cluster.start = Start::formed;
  s.duration = at + (100 + 8 * static_cast<std::int64_t>(lost)) * period;
  add_starvation(s, nodes, draw.between(300, 600) * (nodes - lost) / nodes, Duration{}, s.duration);
  add_at(s, Action::What::crash, random_members(lost), at);
}

// These cause further pings at any load: packet loss, a round trip above the probe timeout, and a datagram that is held
// back for longer than the first timeout, which follows the usual round trip.
void remove_faults(LinkProfile& network, Duration one_way_max) {
  network.loss_ppm.reset();
  network.reorder_ppm.reset();
  network.reorder_delay.reset();
  if (network.latency) network.latency->most = std::min<Duration>(network.latency->most, one_way_max - 1ms);
}

}  // namespace

void draw_starvation(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm starvation");
  if (!draw.chance(12)) return;
  const Duration period = s.cluster.config.probe_interval;
  const std::size_t members = draw.chance(50) ? s.cluster.nodes : draw.between(1, s.cluster.nodes);
  const std::uint64_t percent = draw.between(30, 400);
  const Duration at = draw.between(Duration{}, s.duration * 3 / 4);
  add_starvation(s, members, percent, at, draw.between(5 * period, 60 * period));
}

bool has_small_host(std::uint64_t seed) { return Draws(seed, "swarm has small host").chance(6); }

void draw_small_host(std::uint64_t seed, std::size_t nodes_most, Scenario& s) {
  Draws draw(seed, "swarm small host");
  remove_faults(s.network, s.cluster.config.probe_timeout / 2);
  s.cluster.links_active = 0;
  s.cluster.joins_by = 3;
  if (draw.chance(50)) return draw_starved_growth(draw, s);
  s.cluster.nodes = nodes_most;
  draw_starved_mass_loss(draw, s);
}

}  // namespace quorumor::sim
