// What a sync costs between two members of a cluster of 1,000, in bytes of both directions and in changes of turn.
#include "services/sync/sync_lab.h"
#include "wire/first_frame.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

using Index = sim::World::Index;
constexpr std::size_t kMembers = 1'000;

void print(const std::string& what, const SyncCost& cost) {
  MESSAGE(what << ": " << cost.bytes << " bytes, " << static_cast<double>(cost.legs) / 2 << " round trips");
}

}  // namespace

TEST_CASE("a sync costs what differs, not what there is") {
  SyncLab lab(kMembers);
  const std::size_t list = lab.list_bytes(0);
  MESSAGE("the whole list: " << list << " bytes");

  const SyncCost equal = lab.sync(0, 1);
  print("equal", equal);
  const Counters &client = lab.impl(0).state.counters, &server = lab.impl(1).state.counters;
  CHECK(client.sync_bytes_out + server.sync_bytes_out + kFirstFrameUnit + 4 == equal.bytes);  // without the first hello
  CHECK(client.sync_bytes_out == server.sync_bytes_in);
  CHECK(equal.bytes < 10'000);
  CHECK(equal.legs <= 4);

  for (Index i = 0; i < 10; ++i) lab.forget(i % 2 == 0 ? 2 : 3, 100 + i);
  const SyncCost ten = lab.sync(2, 3);
  print("ten missing, five at each side", ten);
  CHECK(ten.bytes < 20'000);
  CHECK(ten.legs <= 8);
  for (Index i = 0; i < 10; ++i) CHECK(lab.knows(i % 2 == 0 ? 2 : 3, 100 + i));

  for (Index i = 10; i < kMembers; ++i) lab.forget(i % 2 == 0 ? 4 : 5, i);
  const SyncCost halves = lab.sync(4, 5);
  print("halves that know nothing of each other", halves);
  CHECK(halves.bytes < list + list / 10);
  CHECK(halves.legs <= 8);
  for (Index i = 10; i < kMembers; ++i) CHECK(lab.knows(i % 2 == 0 ? 4 : 5, i));

  for (Index i = 0; i < kMembers; ++i) {
    if (i != 6) lab.forget(6, i);
  }
  const SyncCost joiner = lab.sync(6, 7);
  print("one that knows nobody", joiner);
  CHECK(joiner.bytes < list + list / 10);
  CHECK(joiner.legs <= 3);
  for (Index i = 0; i < kMembers; ++i) CHECK(lab.knows(6, i));
}

TEST_CASE("live events that both sides hold are not told; one that a side lacks is") {
  SyncLab lab(20);
  const SyncCost none = lab.sync(0, 1);
  const auto broadcast = [&](Index from, int events) {
    lab.world.act(from, [&](NodeCore& core) {
      CoreAccess::Impl& i = CoreAccess::impl(core);
      i.begin(lab.world.now());
      for (int n = 0; n < events; ++n) i.events.broadcast("load", ByteVector(400), 10min);
      return i.end();
    });
  };
  for (Index from = 2; from < 5; ++from) broadcast(from, 20);
  const auto holds = [&](Index i) { return lab.impl(i).event_store.size(); };
  REQUIRE(lab.world.run_until([&] { return holds(0) == 60 && holds(1) == 60; }, 30s));
  lab.world.run_for(20s);  // nobody gossips any more
  const SyncCost same = lab.sync(0, 1);
  print("sixty live events at both sides", same);
  CHECK(same.bytes < none.bytes + 2 * 60 * 8 + 200);
  CHECK(same.legs == none.legs);

  lab.impl(0).event_store.trim(lab.world.id(2), 0);
  REQUIRE(holds(0) == 40);
  const SyncCost lacking = lab.sync(0, 1);
  CHECK(lacking.bytes > same.bytes + 20 * 400);
  CHECK(lacking.bytes < same.bytes + 20 * 800);
}
