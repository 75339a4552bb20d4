// A cluster whose members send events.
#pragma once

#include "services/broadcast/tree.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

namespace quorumor::test {

struct TreeLab {
  using Index = sim::World::Index;
  sim::World world;
  std::size_t sent = 0;

  explicit TreeLab(std::size_t members, std::uint64_t seed = 1) : world(seed) {
    world.set_keep_snapshots(false);
    world.set_latency(1ms, 5ms);
    form_cluster(world, members);
    world.clear_events();
  }

  CoreAccess::Impl& impl(Index node) { return CoreAccess::impl(world.core(node)); }
  Tree& tree(Index node) { return static_cast<Tree&>(impl(node).state.services.get<Broadcast>()); }
  std::uint64_t counted(Index node, std::string_view name) {
    std::size_t index = 0;
    for (const Services::Entry& entry : impl(node).state.services.all()) {
      for (const ServiceCounter& counter : entry.declaration->counters) {
        if (counter.name == name) return impl(node).state.counters.of_services[index];
        ++index;
      }
    }
    FAIL("no such counter");
    return 0;
  }
  std::uint64_t counted(std::string_view name) {
    std::uint64_t sum = 0;
    for (Index node = 0; node < world.size(); ++node) sum += world.is_running(node) ? counted(node, name) : 0;
    return sum;
  }

  void send(Index from, Duration then = 300ms) {
    REQUIRE_FALSE(world.broadcast(from, "e", std::to_string(++sent)));
    world.run_for(then);
  }
  // After this the links form a tree.
  void shape() {
    for (Index from = 0; from < 4; ++from) send(from, 1100ms);
    world.clear_events();
  }
  std::size_t delivered() const { return world.count(Event::Kind::user_event); }
  std::size_t delivered(Index node) const {
    return static_cast<std::size_t>(std::ranges::count_if(world.events(), [node](const auto& r) {
      return r.node == node && r.event.kind == Event::Kind::user_event;
    }));
  }

  void say(Index from, Index to, const TreeMessage& message) {
    world.act(from, [&](NodeCore& core) {
      auto& i = CoreAccess::impl(core);
      i.begin(world.now());
      ByteArray<TreeMessage::kSizeMax> buffer;
      Message& frame = i.sender.blank(kTreeMessage);
      frame.payload = encode_tree_message(message, buffer);
      CHECK(i.sender.send(*i.state.table.find(world.id(to)), frame, Sender::bare()));
      return i.end();
    });
  }
};

}  // namespace quorumor::test
