// The swarm's simultaneous traffic, and the small events that keep `events-once` and `agreed-by-k` in force.
#include "services/calls/call_limits.h"
#include "sim/check/in_touch.h"
#include "sim/run/swarm_draws.h"

#include <algorithm>
#include <string>
#include <utility>

namespace quorumor::sim {
namespace {

constexpr std::size_t kBurstNodesMax = 24;
constexpr std::size_t kBurstDeliveriesMax = 4'000;  // senders, times events, times readers
constexpr std::size_t kBurstEventsMax = 50;         // as many as a node sends at once

Action& add_traffic(Scenario& s, Action::What what, Picks senders, Duration at) {
  Action& action = s.actions.emplace_back();
  action.what = what;
  action.who = std::move(senders);
  action.at = at;
  return action;
}

void repeat_action(Action& action, std::size_t times, Duration every) {
  action.every = every;
  action.until = action.at + static_cast<std::int64_t>(times) * every;
}

// An event's deadline is checked only if the run lasts that long, and its sender stays in touch with a reader.
void draw_brief_events(Draws& draw, Scenario& s) {
  Action& event = add_traffic(s, Action::What::event, random_members(1), Duration{});
  event.every = std::max<Duration>(s.duration / 12, 1s);
  event.lasts = kExchangeTime + draw.between(Duration{}, 1s);
}

void draw_quorum_event(Draws& draw, Scenario& s) {
  const Duration at = draw.between(Duration{}, s.duration / 2);
  add_traffic(s, Action::What::event, random_members(s.cluster.nodes), at).agrees = true;
}

void draw_event_burst(Draws& draw, Scenario& s) {
  const std::size_t nodes = s.cluster.nodes;
  Action& event = add_traffic(s, Action::What::event, random_members(nodes), draw.between(Duration{}, s.duration / 2));
  event.size = draw.below(limits::kEventPayload + 1);
  repeat_action(event, std::min(kBurstEventsMax, kBurstDeliveriesMax / (nodes * nodes)), draw.between(1ms, 10ms));
}

// One member exceeds its burst, so its later events leave in packs.
void draw_packs(Draws& draw, Scenario& s) {
  const Picks sender = one_member(draw.below(s.cluster.nodes));
  Action& event = add_traffic(s, Action::What::event, sender, draw.between(Duration{}, s.duration / 2));
  event.size = draw.below(limits::kEventPayload + 1);
  if (draw.chance(75)) event.lasts = draw.between(20min, 1h);
  const std::size_t events = kBurstEventsMax + draw.between(5, 100);
  repeat_action(event, events, draw.between(1ms, 10ms));
}

// Both members send until their pace holds them back, so each one's receipts share a budget with its messages.
void draw_message_bursts(Draws& draw, Scenario& s) {
  const std::size_t first = draw.below(s.cluster.nodes);
  const std::size_t second = (first + 1 + draw.below(s.cluster.nodes - 1)) % s.cluster.nodes;
  Action& forth = add_traffic(s, Action::What::message, one_member(first), draw.between(Duration{}, s.duration / 4));
  forth.peers = one_member(second);
  forth.size = draw.below(2 * limits::kEventPayload);
  const std::size_t messages = draw.between(100, 500);
  repeat_action(forth, messages, draw.between(1ms, 10ms));
  Action back = forth;
  std::swap(back.who, back.peers);
  s.actions.push_back(std::move(back));
}

}  // namespace

void draw_bursts(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm bursts");
  if (s.cluster.nodes < 2 || s.cluster.nodes > kBurstNodesMax) return;
  draw_brief_events(draw, s);
  if (draw.chance(70)) draw_quorum_event(draw, s);
  // A gateway forwards the events of all members at the rate of one, so `events-once` would have no deadline.
  if (draw.chance(15) && !(s.workload && s.workload->has_far_pool)) draw_event_burst(draw, s);
  if (draw.chance(15)) draw_message_bursts(draw, s);
  if (draw.chance(25)) draw_packs(draw, s);
}

void draw_calls(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm calls");
  s.has_calls = draw.chance(33);
  if (!s.has_calls) return;
  if (draw.chance(70)) kCallSlotsSetting.write(s.cluster.config, static_cast<std::int64_t>(draw.between(2, 16)));
  if (draw.chance(50)) kCallRateSetting.write(s.cluster.config, static_cast<std::int64_t>(draw.between(50, 200)));
}

}  // namespace quorumor::sim
