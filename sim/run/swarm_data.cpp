// The swarm's application data. Payloads have a few chunks, so that seeds stay cheap.
#include "sim/run/draws.h"
#include "sim/run/swarm_draws.h"

#include <algorithm>
#include <array>
#include <string>

namespace quorumor::sim {
namespace {

constexpr std::array kDataLiars{"silent-parent", "slow-parent",  "id-flooder",       "graft-flooder",
                                "chunk-staller", "chunk-forger", "chunk-withholder", "state-equivocator"};

Picks one_sender(Draws& draw, const Scenario& s) {
  Picks out;
  if (draw.chance(50)) {
    out.kind = Picks::Kind::number;
    out.count = 1;
    out.text = "1 random";
  } else {
    const std::size_t i = draw.below(s.cluster.nodes);
    out.kind = Picks::Kind::listed;
    out.ranges = {{i, i}};
    out.text = "n" + std::to_string(i);
  }
  return out;
}

Action draw_repeated(Draws& draw, const Scenario& s, Action::What what, Duration pause_least) {
  Action a;
  a.what = what;
  a.who = one_sender(draw, s);
  a.at = draw.between(Duration{}, s.duration / 2);
  a.every = draw.between(pause_least, 20s);
  return a;
}

std::size_t draw_large_size(Draws& draw) {
  if (draw.chance(70)) return draw.between(limits::kEventPayload + 1, 4 * limits::kChunk);
  return draw.between(1, 3) * limits::kChunk + draw.below(3) - 1;  // around the end of a chunk
}

void draw_state_changes(Draws& draw, Scenario& s) {
  Action set = draw_repeated(draw, s, Action::What::state, 200ms);
  set.count = draw.between(1, 6);
  set.size = draw.chance(70) ? draw.below(200) : draw.between(200, 8'000);
  s.actions.push_back(set);
  if (draw.chance(50)) return;
  set.deletes = true;
  set.every = draw.between(2s, 20s);
  s.actions.push_back(set);
}

// A member that lies already takes on another behaviour, so that liars stay within the quorum's bound.
void draw_data_liar(Draws& draw, Scenario& s) {
  const auto is_insider = [](const AdversaryPart& part) { return part.who.kind == Picks::Kind::listed; };
  const auto liar = std::ranges::find_if(s.adversaries, is_insider);
  if (liar == s.adversaries.end()) return;
  AdversaryPart part;
  part.who = liar->who;
  part.behaviour = kDataLiars[draw.below(kDataLiars.size())];
  part.from = draw.between(Duration{}, s.duration / 2);
  part.rate = static_cast<std::uint32_t>(draw.between(1, 40));
  part.delay = draw.between(1s, 5s);
  s.adversaries.push_back(std::move(part));
}

// It outlasts the time for which the protocol treats a leave or a change as recent.
void draw_long_cut(Draws& draw, Scenario& s) {
  Action& cut = s.actions.emplace_back();
  cut.what = Action::What::cut;
  cut.who = random_members(1);
  cut.at = draw.between(Duration{}, s.duration / 2);
  s.duration += 6min;
  cut.lasts = s.duration;
}

}  // namespace

void draw_workload(std::uint64_t seed, Scenario& s) {
  using Kind = Workload::Kind;
  constexpr std::size_t kSmallFleetMax = 12, kTinyFleetMax = 5;
  Draws draw(seed, "swarm workload");
  Workload& workload = s.workload.emplace();
  for (const Kind kind : {Kind::event, Kind::event, Kind::state, Kind::message, Kind::query, Kind::tags}) {
    workload.kinds.insert(workload.kinds.end(), draw.below(3), kind);
  }
  if (workload.kinds.empty()) workload.kinds = {Kind::event};
  const auto adds_many = [](const Action& a) { return is_operation(a.what) && a.count > kSmallFleetMax; };
  const bool is_small = s.cluster.nodes <= kSmallFleetMax && std::ranges::none_of(s.actions, adds_many);
  const Duration period = s.cluster.config.probe_interval;
  workload.pause = is_small ? draw.between(period / 2, 3 * period) : 5 * period;
  workload.has_bursts = is_small && draw.chance(25);
  workload.has_far_pool =
      draw.chance(25) && is_small && !workload.has_bursts && s.adversaries.empty() && s.cluster.nodes <= kTinyFleetMax;
  workload.has_far_pool = workload.has_far_pool && !s.has_thief();
  if (workload.has_far_pool) workload.kinds.push_back(Kind::event);
  // Two keymasters that a long cut separates would each begin a first epoch.
  if (s.has_successions() && s.cluster.keymasters > 1) return;
  if (is_small && s.cluster.nodes <= kTinyFleetMax && period >= 1s && draw.chance(4)) draw_long_cut(draw, s);
}

void draw_application_data(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm application data");
  if (draw.chance(50)) return;
  if (draw.chance(70)) {
    Action event = draw_repeated(draw, s, Action::What::event, 4s);
    event.size = draw_large_size(draw);
    if (draw.chance(60)) event.lasts = draw.between(5min, 1h);
    s.actions.push_back(event);
  }
  for (std::uint64_t senders = draw.below(3); senders > 0; --senders) {
    Action message = draw_repeated(draw, s, Action::What::message, 500ms);
    message.size = draw.chance(60) ? draw.below(limits::kEventPayload + 1) : draw_large_size(draw);
    message.lasts = draw.between(500ms, 30s);
    s.actions.push_back(message);
  }
  for (std::uint64_t owners = draw.below(4); owners > 0; --owners) draw_state_changes(draw, s);
  if (draw.chance(30)) s.uplink_kbit = draw.between(1'000, 100'000);
  for (std::uint64_t behaviours = draw.below(3); behaviours > 0; --behaviours) draw_data_liar(draw, s);
}

}  // namespace quorumor::sim
