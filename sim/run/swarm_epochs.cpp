#include "sim/run/swarm_draws.h"

#include "sim/adversary/adversary.h"
#include "sim/run/draws.h"

#include <algorithm>
#include <array>

namespace quorumor::sim {
namespace {

using What = Action::What;

Picks member(std::size_t i) {
  Picks out;
  out.kind = Picks::Kind::listed;
  out.ranges = {{i, i}};
  out.text = "n" + std::to_string(i);
  return out;
}

bool has_insiders(const Scenario& s) {
  return std::any_of(s.adversaries.begin(), s.adversaries.end(),
                     [](const AdversaryPart& part) { return part.who.kind != Picks::Kind::none; });
}

bool has(const Scenario& s, What what) {
  return std::any_of(s.actions.begin(), s.actions.end(), [&](const Action& a) { return a.what == what; });
}

Action rotation(Duration at) {
  Action a;
  a.what = What::rotate;
  a.at = at;
  return a;
}

}  // namespace

void draw_keymasters(std::uint64_t seed, Scenario& s) {
  constexpr std::array kLies = {"keymaster-phantom", "keymaster-extremist", "keymaster-forker", "keymaster-withholder",
                                "keymaster-equivocator"};
  Draws draw(seed, "swarm keymasters");
  if (!draw.chance(25)) return;
  const std::size_t n = s.cluster.nodes;
  s.cluster.keymasters = draw.between(2, std::min<std::size_t>(n, 4));
  s.cluster.parameters.min_interval_s = static_cast<std::uint32_t>(draw.between(1, 5));
  if (!has(s, What::rotate)) {
    Action rotate = rotation(draw.between(Duration{}, s.duration / 3));
    rotate.every = draw.between(std::chrono::seconds(3), std::chrono::seconds(20));
    s.actions.push_back(rotate);
  }
  if (has_insiders(s) || draw.chance(20)) return;
  const std::size_t tolerated = std::min(std::max<std::size_t>(n / 10, 1), (n - 1) / 3);
  const std::size_t liars = std::min<std::size_t>(draw.between(1, tolerated), s.cluster.keymasters - 1);
  for (std::size_t i = 1; i <= liars; ++i) {
    AdversaryPart part;
    part.behaviour = kLies[draw.below(kLies.size())];
    part.who = member(i);
    part.from = draw.between(Duration{}, s.duration / 3);
    part.rate = static_cast<std::uint32_t>(draw.between(1, 4));
    s.adversaries.push_back(std::move(part));
  }
  if (!draw.chance(40)) return;
  Action evict;  // one of them, while it is at it or afterwards
  evict.what = What::revoke;
  evict.at = draw.between(s.duration / 3, s.duration * 3 / 4);
  evict.who = member(1);
  s.actions.push_back(evict);
  s.cluster.joins_by = 3;
}

void draw_chooser(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm chooser");
  if (!draw.chance(10)) return;
  s.cluster.keymasters = std::max<std::size_t>(s.cluster.keymasters, 2);
  s.cluster.parameters.min_interval_s = static_cast<std::uint32_t>(draw.between(1, 5));
  std::erase_if(s.adversaries, [](const AdversaryPart& part) { return part.who.kind != Picks::Kind::none; });
  AdversaryPart part;
  part.behaviour = "keymaster-chooser";
  part.who = member(1);
  part.from = draw.between(Duration{}, s.duration / 2);
  part.rate = static_cast<std::uint32_t>(draw.between(1, 4));
  s.adversaries.push_back(std::move(part));
}

void draw_stolen_keymaster(std::uint64_t seed, Scenario& s) {
  constexpr std::array<std::uint32_t, 4> kMinimumShares{kAllPpm, 0, kAllPpm / 2, kAllPpm};
  constexpr std::size_t kThief = 1;
  Draws draw(seed, "swarm stolen keymaster");
  ClusterPart& cluster = s.cluster;
  if (protection_of(cluster.parameters) != Protection{}) return;
  cluster.minimum_ppm = kMinimumShares[draw.below(kMinimumShares.size())];
  // A revoked voter would need a successor, and a new term replaces the keymasters' choices anyway.
  if (!draw.chance(10) || cluster.nodes < 5 || cluster.voters > kThief || s.has_successions()) return;

  cluster.keymasters = std::max<std::size_t>(cluster.keymasters, 2);
  cluster.joins_by = 3;
  cluster.parameters.min_interval_s = static_cast<std::uint32_t>(draw.between(1, 3));
  if (draw.chance(30)) cluster.parameters.epsilon_exponent = 6;
  cluster.parameters.path_attacker = draw.chance(30);
  std::erase_if(s.adversaries, [](const AdversaryPart& part) { return part.who.kind != Picks::Kind::none; });
  AdversaryPart& thief = s.adversaries.emplace_back();
  thief.behaviour = "keymaster-weakener";
  thief.who = member(kThief);
  thief.from = draw.between(Duration{}, s.duration / 4);
  thief.rate = 1;
  const Duration revoked_at = draw.between(s.duration / 2, s.duration * 3 / 4);
  const auto add = [&](What what, Duration at) -> Action& {
    Action& action = s.actions.emplace_back();
    action.what = what;
    action.at = at;
    return action;
  };
  add(What::revoke, revoked_at).who = member(kThief);
  add(What::rotate, draw.between(thief.from, revoked_at)).every = draw.between(2s, 6s);
  if (s.has_operations()) return;  // these restart and add machines
  Action& crash = add(What::crash, draw.between(thief.from, revoked_at));
  crash.who = draw.chance(50) ? member(0) : random_members(1);
  crash.lasts = draw.between(100ms, 5s);
  add(What::join, draw.between(thief.from, revoked_at)).count = 1;
}

void draw_missed_rotations(std::uint64_t seed, Scenario& s) {
  constexpr std::size_t kNodesLeast = 8, kNodesMax = 24;
  constexpr Duration kOffline = 40s;
  Draws draw(seed, "swarm missed rotations");
  const std::size_t n = s.cluster.nodes;
  if (s.nats.empty() || n < kNodesLeast || n > kNodesMax || has_insiders(s) || !draw.chance(25)) return;
  s.cluster.parameters.min_interval_s = 1;
  Action& cut = s.actions.emplace_back();
  cut.what = What::cut;
  cut.who = member(n - 1);
  cut.at = s.duration;
  cut.lasts = kOffline;
  s.actions.emplace_back(rotation(s.duration)).every = 1500ms;
  s.duration += kOffline;
}

void draw_clock_jumps(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm clock jumps");
  if (!draw.chance(12) || has(s, What::skew)) return;
  Action jump;
  jump.what = What::skew;
  jump.at = draw.between(Duration{}, s.duration / 4);
  jump.lasts = draw.between(std::chrono::seconds(1), s.duration / 4);
  jump.offset = draw.chance(50) ? draw.between(std::chrono::minutes(1), std::chrono::hours(2))
                                : draw.between(std::chrono::hours(24), std::chrono::hours(24 * 200));
  if (draw.chance(60)) {
    jump.who.kind = Picks::Kind::all;
    jump.who.text = "all";
  } else {
    jump.who.kind = Picks::Kind::number;
    jump.who.count = draw.between(1, std::max<std::size_t>(1, s.cluster.nodes / 2));
    jump.who.text = std::to_string(jump.who.count) + " random";
  }
  s.cluster.parameters.min_interval_s = static_cast<std::uint32_t>(draw.between(1, 5));
  s.actions.push_back(rotation(jump.at + *jump.lasts / 2));
  s.actions.push_back(rotation(jump.at + *jump.lasts + draw.between(std::chrono::seconds(1), s.duration / 4)));
  s.actions.push_back(std::move(jump));
}

}  // namespace quorumor::sim
