#include "services/failures/failure_digest.h"

#include "services/joining/commands.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace quorumor {
namespace {

using Index = sim::World::Index;

std::size_t failed_at(const sim::World& world, Index reader) { return world.peek(reader).stats().failed; }
std::uint64_t streams_out(const sim::World& world, Index node) { return world.peek(node).stats().counters.streams_out; }

bool has_note(sim::World& world, Index node) {
  NodeParts& parts = CoreAccess::impl(world.core(node)).state;
  Notes notes;
  parts.services.get<FailureDigest>().fill_notes(*parts.self, MessageKind::ack, notes);
  return !notes.find(kFailuresNote).empty();
}

// Node 0 gets this many answers to its probes with the digest of `sum`.
void show(sim::World& world, std::uint64_t sum, unsigned times) {
  world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(world.now());
    Message ack;
    ack.kind = MessageKind::ack;
    ack.notes.add(kFailuresNote, FailureDigest::note_of(sum));
    for (unsigned i = 0; i < times; ++i) {
      impl.state.services.get<FailureDigest>().on_awaited_frame(*impl.state.table.find(world.id(1)), ack);
    }
    return impl.end();
  });
}

TEST_CASE("failure digest: a node that misses all gossip finds each crash among 300 within 120 periods") {
  constexpr Index kMembers = 300, kCrashes = 5, kDeaf = 7;
  constexpr std::size_t kBareMax = 160;  // bytes of a ping or an ack without rumors
  sim::World world(1);
  sim::start_formed(world, kMembers);
  world.run_for(3s);
  const auto filter = world.set_path([](Index, Index to, Bytes datagram) {
    return sim::PathEffect{.drop = to == kDeaf && datagram.size() > kBareMax};
  });
  for (Index i = 0; i < kCrashes; ++i) world.crash(kMembers - 1 - i);
  world.run_for(15s);
  world.remove_path(filter);
  REQUIRE(world.state_of(kMembers - 1, kDeaf) == MemberState::alive);
  int periods = 15;
  for (; periods < 120 && failed_at(world, kDeaf) < kCrashes; ++periods) world.run_for(1s);
  CHECK(failed_at(world, kDeaf) == kCrashes);
  MESSAGE("found after ", periods, " periods");
}

TEST_CASE("failure digest: acks carry it only from a failure until the member is omitted, and it causes no sync") {
  sim::World world(2);
  sim::start_formed(world, 8);
  world.run_for(3s);
  CHECK_FALSE(has_note(world, 0));
  world.crash(7);
  world.run_for(1min);
  CHECK(has_note(world, 0));
  world.run_for(Config{}.rank_after + 2min);
  CHECK_FALSE(has_note(world, 0));
  for (Index i = 0; i < 7; ++i) {
    CHECK(std::ranges::count(world.peek(i).read(ReadSyncs{}), SyncCause::records, &SyncReport::cause) == 0);
  }
}

TEST_CASE("failure digest: false digests fail nobody, and cause one sync in kPausePeriods") {
  sim::World world(3);
  sim::start_formed(world, 8);
  world.run_for(3s);
  const std::uint64_t before = streams_out(world, 0);
  show(world, id_prefix(world.id(2)), FailureDigest::kMismatchesForSync - 1);
  CHECK(streams_out(world, 0) == before);
  for (int period = 0; period < 2 * FailureDigest::kSyncPausePeriods; ++period) {
    show(world, id_prefix(world.id(2)), FailureDigest::kMismatchesForSync);
    world.run_for(1s);
  }
  CHECK(streams_out(world, 0) == before + 2);
  CHECK(world.all_alive());
  CHECK(world.count(Event::Kind::member_failed) == 0);
}

TEST_CASE("failure digest: a third of the answers can neither cause a sync nor prevent one") {
  sim::World world(4);
  sim::start_formed(world, 8);
  world.crash(7);
  world.run_for(1min);
  const std::uint64_t agreeing = id_prefix(world.id(7)), differing = agreeing + 1, before = streams_out(world, 0);
  for (unsigned i = 0; i < FailureDigest::kMismatchesForSync; ++i) {
    show(world, differing, 1);
    show(world, agreeing, 2);
  }
  CHECK(streams_out(world, 0) == before);
  for (unsigned i = 0; i < FailureDigest::kMismatchesForSync; ++i) {
    show(world, differing, 2);
    show(world, agreeing, 1);
  }
  CHECK(streams_out(world, 0) == before + 1);
}

}  // namespace
}  // namespace quorumor
