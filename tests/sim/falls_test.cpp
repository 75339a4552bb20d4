// Crashes in the middle of a call, and disks that fail, tear and lose.
#include "services/keys/keymaster/commands.h"
#include "sim/disk/disk.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;
using quorumor::sim::Disk;
using quorumor::sim::Fall;

namespace {

using What = Persist::What;
using During = Fall::During;
using Where = Fall::Where;

ByteVector bytes(std::string_view text) { return to_vector(as_bytes(text)); }

// Three members; n0 may rotate.
struct Falling {
  sim::World world;

  explicit Falling(std::uint64_t seed) : world(seed) {
    ClusterParameters parameters;
    parameters.min_interval_s = 1;
    world.set_parameters(parameters);
    form_cluster(world, 3);
    world.set_seeds(0, {1, 2});
  }
  void rotate() {
    world.act(0, [&](NodeCore& core) -> std::span<const Output> {
      const auto done = core.call(world.now(), Rotate{});
      return done ? done.value() : std::span<const Output>{};
    });
  }
  Epoch epoch(std::size_t i) { return world.peek(i).stats().epoch; }
  Epoch on_disk(std::size_t i) {
    const auto ring = Keyring::deserialize(world.cluster(), world.disk(i).file(What::ring));
    return ring.value().newest_with_key()->epoch();
  }
};

}  // namespace

TEST_CASE("a disk holds what was written last, unless it fails") {
  Disk disk;
  CHECK(disk.generation() == 0);
  CHECK(disk.write(What::ring, bytes("one"), false));
  disk.set_fault(Disk::Fault::fail);
  CHECK_FALSE(disk.write(What::ring, bytes("two"), false));
  CHECK_FALSE(disk.write(What::ring, bytes("two"), true));
  disk.crash();
  CHECK(disk.file(What::ring) == bytes("one"));
  disk.set_fault(Disk::Fault::none);
  CHECK(disk.write(What::ring, bytes("two"), true));
  CHECK(disk.file(What::ring) == bytes("two"));
  CHECK(disk.file(What::members).empty());
}

TEST_CASE("what a crash loses: all that nobody waited for since the fault began") {
  Disk disk;
  CHECK(disk.write(What::ring, bytes("old"), false));
  CHECK(disk.write(What::members, bytes("old"), false));
  disk.set_fault(Disk::Fault::lose);
  CHECK(disk.write(What::ring, bytes("waited for"), true));
  CHECK(disk.write(What::ring, bytes("not"), false));
  CHECK(disk.write(What::members, bytes("not"), false));
  CHECK(disk.file(What::ring) == bytes("not"));
  SUBCASE("a crash") {
    disk.crash();
    CHECK(disk.file(What::ring) == bytes("waited for"));
    CHECK(disk.file(What::members) == bytes("old"));
  }
  SUBCASE("none until the fault ends") {
    disk.set_fault(Disk::Fault::none);
    disk.crash();
    CHECK(disk.file(What::ring) == bytes("not"));
  }
}

TEST_CASE("torn temporaries are what a start removes; the file itself is the old one") {
  Disk disk;
  CHECK(disk.write(What::ring, bytes("old"), true));
  disk.tear(What::ring, bytes("torn"));
  CHECK(disk.file(What::ring) == bytes("old"));
  CHECK(disk.remove_leftovers() == 1);
  CHECK(disk.remove_leftovers() == 0);
}

TEST_CASE("a keymaster that ends around the write of its new ring has the old epoch or the new one; no key is lost") {
  for (const Where where : {Where::before, Where::torn, Where::after}) {
    CAPTURE(static_cast<int>(where));
    Falling f(20 + static_cast<std::uint64_t>(where));
    f.world.set_fall(0, Fall{During::urgent_write, where, 0});
    f.world.run_for(1s);
    CHECK(f.world.is_running(0));  // nothing urgent was written
    f.rotate();
    f.world.run_for(1ms);
    CHECK_FALSE(f.world.is_running(0));
    CHECK(f.on_disk(0) == Epoch{where == Where::after ? 2U : 1U});
    f.world.run_for(5s);
    CHECK(f.epoch(1) == Epoch{1});  // nobody has heard of it
    f.world.start(0);
    REQUIRE(f.world.run_until([&] { return f.world.all_alive() && f.world.peek(0).stats().joined; }, 20s));
    f.rotate();
    f.world.run_for(5s);
    CHECK(f.epoch(0) == f.on_disk(0));
    CHECK(f.epoch(1) == f.epoch(0));
    CHECK(f.epoch(2) == f.epoch(0));
    CHECK(Epoch{1} < f.epoch(0));
  }
}

TEST_CASE("after so many outputs of a call the rest do not happen") {
  Falling f(30);
  std::vector<std::size_t> sent;
  f.world.set_tap([&](std::size_t from, const Transmit&) { sent.push_back(from); });
  f.world.core(0).set_metadata(f.world.now(), bytes("news"));  // for both others, in one call
  f.world.set_fall(0, Fall{During::call, Where::before, 1});
  f.world.run_until([&] { return !f.world.is_running(0); }, 10s);
  REQUIRE_FALSE(f.world.is_running(0));
  CHECK(std::count(sent.begin(), sent.end(), std::size_t{0}) <= 1);
}

TEST_CASE("who is told of a fall crashes the process, before anything else happens") {
  Falling f(31);
  std::vector<std::size_t> told;
  f.world.set_on_fall([&](std::size_t i) {
    told.push_back(i);
    f.world.crash(i);
  });
  f.world.set_fall(1, Fall{During::call, Where::before, 0});
  f.world.run_for(2s);
  CHECK(told == std::vector<std::size_t>{1});
  CHECK_FALSE(f.world.is_running(1));
}

TEST_CASE("what a failing disk owes it takes once it works again") {
  Falling f(32);
  f.world.set_disk_fault(2, Disk::Fault::fail);
  f.rotate();
  f.world.run_for(8s);
  CHECK(f.epoch(2) == Epoch{2});
  CHECK(f.on_disk(2) == Epoch{1});
  f.world.set_disk_fault(2, Disk::Fault::none);
  f.world.run_for(10s);
  CHECK(f.on_disk(2) == Epoch{2});
}

TEST_CASE("a member whose disk lost the newest key is given it again") {
  Falling f(33);
  f.world.set_disk_fault(2, Disk::Fault::lose);
  f.rotate();
  f.world.run_for(5s);
  CHECK(f.on_disk(2) == Epoch{2});
  f.world.crash(2);
  CHECK(f.on_disk(2) == Epoch{1});
  f.world.start(2);
  CHECK(f.world.run_until([&] { return f.world.all_alive() && f.epoch(2) == Epoch{2}; }, 20s));
}

TEST_CASE("what a refused write keeps back: datagrams are lost, and streams close, so that nothing hangs") {
  Falling f(34);
  // A member that has been away syncs by a stream while its disk refuses every generation above its own.
  f.world.crash(2);
  f.world.wipe_disk(2);
  f.world.set_wall_offset(2, -std::chrono::hours{1});
  REQUIRE(f.world.run_until([&] { return f.world.all_see(MemberState::dead, 2); }, 30s));
  f.world.start(2);
  f.world.set_disk_fault(2, Disk::Fault::fail);
  f.world.run_for(10s);
  const Generation low = f.world.peek(2).stats().generation;
  CHECK_FALSE(f.world.all_alive());
  f.world.set_disk_fault(2, Disk::Fault::none);
  CHECK(f.world.run_until([&] { return f.world.all_alive(); }, 40s));
  CHECK(low < f.world.peek(2).stats().generation);
  CHECK(f.world.count(Event::Kind::clone_alarm) == 0);
}
