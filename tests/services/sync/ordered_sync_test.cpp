// What an operator sees of syncs, and a sync by an operator's command.
#include "services/joining/commands.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct SyncOrderLab {
  sim::World world{11};
  SyncOrderLab() {
    sim::start_formed(world, 5);
    world.run_for(2s);
  }
  std::optional<NoSync> sync(std::size_t client, const NodeId& member, StreamId& stream) {
    std::optional<NoSync> refused;
    world.act(client, [&](NodeCore& core) -> std::span<const Output> {
      const auto begun = core.call(world.now(), BeginSync{member, stream});
      if (begun) return begun.value();
      refused = begun.error();
      return {};
    });
    return refused;
  }
  const SyncReport* report(std::size_t node, StreamId stream) {
    for (const SyncReport& r : world.peek(node).read(ReadSyncs{})) {
      if (r.stream == stream) return &r;
    }
    return nullptr;
  }
};

}  // namespace

TEST_CASE("a sync by command is reported at both ends, with what differed") {
  SyncOrderLab lab;
  CoreAccess::Impl& client = CoreAccess::impl(lab.world.core(0));
  client.erase(*client.state.table.find(lab.world.id(3)));
  StreamId stream = 0;
  REQUIRE_FALSE(lab.sync(0, lab.world.id(1), stream).has_value());
  CHECK(lab.report(0, stream) == nullptr);  // it is not over
  REQUIRE(lab.world.run_until([&] { return lab.report(0, stream) != nullptr; }, 2s));
  const SyncReport& r = *lab.report(0, stream);
  CHECK(r.succeeded);
  CHECK(r.cause == SyncCause::command);
  CHECK(r.name == "n1");
  CHECK(r.peer == lab.world.id(1));
  CHECK(r.endpoint == lab.world.endpoint(1));
  CHECK(r.learned == 1);
  CHECK(r.told == 0);
  CHECK(r.rounds >= 1);
  CHECK(r.ended > r.began);
  CHECK(r.bytes_in > 0);
  CHECK(r.bytes_out > 0);

  REQUIRE(lab.world.run_until([&] { return !lab.world.peek(1).read(ReadSyncs{}).empty(); }, 2s));
  const SyncReport& other = lab.world.peek(1).read(ReadSyncs{}).back();
  CHECK(other.cause == SyncCause::peer);
  CHECK(other.name == "n0");
  CHECK(other.told == 1);
  CHECK(other.learned == 0);
}

TEST_CASE("a sync that cannot begin says why; one without an answer is reported") {
  SyncOrderLab lab;
  StreamId stream = 0, second = 0;
  CHECK(lab.sync(0, lab.world.id(0), stream) == NoSync::itself);
  CHECK(lab.sync(0, NodeId{}, stream) == NoSync::unknown);
  lab.world.crash(2);
  REQUIRE_FALSE(lab.sync(0, lab.world.id(2), stream).has_value());
  CHECK(lab.sync(0, lab.world.id(2), second) == NoSync::busy);
  REQUIRE(lab.world.run_until([&] { return lab.report(0, stream) != nullptr; }, 10s));
  CHECK_FALSE(lab.report(0, stream)->succeeded);
  CHECK(lab.report(0, stream)->peer == NodeId{});
}
