// A simulated cluster whose credentials carry zones. Zones are one `round_trip` apart.
#pragma once

#include "membership/paths/site.h"
#include "membership/spread/zones.h"
#include "support/counter.h"

namespace quorumor::test {

struct ZoneLab : Site {
  // Members are numbered zone by zone.
  explicit ZoneLab(const std::vector<std::size_t>& sizes, Duration round_trip = 80ms, std::uint64_t seed = 1)
      : Site(0, seed) {
    world.set_keep_snapshots(false);
    world.set_signed_zones(true);
    world.set_latency(500us, 1ms);
    for (std::uint32_t from = 0; from < sizes.size(); ++from) {
      for (std::uint32_t to = 0; to < sizes.size(); ++to) {
        sim::LinkProfile link;
        link.latency = sim::Latency{sim::Latency::Shape::uniform, round_trip / 2, round_trip / 2};
        if (from != to) world.network().set_between(from, to, link);
      }
      for (std::size_t i = 0; i < sizes[from]; ++i) add_to(from);
    }
    settle(20s);
  }

  void add_to(std::uint32_t zone) {
    const Index index = world.size();
    sim::NodeSpec node = spec("n" + std::to_string(index), index == 0 ? std::vector<Index>{} : std::vector<Index>{0});
    node.zone = zone;
    world.add(node);
    world.start(index, index == 0);
    world.run_for(100ms);
  }

  Zones& zones(Index node) { return state(node).services.get<Zones>(); }
  bool crosses(Index from, Index to) const { return world.network().zone(from) != world.network().zone(to); }
  std::uint64_t sum(const char* counter) {
    std::uint64_t all = 0;
    for (Index i = 0; i < world.size(); ++i) all += world.is_running(i) ? counter_named(state(i).counters, counter) : 0;
    return all;
  }
  void switch_off(bool Ablation::*part) {
    for (Index i = 0; i < world.size(); ++i) state(i).without.*part = true;
  }
  std::size_t delivered() const { return world.count(Event::Kind::user_event); }
};

}  // namespace quorumor::test
