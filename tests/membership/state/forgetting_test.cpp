// Who is gone is omitted by all together, then forgotten; it returns when it speaks, and by nobody else's list.
#include "membership/state/forget_member.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// A cluster of formed members that forget after ten minutes.
struct Forgetful {
  sim::World world;
  std::size_t n;
  static Config config() {
    Config out = Config::local();
    out.reap_after = 10min;
    out.reap_left_after = 5min;
    return out;
  }
  Forgetful(std::uint64_t seed, std::size_t members) : world(seed), n(members) {
    sim::start_formed(world, members, config());
    world.run_for(5s);
  }
  const NodeParts& parts(std::size_t i) { return CoreAccess::impl(world.peek(i)).state; }
  const Member* held(std::size_t reader, std::size_t subject) { return parts(reader).table.find(world.id(subject)); }
  template <class Holds>
  bool all(Holds holds) {
    for (std::size_t i = 0; i < world.size(); ++i) {
      if (world.is_running(i) && !holds(i)) return false;
    }
    return true;
  }
  bool all_forgot(std::size_t subject) {
    return all([&](std::size_t i) { return i == subject || held(i, subject) == nullptr; });
  }
  bool all_omit(std::size_t subject) {
    return all([&](std::size_t i) { return i == subject || held(i, subject) == nullptr || held(i, subject)->omitted; });
  }
  bool agree() {
    return all([&](std::size_t i) { return parts(i).table.sum() == parts(0).table.sum(); });
  }
  std::uint64_t syncs() {
    std::uint64_t out = 0;
    for (std::size_t i = 0; i < world.size(); ++i) out += world.is_running(i) ? parts(i).counters.syncs : 0;
    return out;
  }
};

}  // namespace

TEST_CASE("forgetting: the dead are omitted without a sync, then forgotten, and leave a floor") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    Forgetful f(seed, 8);
    const std::uint64_t before = f.syncs();
    f.world.crash(7);
    REQUIRE(f.world.run_until([&] { return f.world.all_see(MemberState::dead, 7); }, 30s));
    REQUIRE(f.world.run_until([&] { return f.all_omit(7); }, 2min));
    f.world.run_for(1min);
    CHECK(f.agree());
    MESSAGE("syncs: " << f.syncs() - before);
    CHECK(f.syncs() - before <= 2);
    CHECK(f.all([&](std::size_t i) { return f.held(i, 7) != nullptr; }));
    f.world.run_for(10min);
    CHECK(f.all_forgot(7));
    CHECK(f.all(
        [&](std::size_t i) { return f.parts(i).floors.size() == 1 && f.parts(i).counters.members_forgotten == 1; }));
    CHECK(f.all([&](std::size_t i) { return f.world.peek(i).stats().lapsed == 0; }));
    CHECK(f.syncs() - before <= 2);
    f.world.start(7);  // a new process: a newer claim
    CHECK(f.world.run_until([&] { return f.world.all_alive(); }, 10s));
    CHECK(f.all([&](std::size_t i) { return f.parts(i).floors.size() == 0; }));
  }
}

TEST_CASE("forgetting: who has left is omitted at once, and forgotten sooner") {
  Forgetful f(4, 6);
  f.world.leave(5);
  f.world.run_for(10s);
  CHECK(f.world.all_see(MemberState::left, 5));
  CHECK(f.all_omit(5));
  CHECK(f.agree());
  f.world.crash(5);
  f.world.run_for(6min);
  CHECK(f.all_forgot(5));
}

TEST_CASE("forgetting: a newcomer omits the dead when the others do, without a sync") {
  Forgetful f(14, 8);
  f.world.crash(7);
  f.world.crash(6);
  f.world.run_for(40s);
  sim::NodeSpec late = spec("late", {0});
  late.config = Forgetful::config();
  f.world.start(f.world.add(late));
  f.world.run_for(10s);
  REQUIRE(f.held(8, 7) != nullptr);
  REQUIRE(f.agree());
  const std::uint64_t before = f.syncs();
  REQUIRE(f.world.run_until([&] { return f.all_omit(7) && f.all_omit(6); }, 40s));  // its own time would be later
  f.world.run_for(1min);
  CHECK(f.agree());
  CHECK(f.syncs() - before <= 2);
}

TEST_CASE("forgetting: a claim that is not newer than the floor is dropped unverified, and not passed on") {
  Forgetful f(5, 5);
  const Member& gone = *f.held(0, 4);
  const ByteVector credential = gone.credential->record, core = to_vector(gone.core->record), body = gone.body->record;
  f.world.crash(4);
  f.world.run_for(13min);
  REQUIRE(f.all_forgot(4));
  const std::uint64_t checks = f.parts(0).counters.signature_checks;
  CHECK(offer(f.world, 0, RumorKind::credential, credential) == IntakeResult::known);
  CHECK(offer(f.world, 0, RumorKind::core, core) == IntakeResult::known);
  CHECK(offer(f.world, 0, RumorKind::body, body) == IntakeResult::known);
  CHECK(f.parts(0).counters.signature_checks == checks);
  CHECK(f.held(0, 4) == nullptr);
  f.world.run_for(10s);
  CHECK(f.all_forgot(4));
}

TEST_CASE("forgetting: a member that was away with an old list brings nobody back, nor does its old snapshot") {
  Forgetful f(6, 7);
  f.world.run_for(15s);
  f.world.crash(5);  // with a list on its disk in which 6 lives
  f.world.set_pause(4, true);
  f.world.crash(6);
  f.world.run_for(13min);
  REQUIRE(f.held(0, 6) == nullptr);
  f.world.clear_events();
  f.world.start(5);
  f.world.set_pause(4, false);
  f.world.run_for(90s);
  for (const std::size_t i : {0U, 1U, 2U, 3U}) CHECK(f.held(i, 6) == nullptr);
  CHECK(f.world.state_of(6, 5) != MemberState::alive);
  CHECK(f.world.state_of(6, 4) != MemberState::alive);
  CHECK(f.agree());
  for (const sim::Recorded& r : f.world.events()) {
    // The two that were away may tell each other of it, and nobody else.
    const bool is_back = r.event.kind == Event::Kind::member_alive && r.event.id == f.world.id(6) && r.node < 4;
    CHECK_FALSE(is_back);
  }
  for (const std::size_t i : {0U, 1U, 2U, 3U}) CHECK(f.world.all_see(MemberState::alive, i));
}

TEST_CASE("forgetting: a node that was off learns of leaves, and does not take an omitted member for alive") {
  // Among 7, a sync lists the members at once. Among 110, it begins with branches, and the leaves fill several chunks.
  for (const std::size_t members : {7U, 110U}) {
    CAPTURE(members);
    Forgetful f(6, members);
    f.world.run_for(15s);
    f.world.crash(4);    // with a list on its disk in which all live
    f.world.restart(5);  // a claim that 4 lacks
    f.world.run_for(5s);
    f.world.crash(5);
    const std::size_t first_leaver = members == 7 ? 6 : 10;
    for (std::size_t i = first_leaver; i < members; ++i) f.world.leave(i);
    f.world.run_for(10s);
    for (std::size_t i = first_leaver; i < members; ++i) f.world.crash(i);
    REQUIRE(f.world.run_until([&] { return f.all_omit(5); }, 3min));
    f.world.clear_events();
    for (int start = 0; start < 2; ++start) {
      f.world.start(4);
      f.world.run_for(20s);
      CHECK(f.world.state_of(first_leaver, 4) == MemberState::left);
      CHECK(f.held(4, 5)->core->core.at == f.held(0, 5)->core->core.at);
      CHECK(f.agree());
      f.world.crash(4);
    }
    CHECK(std::ranges::none_of(f.world.events(), [&](const sim::Recorded& r) {
      return r.event.kind == Event::Kind::member_alive && r.event.id == f.world.id(5);
    }));
  }
}

TEST_CASE("forgetting: halves that have forgotten each other become one again if one has an address of the other") {
  for (std::uint64_t seed = 7; seed <= 10; ++seed) {
    CAPTURE(seed);
    const bool has_seeds = seed % 2 == 0;
    Forgetful f(seed, 8);
    f.world.run_for(15s);
    for (std::size_t i = 0; i < 8 && !has_seeds; ++i) {
      f.world.set_seeds(i, {});
      f.world.restart(i);
      f.world.run_for(5s);
    }
    REQUIRE(f.world.run_until([&] { return f.world.all_alive(); }, 10s));
    f.world.set_reachable([](std::size_t a, std::size_t b) { return (a < 4) == (b < 4); });
    f.world.run_for(15min);
    REQUIRE(f.all([&](std::size_t i) { return f.parts(i).table.size() == 4; }));
    f.world.set_reachable([](std::size_t, std::size_t) { return true; });
    if (!has_seeds) {
      f.world.run_for(2min);
      CHECK(f.all([&](std::size_t i) { return f.parts(i).table.size() == 4; }));  // nobody knows where the others are
      f.world.join(6, {f.world.endpoint(1)});
    }
    CHECK(f.world.run_until([&] { return f.world.all_alive(); }, 3min));
    f.world.run_for(30s);
    CHECK(f.world.all_alive());
    CHECK(f.agree());
    CHECK(f.all([&](std::size_t i) { return f.parts(i).floors.size() == 0; }));
  }
}

TEST_CASE("forgetting: a restart keeps the floors, and the time since when a member is gone") {
  Forgetful f(10, 6);
  f.world.crash(5);
  f.world.run_for(5min);
  REQUIRE(f.held(0, 5) != nullptr);
  f.world.clear_events();
  f.world.set_clock_drift(0);
  do f.world.restart(0);
  while (f.world.now_of(0) > Instant{1s});  // an agent's clock starts at zero
  f.world.run_for(20s);
  REQUIRE(f.held(0, 5) != nullptr);
  CHECK(f.held(0, 5)->state == MemberState::dead);
  CHECK(f.held(0, 5)->omitted);
  CHECK(f.agree());
  f.world.run_for(7min);
  CHECK(f.all_forgot(5));
  f.world.run_for(15s);  // a snapshot
  f.world.restart(0);
  f.world.run_for(20s);
  CHECK(f.parts(0).floors.size() == 1);
  CHECK(f.all_forgot(5));
}

TEST_CASE("forgetting: a snapshot's member that is gone may have no claim") {
  Forgetful f(13, 3);
  const ByteVector credential = f.held(0, 2)->credential->record;
  f.world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(f.world.now());
    impl.erase(*impl.state.table.find(f.world.id(2)));
    impl.intake.restore({credential, {}, {}, SnapshotRecord::Gone{MemberState::evicted, wall_from_seconds(5)}});
    return impl.end();
  });
  CHECK(f.held(0, 2)->state == MemberState::unknown);
}

TEST_CASE("forgetting: whom one node alone omits, others tell it once, and it is shown again for rank_after") {
  Forgetful f(11, 6);
  const std::uint64_t before = f.syncs();
  f.world.set_reachable([](std::size_t a, std::size_t b) { return a + b != 1; });  // so that they cannot settle it
  f.world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(f.world.now());
    Member& member = *impl.state.table.find(f.world.id(1));
    impl.state.table.set_state(member, MemberState::dead, f.world.now());
    impl.state.table.set_omitted(member, true);
    return impl.end();
  });
  CHECK(f.world.run_until([&] { return !f.held(0, 1)->omitted; }, 10s));
  CHECK(f.held(0, 1)->state == MemberState::dead);  // it has not heard of that yet, and has made no newer claim
  f.world.run_for(10s);
  CHECK(f.agree());
  CHECK(f.syncs() - before < 10);
}

TEST_CASE("forget: a dead member goes at once, here alone; a live one is refused") {
  Forgetful f(12, 6);
  f.world.crash(5);
  REQUIRE(f.world.run_until([&] { return f.world.all_see(MemberState::dead, 5); }, 30s));
  const auto forget = [&](const std::string& name) {
    std::string refused;
    f.world.act(0, [&](NodeCore& core) -> std::span<const Output> {
      const auto done = core.call(f.world.now(), ForgetMember{name});
      if (done) return done.value();
      refused = to_string(done.error());
      return {};
    });
    return refused;
  };
  CHECK(forget("n4") == "n4 is alive: only members that are dead, unreachable, evicted or have left can be forgotten");
  CHECK(forget("n0") == "n0 is this node itself");
  CHECK(forget("n9") == "there is no member 'n9'");
  CHECK(forget("n5").empty());
  CHECK(f.held(0, 5) == nullptr);
  CHECK(f.parts(0).floors.size() == 1);
  f.world.run_for(10s);
  CHECK(f.held(0, 5) == nullptr);  // others still tell it
  CHECK(f.held(1, 5) != nullptr);
  CHECK(f.agree());
  CHECK(forget("n5") == "there is no member 'n5'");
}

TEST_CASE("forgetting: reap_after runs on through restarts that each begin with a wrong clock") {
  for (const Duration error : std::initializer_list<Duration>{-24h * 365 * 20, -3h, 24h * 365 * 100}) {
    CAPTURE(error.count());
    Config config = Config::lan();
    config.rank_after = 1min;
    config.reap_after = 10min;
    sim::World world(31);
    for (std::size_t i = 0; i < 4; ++i) {
      sim::NodeSpec node = i == 0 ? spec("n0") : spec("n" + std::to_string(i), {0});
      node.config = config;
      world.start(world.add(node), i == 0);
      world.run_for(3s);
    }
    const auto is_listed = [&] { return CoreAccess::impl(world.peek(1)).state.table.find(world.id(3)) != nullptr; };
    world.crash(3);
    world.run_for(3min);
    for (int day = 0; day < 4; ++day) {
      CHECK(is_listed());
      world.crash(1);
      world.set_wall_offset(1, error);
      world.start(1);
      world.run_for(30s);
      world.set_wall_offset_now(1, 0s);
      world.run_for(90s);
    }
    CHECK_FALSE(is_listed());
  }
}
