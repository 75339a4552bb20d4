// Simulated pools that run in step, and gateways between them.
#pragma once

#include "services/federation/forwarder.h"
#include "services/federation/operations.h"
#include "services/payloads/payload_lab.h"

#include <array>
#include <list>

namespace quorumor::test {

struct LabPool : Site {
  LabPool(std::string its_name, std::size_t members, std::uint64_t seed)
      : Site(members, seed), name(std::move(its_name)) {
    world.run_for(3s - members * 100ms);  // all pools have the same time
    settle(2s);
  }

  ForeignPool as_foreign(std::size_t liars = 1, std::optional<Digest> root = std::nullopt) const {
    return {name, world.authority().public_key(), world.cluster(), liars, root};
  }
  template <class Act>
  void with(Index node, const Act& act) {
    world.act(node, [&](NodeCore& core) { return core.call(world.now(), GatewayStep{act}); });
  }
  void accept(std::vector<ForeignPool> pools) {
    accepted = std::move(pools);
    for (Index i = 0; i < world.size(); ++i) with(i, [&](Federation& federation) { federation.accept(accepted); });
  }
  void restart(Index node) {
    world.restart(node);
    with(node, [&](Federation& federation) { federation.accept(accepted); });
  }
  std::vector<Delivery> heard(Index node, Event::Kind kind = Event::Kind::user_event) const {
    std::vector<Delivery> out;
    for (const sim::Recorded& r : world.events()) {
      if (r.node == node && r.event.kind == kind) out.push_back(r.delivery);
    }
    return out;
  }
  bool all_heard(std::size_t events) const {
    for (Index i = 0; i < world.size(); ++i) {
      if (world.is_running(i) && heard(i).size() != events) return false;
    }
    return true;
  }
  std::uint64_t count(Index node, const char* counter) { return counter_named(state(node).counters, counter); }

  std::string name;
  std::vector<ForeignPool> accepted;
};

// The pools a and b have four members each, of which n0 and n1 are gateways. Those are also the four members of wan.
struct PoolLab {
  using Index = Site::Index;
  LabPool a{"a", 4, 1}, b{"b", 4, 2}, wan{"wan", 4, 3};
  std::list<Forwarder> gateways;
  std::vector<std::string> notes;

  explicit PoolLab(std::size_t liars = 1, std::optional<Digest> root_of_a = std::nullopt) {
    a.accept({b.as_foreign()});
    b.accept({a.as_foreign(liars, root_of_a)});
    for (Index i = 0; i < 4; ++i) connect_gateway(i);
    run(4s);
  }

  // Gateways have their numbers in wan.
  void connect_gateway(Index i) {
    const std::vector<std::string> events = {"deploy*"};
    LabPool& lan = i < 2 ? a : b;
    wan.with(i, [&](Federation& federation) { federation.accept(lan.accepted); });
    connect({side(lan, i % 2), side(wan, i)},
            {{lan.name, "wan", events, {"load"}}, {"wan", lan.name, events, {"load"}}});
    own_[i] = std::prev(gateways.end());
  }
  void stop_gateway(Index i) {
    gateways.erase(own_[i]);
    sim::World& lan = (i < 2 ? a : b).world;
    if (lan.is_running(i % 2)) lan.crash(i % 2);
    if (wan.world.is_running(i)) wan.world.crash(i);
  }
  void start_gateway(Index i) {
    LabPool& lan = i < 2 ? a : b;
    lan.world.start(i % 2);
    lan.with(i % 2, [&](Federation& federation) { federation.accept(lan.accepted); });
    wan.world.start(i);
    connect_gateway(i);
  }

  static Forwarder::Pool side(LabPool& pool, Index node) {
    return {pool.name, [&pool, node](FunctionRef<void(Federation&)> step) {
              if (pool.world.is_running(node)) pool.with(node, step);
            }};
  }
  void connect(std::vector<Forwarder::Pool> pools, const std::vector<ForwardRule>& rules) {
    gateways.emplace_back(
        std::move(pools), rules, [] {}, [this](const std::string& line) { notes.push_back(line); });
  }
  void run(Duration time) {
    for (; time > 0s; time -= 100ms) {
      for (LabPool* const pool : {&a, &b, &wan}) pool->world.run_for(100ms);
      for (Forwarder& gateway : gateways) {
        if (steps_ % 10 == 0) gateway.announce(a.world.wall_of(0));
        gateway.forward(a.world.wall_of(0));
      }
      ++steps_;
    }
  }
  // The first gateway of each site.
  void crash_gateways() {
    a.world.crash(0);
    b.world.crash(0);
    wan.world.crash(0);
    wan.world.crash(2);
  }

 private:
  std::array<std::list<Forwarder>::iterator, 4> own_{};
  unsigned steps_ = 0;
};

}  // namespace quorumor::test
