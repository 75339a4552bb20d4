#include "services/keys/keymaster/rotation_watch.h"

#include "services/keys/keymaster/isolation.h"
#include "sim/world/authority.h"
#include "support/labs/rotation_lab.h"

#include <doctest/doctest.h>

namespace quorumor::test {
namespace {

// Member 0 is the only keymaster.
struct ScheduleLab : RotationLab {
  static Config every(Duration interval) {
    Config config = Config::local();
    config.rotate_interval = interval;
    return config;
  }
  explicit ScheduleLab(Duration interval) : RotationLab(61, 3, 1, every(interval)) {}

  std::string problem() const { return world.peek(0).services().get<RotationWatch>().problem().value_or(""); }
  std::size_t notices() const { return world.count(kRotationOverdueNotice); }
  bool rotates_within(Duration limit, std::size_t node = 0) {
    const Epoch before = epoch_of(node);
    return world.run_until([&] { return before < world.peek(node).ring().newest_with_key()->epoch(); }, limit);
  }
  void isolate() {
    world.set_reachable([](std::size_t a, std::size_t b) { return a != 0 && b != 0; });
  }
};

TEST_CASE("rotation watch: a failing disk is reported at twice the interval, until it works again") {
  ScheduleLab lab(20s);
  REQUIRE(lab.rotates_within(30s));
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  lab.world.run_for(39s);
  CHECK(lab.problem().empty());
  CHECK(lab.notices() == 0);
  lab.world.run_for(2s);
  CHECK(lab.problem().find("disk") != std::string::npos);
  CHECK(lab.notices() == 1);
  lab.world.run_for(3min);
  CHECK(lab.notices() == 1);
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  CHECK(lab.rotates_within(20s));
  CHECK(lab.problem().empty());
}

TEST_CASE("rotation watch: the end of the chain of draws is reported") {
  ScheduleLab lab(24h);
  for (std::size_t i = 0; i < lab.n; ++i) lab.world.set_wall_offset_now(i, std::chrono::hours{sim::kChainLinks + 48});
  lab.world.run_for(15s);
  CHECK(lab.problem().ends_with(to_string(KeysError::no_link)));
  CHECK(lab.notices() == 1);
}

TEST_CASE("rotation watch: a key that a corrected clock makes overdue is replaced without a notice") {
  ScheduleLab lab(24h);
  for (std::size_t i = 0; i < lab.n; ++i) lab.world.set_wall_offset_now(i, 72h);
  CHECK(lab.rotates_within(15s));
  CHECK(lab.notices() == 0);
}

TEST_CASE("rotation watch: without an interval, no key is overdue") {
  ScheduleLab lab(0s);
  CHECK_FALSE(lab.rotates_within(30s));
  CHECK(lab.problem().empty());
}

TEST_CASE("rotation watch: a keymaster that waits for its seeds says so") {
  ScheduleLab lab(10s);
  lab.isolate();
  lab.world.restart(0);
  CHECK_FALSE(lab.rotates_within(30s));
  CHECK(lab.problem().ends_with(to_string(KeysError::not_joined)));
  CHECK(lab.notices() == 1);
}

TEST_CASE("rotation watch: a keymaster that restarts alone rotates as far as the others can follow") {
  ScheduleLab lab(10s);
  lab.world.run_for(2min);
  const Epoch shared = lab.epoch_of(0);
  REQUIRE(shared.value > kRememberedLinksMax / 2);
  lab.isolate();
  lab.world.set_seeds(0, {});
  for (int boot = 0; boot < 3; ++boot) {
    lab.world.restart(0);
    lab.world.run_for(5min);
    CHECK(lab.epoch_of(0).value == shared.value + kRememberedLinksMax / 2);
    CHECK(lab.problem().find("is alone") != std::string::npos);
  }
  SUBCASE("the others return, and a later isolation counts from its own beginning") {
    lab.world.set_reachable(nullptr);
    CHECK(lab.world.run_until([&] { return lab.all_agree() && lab.world.all_alive(); }, 1min));
    CHECK(lab.rotates_within(20s));
    lab.isolate();
    lab.world.restart(0);
    CHECK(lab.rotates_within(3min));
  }
  SUBCASE("the others are evicted, as the report advises") {
    for (const std::size_t gone : {1U, 2U}) REQUIRE_FALSE(sim::revoke(lab.world, gone, 0));
    CHECK(lab.rotates_within(20s));
  }
}

TEST_CASE("rotation watch: a keymaster rotates after a restart among members that are long gone") {
  ScheduleLab lab(30s);
  lab.world.run_for(5min);
  REQUIRE(lab.epoch_of(0).value > kRememberedLinksMax / 2);
  lab.isolate();
  lab.world.run_for(2min);
  lab.world.set_seeds(0, {});
  lab.world.restart(0);
  REQUIRE(lab.world.run_until([&] { return lab.world.peek(0).stats().failed == 2; }, 3min));
  CHECK(lab.rotates_within(3min));
}

TEST_CASE("rotation watch: rotations by command count towards the lead of an isolated keymaster") {
  ScheduleLab lab(2min);
  lab.world.run_for(15s);
  lab.isolate();
  lab.world.run_for(30s);
  for (std::size_t i = 0; i < kRememberedLinksMax / 2; ++i) {
    REQUIRE_FALSE(lab.rotate(0));
    lab.world.run_for(2s);
  }
  lab.world.set_seeds(0, {});
  lab.world.restart(0);
  CHECK_FALSE(lab.rotates_within(5min));
  CHECK(lab.problem().find("is alone") != std::string::npos);
}

TEST_CASE("rotation watch: a member that a renewal makes keymaster rotates without a restart") {
  RotationLab lab(62, 3, 2, ScheduleLab::every(20s));
  const Credential keymaster = lab.world.credential(1).credential;
  const auto renew_as = [&](bool is_keymaster) {
    Credential next = sim::next_credential(lab.world, 1).credential;
    next.roles = is_keymaster ? keymaster.roles : std::vector<std::string>{};
    next.draws = is_keymaster ? keymaster.draws : std::nullopt;
    sim::install(lab.world, 1, issue_credential(lab.world.authority(), lab.world.cluster(), next));
  };
  renew_as(false);
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 30s));
  lab.world.crash(0);
  renew_as(true);
  CHECK(lab.world.run_until([&] { return lab.all_hold(3); }, 30s));
}

TEST_CASE("rotation watch: the isolation file opens only whole, and in its own cluster") {
  ByteVector file = Isolation::encode({}, Epoch{7});
  CHECK(Isolation::decode({}, file) == Epoch{7});
  CHECK_FALSE(Isolation::decode(ClusterId{std::byte{1}}, file));
  file[40] ^= std::byte{1};
  CHECK_FALSE(Isolation::decode({}, file));
  CHECK_FALSE(Isolation::decode({}, {}));
}

}  // namespace
}  // namespace quorumor::test
