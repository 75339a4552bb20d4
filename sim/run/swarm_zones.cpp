// The swarm's signed zones.
#include "sim/run/draws.h"
#include "sim/run/swarm_draws.h"

#include <algorithm>
#include <string>

namespace quorumor::sim {
namespace {

constexpr std::size_t kZoneMembersLeast = 4;  // smaller zones count together (membership/spread/zones.h)

void draw_zone_links(Draws& draw, Scenario& s) {
  for (std::uint32_t from = 0; from < s.cluster.zones; ++from) {
    for (std::uint32_t to = from + 1; to < s.cluster.zones; ++to) {
      Latency latency = s.network.latency.value_or(Latency{});
      // Round trips stay well below the probe timeout, as an operator would choose the preset.
      const Duration room = std::max<Duration>(s.cluster.config.probe_timeout / 4 - latency.most, Duration{});
      const Duration distance = draw.between(Duration{}, std::min<Duration>(room, 60ms));
      latency.least += distance;
      latency.most += distance;
      ZoneLink link{from, to, {}};
      link.profile.latency = latency;
      s.zone_links.push_back(link);
    }
  }
}

Action draw_zone_loss(Draws& draw, const Scenario& s) {
  Action loss;
  loss.what = draw.chance(50) ? Action::What::cut : Action::What::crash;
  loss.who.kind = Picks::Kind::zone;
  loss.who.zone = static_cast<std::uint32_t>(draw.below(s.cluster.zones));
  loss.who.text = "zone " + std::to_string(loss.who.zone);
  loss.at = draw.between(Duration{}, s.duration / 2);
  loss.lasts = draw.between(1s, s.duration / 2);
  return loss;
}

}  // namespace

void draw_zones(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm zones");
  ClusterPart& c = s.cluster;
  if (c.zones == 1 || c.nodes <= kZoneMembersLeast || !draw.chance(50)) return;
  c.signed_zones = true;
  if (draw.chance(80)) c.zones = std::clamp<std::size_t>(c.nodes / kZoneMembersLeast, 2, c.zones);
  draw_zone_links(draw, s);
  if (draw.chance(30)) s.actions.push_back(draw_zone_loss(draw, s));
  // A member that lies already takes on another behaviour, so that liars stay within the quorum's bound.
  const auto is_insider = [](const AdversaryPart& part) { return part.who.kind == Picks::Kind::listed; };
  const auto liar = std::ranges::find_if(s.adversaries, is_insider);
  if (liar == s.adversaries.end() || !draw.chance(40)) return;
  AdversaryPart blocker;
  blocker.behaviour = "zone-blocker";
  blocker.who = liar->who;
  blocker.from = draw.between(Duration{}, s.duration / 2);
  s.adversaries.push_back(std::move(blocker));
}

}  // namespace quorumor::sim
