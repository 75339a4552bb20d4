// The swarm's absences that outlast events: a member is away while a sender's events live and end.
#include "sim/run/swarm_draws.h"

#include <algorithm>
#include <array>

namespace quorumor::sim {
namespace {

Action& add_for_member(Scenario& s, Action::What what, std::size_t member, Duration at, Duration lasts) {
  Action& action = s.actions.emplace_back();
  action.what = what;
  action.who = one_member(member);
  action.at = at;
  action.lasts = lasts;
  return action;
}

}  // namespace

void draw_absences(std::uint64_t seed, Scenario& s) {
  constexpr std::size_t kNodesMax = 12;
  constexpr std::array kAbsences{Action::What::crash, Action::What::crash, Action::What::pause, Action::What::cut};
  Draws draw(seed, "swarm absences");
  const std::size_t nodes = s.cluster.nodes;
  if (nodes > kNodesMax || !draw.chance(25)) return;
  const std::size_t reader = 1 + draw.below(nodes - 1);
  const std::size_t sender = (reader + 1 + draw.below(nodes - 1)) % nodes;
  const Duration leaves_at = draw.between(5s, 20s), absence = draw.between(15s, 90s);
  s.duration = std::max<Duration>(s.duration, leaves_at + absence + 10s);
  add_for_member(s, kAbsences[draw.below(kAbsences.size())], reader, leaves_at, absence);

  // In half of the scenarios, the sender's last event ends before the reader returns.
  const Duration ttl = draw.between(1s, absence / 2);
  Action& event = add_for_member(s, Action::What::event, sender, draw.between(0s, leaves_at + 2s), ttl);
  event.every = draw.between(1s, 5s);
  if (draw.chance(50)) event.until = leaves_at + absence / 3;
  if (draw.chance(25)) event.size = draw.between(limits::kEventPayload + 1, 2 * limits::kChunk);

  if (draw.chance(40) && !s.has_calls && !s.has_rules) s.slow_program = draw.between(200ms, 8s);

  const Duration meanwhile = leaves_at + draw.between(absence / 4, absence);
  if (draw.chance(35)) add_for_member(s, Action::What::crash, sender, meanwhile, draw.between(1s, absence));
  if (!draw.chance(25)) return;
  Action& skew = add_for_member(s, Action::What::skew, draw.chance(50) ? sender : reader, draw.between(0s, meanwhile),
                                draw.between(3s, 20s));
  skew.offset = draw.between(6s, 60s);
  skew.behind = draw.chance(50);
}

}  // namespace quorumor::sim
