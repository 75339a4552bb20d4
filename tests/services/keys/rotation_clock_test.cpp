// Clocks that jumped ahead and came back: rotation goes on after one minimum interval, and somebody says so.
#include "services/keys/keymaster/commands.h"
#include "sim/world/authority.h"
#include "support/labs/rotation_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr Duration kJump = std::chrono::hours(24 * 200);

void set_clocks(RotationLab& lab, Duration offset) {
  for (std::size_t i = 0; i < lab.n; ++i) lab.world.set_wall_offset_now(i, offset);
}

}  // namespace

TEST_CASE("all clocks jump 200 days ahead, one rotation, and back: the next one waits for an interval") {
  RotationLab lab(41, 6, 2);
  set_clocks(lab, kJump);
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 3s));
  CHECK(lab.world.count(Event::Kind::clock_warning) == 0);
  set_clocks(lab, 0s);
  CHECK(lab.world.peek(0).read(ReadKeys{}).rotation_allowed_in <= 1s);
  CHECK(lab.world.peek(1).read(ReadKeys{}).rotation_allowed_in <= 1s);
  lab.world.run_for(2s);
  CHECK(lab.world.count(Event::Kind::clock_warning) == lab.n);  // once each
  CHECK(lab.world.peek(1).read(ReadKeys{}).rotation_allowed_in == 0s);
  REQUIRE_FALSE(lab.rotate(1));
  CHECK(lab.world.run_until([&] { return lab.all_hold(3) && lab.all_agree(); }, 3s));
  for (std::uint64_t e = 4; e <= 6; ++e) {
    lab.world.run_for(1500ms);
    REQUIRE_FALSE(lab.rotate(0));
    CHECK(lab.world.run_until([&] { return lab.all_hold(e) && lab.all_agree(); }, 3s));
  }
  CHECK(lab.world.count(Event::Kind::clock_warning) == lab.n);
  CHECK(lab.unreadable() == 0);
  CHECK(lab.world.count(Event::Kind::member_suspect) == 0);
}

TEST_CASE("and after a restart, from the restart on") {
  RotationLab lab(42, 5, 1);
  set_clocks(lab, kJump);
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 3s));
  set_clocks(lab, 0s);
  for (std::size_t i = 0; i < lab.n; ++i) lab.world.restart(i);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 20s));
  CHECK(lab.world.peek(0).read(ReadKeys{}).rotation_allowed_in <= 1s);
  lab.world.run_for(1500ms);
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return lab.all_hold(3) && lab.all_agree(); }, 3s));
}

TEST_CASE("a keymaster alone") {
  sim::World world(43);
  ClusterParameters parameters;
  parameters.min_interval_s = 60;
  world.set_parameters(parameters);
  sim::NodeSpec s = spec("n0", {});
  s.roles = {std::string(kKeymasterRole)};
  world.add(std::move(s));
  world.start(0, true);
  world.run_for(61s);
  const auto rotate = [&] {
    bool done = false;
    world.act(0, [&](NodeCore& core) -> std::span<const Output> {
      const auto out = core.call(world.now(), Rotate{});
      done = out.has_value();
      return done ? out.value() : std::span<const Output>{};
    });
    return done;
  };
  world.set_wall_offset_now(0, kJump);
  REQUIRE(rotate());
  world.set_wall_offset_now(0, 0s);
  CHECK(world.peek(0).read(ReadKeys{}).rotation_allowed_in == 60s);
  CHECK_FALSE(rotate());
  world.run_for(59s);
  CHECK_FALSE(rotate());
  world.run_for(1s);
  CHECK(rotate());
  CHECK(world.peek(0).stats().epoch == Epoch{3});
}

TEST_CASE("the keymaster's clock alone jumps, and it rotates meanwhile: once it is right again, the others follow") {
  RotationLab lab(44, 6, 1);
  lab.world.set_wall_offset_now(0, kJump);
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(5s);
  CHECK(lab.epoch_of(3) == Epoch{1});  // nobody else's clock says so
  lab.world.set_wall_offset_now(0, 0s);
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return lab.all_hold(3) && lab.all_agree(); }, 60s));
}

TEST_CASE("a liar that signs as far ahead as others take holds up nobody for longer than the interval") {
  RotationLab lab(45, 6, 2);
  lab.world.set_wall_offset_now(1, std::chrono::minutes(9));
  lab.world.run_for(2s);
  const auto all_but_it_hold = [&](Epoch epoch) {
    for (const std::size_t i : {0U, 2U, 3U, 4U, 5U}) {
      if (lab.epoch_of(i) != epoch) return false;
    }
    return true;
  };
  for (std::uint64_t e = 2; e <= 6; e += 2) {
    REQUIRE(lab.world.run_until([&] { return lab.epoch_of(1) == Epoch{e - 1}; }, 90s));
    REQUIRE_FALSE(lab.rotate(1));
    REQUIRE(lab.world.run_until([&] { return all_but_it_hold(Epoch{e}); }, 3s));
    CHECK(lab.world.peek(0).read(ReadKeys{}).rotation_allowed_in <= 1s);
    lab.world.run_for(1500ms);
    REQUIRE_FALSE(lab.rotate(0));
    REQUIRE(lab.world.run_until([&] { return all_but_it_hold(Epoch{e + 1}); }, 3s));
    lab.world.run_for(1500ms);
  }
  CHECK(lab.world.count(Event::Kind::member_suspect) == 0);
}

TEST_CASE("nor does the interval begin anew when clocks reach the time at which such an epoch was signed") {
  RotationLab lab(46, 6, 2);
  lab.world.set_wall_offset_now(1, 700ms);
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(1));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 500ms));
  lab.world.run_for(1s);
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return lab.all_hold(3); }, 3s));
}

TEST_CASE("a joiner whose own clock is years off is told so, with both times") {
  RotationLab lab(46, 3, 1);
  sim::NodeSpec s = spec("j", {0});
  s.config = Config::local();
  lab.world.add(std::move(s));
  std::vector<std::string> said;
  lab.world.set_listener([&](const sim::Recorded& r) {
    if (r.node == 3 && r.event.kind == Event::Kind::clock_warning) said.push_back(r.event.reason);
  });
  lab.world.set_wall_offset(3, -std::chrono::hours(24 * 365 * 4));
  lab.world.start(3);
  lab.world.run_for(2s);
  REQUIRE(said.size() == 1);
  CHECK(said[0].find("clock says 2019-11-") != std::string::npos);
  CHECK(said[0].find("valid from 2023-11-13T") != std::string::npos);
  CHECK_FALSE(lab.world.peek(3).stats().joined);
  lab.world.crash(3);
  lab.world.set_wall_offset(3, 0s);
  lab.world.start(3);
  CHECK(lab.world.run_until([&] { return lab.world.all_alive(); }, 10s));
  CHECK(said.size() == 1);
}

TEST_CASE(
    "the keymaster's clock alone was behind, and it rotated meanwhile: once it is right again, the others follow") {
  RotationLab lab(47, 6, 1);
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 3s));
  lab.world.set_wall_offset_now(0, -Duration{1h});
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(2s);
  REQUIRE(lab.epoch_of(0) == Epoch{4});
  CHECK(lab.epoch_of(3) == Epoch{2});  // nobody else takes what was signed before its predecessor
  lab.world.set_wall_offset_now(0, 0s);
  lab.world.run_for(Keymaster::kStrandedAfter + 15s);  // it gives up both, and takes a later generation to sign again
  CHECK(lab.world.count(Event::Kind::clock_warning) > 0);
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return lab.all_hold(3) && lab.all_agree(); }, 10s));
  CHECK(lab.world.count(Event::Kind::member_evicted) == 0);
  CHECK(lab.world.count(Event::Kind::member_cloned) == 0);
  CHECK(lab.world.count(Event::Kind::member_suspect) == 0);
}

TEST_CASE("a keymaster to whose members no key may be given goes on with the key that they share") {
  sim::World world(48);
  ClusterParameters parameters;
  parameters.min_interval_s = 1;
  world.set_parameters(parameters);
  for (std::size_t i = 0; i < 4; ++i) {
    sim::NodeSpec s = spec("n" + std::to_string(i), i == 0 ? std::vector<std::size_t>{} : std::vector<std::size_t>{0});
    s.roles = i == 0 ? std::vector<std::string>{std::string(kKeymasterRole)} : std::vector<std::string>{};
    if (i > 0) s.not_after = wall_from_seconds(1'700'000'000 + 30);  // all were admitted on one day
    s.config.rotate_interval = 10s;
    world.add(std::move(s));
  }
  world.start(0, true);
  world.run_for(100ms);
  for (std::size_t i = 1; i < 4; ++i) world.start(i);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 20s));
  world.run_for(std::chrono::hours{2});  // with an hour's tolerance for clocks
  CHECK(world.all_alive());
  CHECK(world.count(Event::Kind::member_unreachable) == 0);
}

TEST_CASE("where a member is dead, one whose clock is behind asks as many as there are for a new epoch") {
  RotationLab lab(49, 4, 1);
  lab.world.crash(3);
  REQUIRE(lab.world.run_until(
      [&] { return lab.world.peek(1).stats().by_state[static_cast<std::size_t>(MemberState::dead)] == 1; }, 1min));
  lab.world.set_wall_offset_now(1, -Duration{1h});
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return lab.all_hold(2) && lab.all_agree(); }, 1min));
}

TEST_CASE("a member that has long reached nobody but one keymaster does not take that keymaster's word for an epoch") {
  RotationLab lab(50, 12, 1);
  for (std::size_t other = 2; other < 12; ++other) lab.world.crash(other);
  lab.world.run_for(lab.world.spec(1).config.rank_after + 2min);
  REQUIRE(lab.world.state_of(5, 1) == MemberState::dead);
  lab.world.set_wall_offset_now(0, 1h);
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(1min);
  CHECK(lab.epoch_of(1) == Epoch{1});
}

TEST_CASE("a keymaster that starts with a slow clock rotates on time once the clock is set") {
  Config config = Config::lan();
  config.rotate_interval = 5min;
  RotationLab lab(61, 3, 1, config);
  lab.world.run_for(4min);
  lab.world.crash(0);
  lab.world.set_wall_offset(0, -8min);
  lab.world.start(0);
  lab.world.run_for(5s);
  lab.world.set_wall_offset_now(0, 0s);
  CHECK(lab.world.run_until([&] { return lab.all_hold(2); }, 2min));
}
