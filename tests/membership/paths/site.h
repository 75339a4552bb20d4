// A simulated cluster, in which the first members are public and others may be behind routers.
#pragma once

#include "services/joining/commands.h"
#include "sim/world/process.h"
#include "support/labs/support.h"

namespace quorumor::test {

struct Site {
  using Index = sim::World::Index;
  sim::World world;
  Config config;

  explicit Site(std::size_t publics, std::uint64_t seed = 1, const sim::Ports& ports = {})
      : world(seed, sim::kChainLinksShort) {
    world.set_latency(5ms, 15ms);
    for (std::size_t i = 0; i < publics; ++i) add(std::nullopt, ports);
  }

  // Starts a member that joins by the first one.
  Index add(std::optional<sim::World::RouterId> router, const sim::Ports& ports = {}) {
    const Index index = world.size();
    sim::NodeSpec node = spec("n" + std::to_string(index), index == 0 ? std::vector<Index>{} : std::vector<Index>{0});
    node.router = router;
    node.zone = static_cast<std::uint32_t>(index);
    node.config = config;
    world.add(node);
    if (ports != sim::Ports{}) world.set_ports(index, ports);
    world.start(index, index == 0);
    world.run_for(100ms);
    return index;
  }
  sim::World::RouterId router(sim::NatKind kind = sim::NatKind::port_filtered) {
    return world.add_router({kind, 30s, static_cast<std::uint32_t>(1000 + world.size())});
  }
  Index hide(sim::NatKind kind = sim::NatKind::port_filtered) { return add(router(kind)); }
  void settle(Duration time = 10s) {
    world.run_for(time);
    REQUIRE(world.all_alive());
    world.clear_events();
  }

  NodeParts& state(Index node) { return CoreAccess::impl(world.core(node)).state; }
  Member& member(Index subject, Index reader) { return *state(reader).table.find(world.id(subject)); }
  PathKind path(Index from, Index to) { return kind_of_path(state(from), member(to, from)); }
  std::vector<Index> relays_of(Index node) {
    std::vector<Index> out;
    for (const NodeId& id : state(node).reach.relays) out.push_back(*world.find(id));
    return out;
  }
  std::uint64_t total(std::uint64_t Counters::*counter) {
    std::uint64_t sum = 0;
    for (Index i = 0; i < world.size(); ++i) sum += world.is_running(i) ? state(i).counters.*counter : 0;
    return sum;
  }
  void send(Index from, Index to, const path::Message& message, std::optional<Endpoint> path = std::nullopt) {
    sim::with_core(world, from, [&](auto& core) {
      const Member& peer = member(to, from);
      core.sender.send(peer, message, path.value_or(*path_to(core.state, peer)), limits::kDatagram);
    });
  }
  // Sends `count` empty messages, 50 ms apart, and returns how many arrived.
  std::uint64_t chat(Index from, Index to, std::size_t count) {
    const auto arrived = [&] { return state(to).counters.messages_in[static_cast<std::size_t>(MessageKind::nack)]; };
    const std::uint64_t before = arrived();
    for (std::size_t i = 0; i < count; ++i) {
      sim::with_core(world, from,
                     [&](auto& core) { core.sender.send(member(to, from), core.sender.blank(MessageKind::nack), {}); });
      world.run_for(50ms);
    }
    world.run_for(100ms);
    return arrived() - before;
  }
  bool syncs(Index from, Index to) {
    const std::uint64_t before = state(from).counters.syncs;
    world.act(from, [&](NodeCore& core) {
      StreamId stream = 0;
      const auto outputs = core.call(world.now(), BeginSync{world.id(to), stream});
      REQUIRE(outputs.has_value());
      return outputs.value();
    });
    return world.run_until([&] { return state(from).counters.syncs > before; }, 5s);
  }
  bool spreads_event(Index from, std::size_t size = 10) {
    const std::size_t before = world.count(Event::Kind::user_event);
    REQUIRE_FALSE(world.broadcast(from, "news", std::string(size, 'x')));
    return world.run_until([&] { return world.count(Event::Kind::user_event) == before + world.size(); }, 3s);
  }
  bool stays_calm(Duration time) {
    const std::uint64_t before = total(&Counters::accusations_signed);
    world.run_for(time);
    return total(&Counters::accusations_signed) == before && world.all_alive();
  }
};

}  // namespace quorumor::test
