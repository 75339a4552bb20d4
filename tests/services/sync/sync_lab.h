// Members of a formed cluster that forget some of the others and sync: what does that cost?
#pragma once

#include "sim/world/formed.h"
#include "support/labs/support.h"

namespace quorumor::test {

struct SyncCost {
  std::size_t bytes = 0;
  std::size_t legs = 0;  // one way each: two are a round trip
};

struct SyncLab {
  sim::World world{17};
  explicit SyncLab(std::size_t members) {
    world.set_keep_snapshots(false);
    sim::start_formed(world, members);
  }

  CoreAccess::Impl& impl(sim::World::Index node) { return CoreAccess::impl(world.core(node)); }
  // `reader` knows nothing of `subject` any more.
  void forget(sim::World::Index reader, sim::World::Index subject) {
    CoreAccess::Impl& i = impl(reader);
    if (Member* const member = i.state.table.find(world.id(subject)); member != nullptr) i.erase(*member);
  }
  bool knows(sim::World::Index reader, sim::World::Index subject) {
    return world.state_of(subject, reader) == MemberState::alive;
  }

  // One sync over TLS, which `client` begins. Bytes are those inside TLS.
  SyncCost sync(sim::World::Index client, sim::World::Index server) {
    SyncCost cost;
    std::optional<sim::World::Index> last;
    const auto count = [&](sim::World::Index node) {
      return world.add_meddler(node, [&cost, &last, node](NodeCore&, std::span<const Output> outputs) {
        for (const Output& output : outputs) {
          const auto* const request = std::get_if<StreamRequest>(&output);
          if (request == nullptr || request->action != StreamRequest::Action::send) continue;
          cost.bytes += request->bytes.size();
          cost.legs += last != node ? 1 : 0;
          last = node;
        }
        return outputs;
      });
    };
    const std::uint64_t meddlers[] = {count(client), count(server)};
    const auto syncs = [&] { return impl(client).state.counters.syncs + impl(server).state.counters.syncs; };
    const auto before = syncs();
    world.act(client, [&](NodeCore& core) {
      CoreAccess::Impl& i = CoreAccess::impl(core);
      i.begin(world.now());
      REQUIRE(i.sessions.dial(world.endpoint(server), Sessions::Purpose::sync));
      return i.end();
    });
    CHECK(world.run_until([&] { return syncs() == before + 2; }, 2s));
    world.remove_meddler(client, meddlers[0]);
    world.remove_meddler(server, meddlers[1]);
    return cost;
  }

  // Of all records that `teller` holds: what a sync without a digest tree would send each way.
  std::size_t list_bytes(sim::World::Index teller) {
    std::size_t size = 0;
    for (const Member* const m : impl(teller).state.table.all()) {
      size += rumor_size({RumorKind::credential, m->credential->record, {}});
      size += rumor_size({RumorKind::core, m->core->record, {}}) + rumor_size({RumorKind::body, m->body->record, {}});
    }
    return size;
  }
};

}  // namespace quorumor::test
