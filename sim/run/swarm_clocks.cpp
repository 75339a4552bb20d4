// The swarm's monotonic clocks, and processes that stall again and again.
#include "sim/run/swarm_draws.h"
#include "sim/world/process_clock.h"

namespace quorumor::sim {

void draw_clock_drift(std::uint64_t seed, Scenario& s) {
  constexpr std::uint32_t kNtpSlewPpm = 500;
  s.cluster.clock_drift_ppm = Draws(seed, "swarm clock drift").chance(50) ? kDriftPpmMax : kNtpSlewPpm;
}

bool draw_short_stalls(std::uint64_t seed, Scenario& s) {
  constexpr std::size_t kNodesMax = 10;
  Draws draw(seed, "swarm short stalls");
  if (s.cluster.nodes > kNodesMax || !draw.chance(6)) return false;
  const Duration period = s.cluster.config.probe_interval;
  s.duration = 210 * period;            // beyond the latest deadline of `crash-is-failed`, also on a slow clock
  s.cluster.endings = Ending::machine;  // no closed port tells of the crash

  Action& stall = s.actions.emplace_back();
  stall.what = Action::What::pause;
  stall.who.kind = Picks::Kind::listed;
  stall.who.ranges = {{1, 1}};
  stall.who.text = "n1";
  stall.lasts = draw.between(period / 2, draw.chance(50) ? 3 * period : 10 * period);
  stall.every = *stall.lasts + draw.between(period, 10 * period);

  Action& crash = s.actions.emplace_back();
  crash.what = Action::What::crash;
  crash.who = random_members(1);
  crash.at = draw.between(period, 15 * period);
  return true;
}

}  // namespace quorumor::sim
