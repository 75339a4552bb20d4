// What happens to a cluster over years: restored backups, stepped clocks, a full member table.
#include "membership/state/forget_member.h"
#include "membership/streams/handshake.h"
#include "membership/table/floor_record.h"
#include "sim/world/authority.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;
using quorumor::sim::World;

namespace {

const NodeParts& parts(const World& world, World::Index node) { return CoreAccess::impl(world.peek(node)).state; }

// n3 is backed up, renewed to serial 2, and then crashes. The backup is a machine that has not started yet.
struct Restore {
  static constexpr World::Index kOwner = 3;
  World world;
  World::Index backup = 0;

  explicit Restore(std::uint64_t seed) : world(seed) {
    form_cluster(world, kOwner + 1);
    world.run_for(12s);
    backup = world.add_clone_of(kOwner);
    REQUIRE(!sim::renew(world, kOwner));
    world.run_for(5s);
    world.crash(kOwner);
    REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, kOwner); }, 60s));
  }
  void forget() {
    for (World::Index i = 0; i < kOwner; ++i) {
      REQUIRE(!sim::bring(world, i, [&](NodeCore& core) { return core.call(world.now(), ForgetMember{"n3"}); }));
    }
  }
  // After each node has written its member list.
  void restart_others() {
    for (World::Index i = 0; i < kOwner; ++i) {
      world.run_for(12s);
      world.restart(i);
    }
    world.run_for(12s);
  }
  const Member* held(World::Index reader) const { return parts(world, reader).table.find(world.id(kOwner)); }
  bool is_back() const {
    bool out = world.peek(backup).stats().serial == Serial{2};
    for (World::Index i = 0; i < kOwner; ++i) {
      const Member* const member = held(i);
      if (member != nullptr) REQUIRE(member->credential->credential.serial == Serial{2});
      if (member != nullptr && member->core) REQUIRE(member->core->core.at.serial == Serial{2});
      out = out && member != nullptr && member->state == MemberState::alive;
    }
    return out;
  }
  void check_return() {
    world.start(backup);
    CHECK(world.run_until([&] { return is_back(); }, 60s));
    CHECK(world.credential(backup).credential.serial == Serial{2});  // on its disk
  }
  // What n0 answers to a hello under the backup's credential.
  std::optional<Refusal> hello() {
    const ByteArray<32> exporter{};
    const auto result =
        check_hello(CoreAccess::impl(world.core(0)).state,
                    make_hello(CoreAccess::impl(world.core(backup)).state, false, exporter).hello, false, exporter);
    return result ? std::nullopt : std::optional(result.error());
  }
};

}  // namespace

TEST_CASE("restored backup: the node gets its newest credential back, also after it was forgotten") {
  Restore r(1);
  SUBCASE("still listed") {}
  SUBCASE("forgotten") { r.forget(); }
  SUBCASE("forgotten, and the others have restarted twice") {
    r.forget();
    r.restart_others();  // they read a change of the member list
    r.restart_others();  // they read a whole list
  }
  r.check_return();
}

TEST_CASE("restored backup: the node moves past a generation that is ahead of its clock, also after it was forgotten") {
  Restore r(5);
  r.world.start(Restore::kOwner);
  r.world.run_for(5s);
  r.world.act(Restore::kOwner, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(r.world.now());
    impl.self.outlive(Generation{impl.state.generation.value + (std::uint64_t{24h / 1ms} << kGenerationRandomBits)});
    return impl.end();
  });
  r.world.run_for(5s);
  r.world.crash(Restore::kOwner);
  REQUIRE(r.world.run_until([&] { return r.world.all_see(MemberState::dead, Restore::kOwner); }, 60s));
  REQUIRE(began_at(r.held(0)->core->core.at.generation) > r.world.wall_of(0) + 23h);
  SUBCASE("still listed") {}
  SUBCASE("forgotten") { r.forget(); }
  SUBCASE("forgotten, and the others have restarted twice") {
    r.forget();
    r.restart_others();
    r.restart_others();
  }
  r.check_return();
}

TEST_CASE("restored backup: a node that cannot store its newest credential returns with it, and stores it later") {
  Restore r(2);
  r.forget();
  r.restart_others();
  r.restart_others();
  CHECK(parts(r.world, 0).floors.supersedes(r.world.id(r.backup), Serial{1}));
  r.world.start(r.backup);
  r.world.set_disk_fault(r.backup, sim::Disk::Fault::fail);
  CHECK(r.world.run_until([&] { return r.is_back(); }, 3min));
  CHECK(r.world.credential(r.backup).credential.serial == Serial{1});
  r.world.set_disk_fault(r.backup, sim::Disk::Fault::none);
  CHECK(r.world.run_until([&] { return r.world.credential(r.backup).credential.serial == Serial{2}; }, 30s));
}

TEST_CASE("restored backup: the node may join through a newcomer that has never known it") {
  Restore r(3);
  r.forget();
  const auto newcomer = r.world.add(spec("new", {0}));
  r.world.start(newcomer);
  r.world.run_for(10s);
  r.world.wipe_disk(r.backup);
  r.world.set_seeds(r.backup, {newcomer});
  r.check_return();
}

TEST_CASE("restored backup: it is refused unless the kept credential is for its key") {
  Restore r(4);
  r.forget();
  r.world.start(r.backup);
  CHECK(r.hello() == std::nullopt);

  Floors& floors = CoreAccess::impl(r.world.core(0)).state.floors;
  Credential other = r.world.credential(Restore::kOwner).credential;
  other.identity = r.world.credential(1).credential.identity;
  const SignedCredential issued = issue_credential(r.world.authority(), r.world.cluster(), other);
  floors.keep_credential(join_record(issued.content, issued.signature));
  CHECK(r.hello() == Refusal::revoked);

  const Floor floor = *floors.find(other.id);
  floors.erase(other.id);
  floors.add(floor);  // without a credential, as in the member list of an earlier version
  CHECK(r.hello() == Refusal::revoked);
}

TEST_CASE("clock steps: each starts a new generation, and none is taken for a clone") {
  World world(5);
  form_cluster(world, 4);
  Generation last = world.peek(2).stats().generation;
  for (const Duration offset : {3s, 0s, -3600s, 0s}) {
    world.set_wall_offset_now(2, offset);
    world.run_for(2s);
    CHECK(std::exchange(last, world.peek(2).stats().generation) < world.peek(2).stats().generation);
  }
  world.set_wall_offset_now(2, 1s);  // too small to be noticed
  world.set_pause(2, true);
  world.set_wall_offset_now(2, 1min);
  CHECK(world.peek(2).stats().generation == last);
  world.set_pause(2, false);
  CHECK(world.peek(2).stats().generation > last);
  world.run_for(30s);
  CHECK(world.all_alive());
  CHECK(world.peek(2).stats().clones_outbid == 0);
  CHECK(world.count(Event::Kind::member_cloned) + world.count(Event::Kind::clone_alarm) == 0);
}

TEST_CASE("clones: the process that continues counts the one that it has outbid") {
  World world(6);
  form_cluster(world, 4);
  const auto twin = world.add_clone_of(2);
  world.start(twin);
  REQUIRE(world.run_until([&] { return world.count(Event::Kind::clone_alarm) == 1; }, 300s));
  CHECK(parts(world, 2).silent);
  CHECK(world.peek(2).stats().clones_outbid == 0);
  CHECK(world.peek(twin).stats().clones_outbid == 1);
}

TEST_CASE("full table: with the greatest members_max, members and kept credentials fit the member list") {
  World world(7);
  sim::NodeSpec first = spec("n0");
  first.config.members_max = kSnapshotMembersMax;
  world.start(world.add(std::move(first)), true);
  auto& impl = CoreAccess::impl(world.core(0));
  SignedCredential made = world.credential(0);  // inserted unverified: signatures would take most of the time
  const auto insert = [&](std::uint32_t n) {
    store_le(made.credential.id.data(), n);
    store_le(made.content.data() + 1, n);
    return impl.state.table.insert(made, join_record(made.content, made.signature));
  };
  for (std::uint32_t n = 0; n < 3; ++n) {
    Member& gone = *insert(n);
    impl.state.floors.add({gone.id(), {}, wall_from_seconds(n)});
    impl.forget(gone);
  }
  const auto written = [&] {
    return decode_members(world.cluster(), encode_members(world.cluster(), impl.snapshot())).value().snapshot;
  };
  std::uint32_t next = 3;
  while (impl.state.table.size() < kSnapshotMembersMax - 1) REQUIRE(insert(next++) != nullptr);
  const Snapshot nearly = written();
  CHECK(std::count_if(nearly.members.begin(), nearly.members.end(), is_floor_record) == 1);
  CHECK(equal(nearly.members.front().body, impl.state.floors.credential_of(nearly.floors.at(2).id)));  // expires last

  while (insert(next++) != nullptr) {
  }
  const Snapshot full = written();
  CHECK(full.members.size() == impl.state.table.size());
  CHECK(full.floors.size() == 3);
}
