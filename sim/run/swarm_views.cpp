// The swarm's agreed views. The other draws rarely keep voters busy, so each seed also gets members that come and go,
// and one theme that aims at a part of the agreement.
#include "sim/run/draws.h"
#include "sim/run/swarm_draws.h"

#include <algorithm>
#include <array>
#include <string>

namespace quorumor::sim {
namespace {

using What = Action::What;

constexpr std::array kLyingVoters{"silent-proposer", "equivocating-proposer", "join-censor",
                                  "removal-forger",  "removal-forger",        "vote-withholder"};

Picks some_members(std::size_t count) {
  Picks out;
  out.kind = Picks::Kind::number;
  out.count = count;
  out.text = std::to_string(count) + " random";
  return out;
}

// The members that lie already, so that liars stay within the quorum's bound; or one member, if nobody lies.
Picks draw_lying_voters(Draws& draw, const Scenario& s) {
  Picks out;
  out.kind = Picks::Kind::listed;
  for (const AdversaryPart& part : s.adversaries) {
    for (const auto& range : part.who.ranges) {
      if (std::ranges::count(out.ranges, range) == 0) out.ranges.push_back(range);
    }
  }
  if (out.ranges.empty()) {
    const std::size_t liar = 1 + draw.below(s.cluster.nodes - 1);
    out.ranges = {{liar, liar}};
  }
  for (const auto& [first, last] : out.ranges) out.text += (out.text.empty() ? "n" : ", n") + std::to_string(first);
  return out;
}

AdversaryPart& add_adversary(Draws& draw, Scenario& s, const char* behaviour, Picks who) {
  AdversaryPart& part = s.adversaries.emplace_back();
  part.behaviour = behaviour;
  part.who = std::move(who);
  part.from = draw.between(Duration{}, s.duration / 4);
  part.share_ppm = static_cast<std::uint32_t>(draw.between(400'000, 1'000'000));
  return part;
}

// Joins, and fewer leaves, so that the cluster keeps tolerating its liars.
void draw_turnover(Draws& draw, Scenario& s) {
  Action join;
  join.what = What::join;
  join.count = draw.between(1, 2);
  join.at = draw.between(1s, 5s);
  join.every = draw.between(s.duration / 10, s.duration / 5);
  s.actions.push_back(join);
  s.cluster.joins_by = 3;
  if (draw.chance(40)) return;
  Action leave;
  leave.what = What::leave;
  leave.who = some_members(1);
  leave.at = join.at + draw.between(1s, *join.every);
  leave.every = join.every;
  s.actions.push_back(leave);
}

void draw_voter_faults(Draws& draw, Scenario& s) {
  Action fall;
  fall.what = What::fall;
  fall.who = some_members(draw.between(1, 2));
  fall.at = draw.between(Duration{}, s.duration / 4);
  fall.every = draw.between(3s, 15s);
  fall.fall.during = Fall::During::vote;
  fall.fall.where = static_cast<Fall::Where>(draw.below(3));
  fall.lasts = draw.between(10ms, 2s);
  s.actions.push_back(fall);
  Action disk;
  disk.what = What::disk;
  disk.who = some_members(1);
  disk.disk = draw.chance(70) ? Disk::Fault::fail : Disk::Fault::lose;
  disk.at = draw.between(Duration{}, s.duration / 2);
  disk.lasts = draw.between(10s, 30s);
  s.actions.push_back(disk);
}

}  // namespace

void draw_views(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm views");
  s.cluster.views = true;
  const std::uint64_t theme = draw.below(5);
  if (theme == 0) {
    add_adversary(draw, s, "twins", draw_lying_voters(draw, s)).delay = draw.between(15s, 40s);
  } else if (theme == 1) {
    add_adversary(draw, s, "vote-splitter", {});
  } else if (theme == 2) {
    draw_voter_faults(draw, s);
  }
  if (theme != 0 || draw.chance(50)) draw_turnover(draw, s);
  if (theme == 3 || (theme != 0 && draw.chance(40))) {
    add_adversary(draw, s, kLyingVoters[draw.below(kLyingVoters.size())], draw_lying_voters(draw, s));
  }
  if (draw.chance(10)) {
    Action order;
    order.what = What::order_views;
    order.who = some_members(2);
    order.at = draw.between(Duration{}, s.duration * 3 / 4);
    s.actions.push_back(order);
  }
}

}  // namespace quorumor::sim
