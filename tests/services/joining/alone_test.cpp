// A node that has nobody to tell keeps little, and the first that comes is told what holds now, not what once did.
#include "services/keys/keymaster/commands.h"
#include "sim/world/formed.h"
#include "support/counter.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

const NodeParts& parts_of(const sim::World& world, std::size_t node) {
  return CoreAccess::impl(world.peek(node)).state;
}
const EventStore& events_of(const sim::World& world, std::size_t node) {
  return CoreAccess::impl(world.peek(node)).event_store;
}

void broadcast_many(sim::World& world, std::size_t from, std::size_t events, std::chrono::milliseconds ttl) {
  const std::string payload(100, 'x');
  for (std::size_t i = 0; i < events; ++i) {
    world.run_for(130ms);
    REQUIRE(!world.broadcast(from, "e", payload, ttl));
  }
}

std::uint64_t bytes_out(const sim::World& world, std::size_t node) {
  return world.peek(node).stats().counters.bytes_out;
}

struct Joined {
  std::uint64_t bytes = 0;      // that node 0 sent in datagrams, in a minute with the newcomer
  std::uint64_t delivered = 0;  // events to the newcomer's application
  std::uint64_t out_of_time = 0;
};

Joined join_one(sim::World& world) {
  const std::uint64_t before = bytes_out(world, 0);
  const auto late = world.add(spec("late", {0}));
  world.start(late);
  world.run_for(60s);
  REQUIRE(world.state_of(late, 0) == MemberState::alive);
  const Counters& c = world.peek(late).stats().counters;
  return {bytes_out(world, 0) - before, counter_named(c, "events_delivered"), counter_named(c, "events_out_of_time")};
}

}  // namespace

TEST_CASE("alone: after 10,000 events that are over, the first that joins is sent none of them") {
  sim::World world(81);
  start_cluster(world, 1);
  broadcast_many(world, 0, 10'000, 10s);
  CHECK(parts_of(world, 0).queue.size() <= 1000);  // no more than a minute's
  world.run_for(20s);
  CHECK(events_of(world, 0).size() == 0);
  world.run_for(60s);
  CHECK(parts_of(world, 0).queue.size() <= Gossiper::kKeptAlone);
  const Joined joined = join_one(world);
  CHECK(joined.delivered == 0);
  CHECK(joined.out_of_time == 0);
  CHECK(joined.bytes < 60'000);  // a minute of probes; it was 2 MB
}

TEST_CASE("alone: the first that joins gets all live events by its sync, and few datagrams") {
  sim::World world(82);
  start_cluster(world, 1);
  broadcast_many(world, 0, EventStore::kShare, 3600s);
  CHECK(parts_of(world, 0).queue.size() <= Gossiper::kKeptAlone + 10);
  CHECK(events_of(world, 0).size() == EventStore::kShare);
  const Joined joined = join_one(world);
  CHECK(joined.delivered == EventStore::kShare);
  CHECK(joined.bytes < 200'000);
}

TEST_CASE("alone: two members do not keep one another's events, which they have nobody to tell") {
  sim::World world(83);
  form_cluster(world, 2);
  broadcast_many(world, 1, 2'000, 3600s);
  CHECK(parts_of(world, 0).queue.size() <= 700);  // a minute's
  world.run_for(70s);
  CHECK(parts_of(world, 0).queue.size() <= Gossiper::kKeptAlone);
  const Joined joined = join_one(world);
  CHECK(joined.bytes < 200'000);
}

TEST_CASE("alone: what a keymaster announces, and a node says of itself, does not pile up either") {
  sim::World world(84);
  ClusterParameters parameters;
  parameters.min_interval_s = 1;
  world.set_parameters(parameters);
  start_cluster(world, 1);
  for (std::uint64_t i = 0; i < 300; ++i) {
    world.run_for(2s);
    world.act(0, [&](NodeCore& core) { return core.call(world.now(), Rotate{}).value(); });
    ByteVector metadata(8);
    store_le(metadata.data(), i);
    REQUIRE(world.core(0).set_metadata(world.now(), metadata));
  }
  CHECK(parts_of(world, 0).queue.size() <= Gossiper::kKeptAlone + 10);
  CHECK(parts_of(world, 0).ring.newest_with_key()->epoch() == Epoch{301});
  const Joined joined = join_one(world);
  CHECK(joined.bytes < 100'000);
}

TEST_CASE("alone: whoever is cut off for minutes and comes back is told what was said meanwhile") {
  sim::World world(85);
  form_cluster(world, 4);
  world.set_reachable([](std::size_t a, std::size_t b) { return a == b || (a != 3 && b != 3); });
  world.run_for(60s);
  REQUIRE(world.peek(3).stats().by_state[static_cast<std::size_t>(MemberState::alive)] == 1);
  broadcast_many(world, 3, 1'000, 3600s);
  REQUIRE(parts_of(world, 3).queue.size() <= Gossiper::kKeptAlone + 10);
  world.set_reachable([](std::size_t, std::size_t) { return true; });
  CHECK(world.run_until([&] { return world.all_alive(); }, 120s));
  world.run_for(60s);
  CHECK(counter_named(world.peek(0).stats().counters, "events_delivered") == 1'000);
}

TEST_CASE("a node that is alone dials a dead member before it forgets it") {
  Config config = Config::local();
  config.rejoin_interval = 1h;
  config.rank_after = config.reap_after = 20s;
  sim::World world(9);
  sim::start_formed(world, 2, config);
  world.run_for(5s);
  world.crash(1);
  REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 1); }, 30s));
  world.wipe_disk(1);
  world.set_seeds(1, {});
  world.start(1);
  CHECK(world.run_until([&] { return world.all_alive(); }, 60s));
}

TEST_CASE("a node that is alone tries all of twelve lost members in four rounds") {
  Config config = Config::local();
  config.rejoin_interval = 30s;
  for (std::size_t returning = 1; returning <= 12; ++returning) {
    CAPTURE(returning);
    sim::World world(9);
    sim::start_formed(world, 13, config);
    world.run_for(5s);
    for (std::size_t i = 1; i <= 12; ++i) world.crash(i);
    world.run_for(20s);
    // Without a key and seeds, only a dial can bring this member back.
    world.wipe_disk(returning);
    world.set_seeds(returning, {});
    world.start(returning);
    CHECK(world.run_until([&] { return parts_of(world, returning).joined; }, 4 * config.rejoin_interval + 5s));
  }
}
