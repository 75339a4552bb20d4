// The swarm's outages after an operator's plan: repeated blips, a voter that forgets the quarantine that they cause,
// and then a crash of the first leader. Or a frozen host, whose invited member returns beside its successor.
// Last, a stolen machine may be replaced under its name.
#include "services/views/view_limits.h"
#include "sim/run/swarm_draws.h"

#include <string>

namespace quorumor::sim {
namespace {

Action& add_outage(Scenario& s, Action::What what, std::size_t member, Duration at, Duration lasts) {
  Action& action = s.actions.emplace_back();
  action.what = what;
  action.who.kind = Picks::Kind::listed;
  action.who.ranges = {{member, member}};
  action.who.text = "n" + std::to_string(member);
  action.at = at;
  action.lasts = lasts;
  return action;
}

void draw_blips(Draws& draw, Scenario& s) {
  const Duration period = s.cluster.config.probe_interval, begin = s.duration;
  kViewSettings[0].write(s.cluster.config, (150 * period).count());
  const std::size_t member = draw.chance(30) ? 0 : s.cluster.nodes - 1;
  for (int blip = 0; blip < 3; ++blip) {
    const auto what = draw.chance(70) ? Action::What::cut : Action::What::pause;
    const Duration lasts = blip == 1 ? 14 * period : draw.between(period, 3 * period);
    const bool rejects = draw.chance(60) && what == Action::What::cut;
    add_outage(s, what, member, begin + (blip == 2 ? 30 : 8 * blip) * period, lasts).rejects = rejects;
  }
  add_outage(s, Action::What::crash, 1, begin + 36 * period, period / 10);
  add_outage(s, Action::What::crash, 0, begin + 140 * period, 15 * period);
  s.duration += 156 * period;
}

void draw_frozen_host(Scenario& s) {
  const Duration period = s.cluster.config.probe_interval;
  Action& invite = s.actions.emplace_back();
  invite.what = Action::What::invite;
  invite.at = s.duration;
  invite.count = 1;
  add_outage(s, Action::What::reinstall, 0, s.duration + 20 * period, 30 * period).returns = true;
  s.duration += 21 * period;
}

// A small cluster first grows, so that it can lose both machines of the name.
void draw_namesake(std::uint64_t seed, Scenario& s) {
  constexpr std::size_t kNodesLeast = 5, kNodesMax = 12;
  Draws draw(seed, "swarm lost nodes");
  const ClusterPart& c = s.cluster;
  if (c.nodes > kNodesMax || !draw.chance(25)) return;
  const Duration period = c.config.probe_interval;
  if (const std::size_t needed = c.voters > 0 ? c.voters + 1 : kNodesLeast; c.nodes < needed) {
    Action& grow = s.actions.emplace_back();
    grow.what = Action::What::grow;
    grow.at = s.duration - 1ms;
    grow.count = needed - c.nodes;
  }
  Action& theft = s.actions.emplace_back();
  theft.what = Action::What::replace;
  theft.who.kind = Picks::Kind::all;
  theft.who.text = "all";
  theft.at = s.duration - 1ms;
  theft.lasts = draw.between(period, 12 * period);
  theft.returns = true;
}

}  // namespace

void draw_outages(std::uint64_t seed, Scenario& s) {
  constexpr std::size_t kNodesMax = 8;
  Draws draw(seed, "swarm outages");
  if (s.cluster.nodes >= 3 && s.cluster.nodes <= kNodesMax && s.cluster.views && draw.chance(35)) {
    draw.chance(70) ? draw_blips(draw, s) : draw_frozen_host(s);
  }
  draw_namesake(seed, s);
}

}  // namespace quorumor::sim
