// A stolen keymaster gives keys to a few members only, and is revoked. They must return to the keys of the others.
#include "services/keys/keymaster/rotation_watch.h"
#include "sim/world/authority.h"
#include "support/labs/rotation_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr std::size_t kStolenKeymaster = 1;
constexpr std::size_t kFirstVictim = 2;
constexpr std::size_t kUnsharedKeysMembers = 9;

// Members kFirstVictim to `last_victim` take `rotations` keys, which the others never see. The partition remains.
void give_keys_and_revoke(RotationLab& lab, std::size_t last_victim, std::uint64_t rotations) {
  const auto is_inside = [last_victim](std::size_t node) { return node >= kStolenKeymaster && node <= last_victim; };
  lab.world.set_reachable([is_inside](std::size_t a, std::size_t b) { return is_inside(a) == is_inside(b); });
  for (std::uint64_t i = 0; i < rotations; ++i) {
    REQUIRE_FALSE(lab.rotate(kStolenKeymaster));
    lab.world.run_for(1500ms);
  }
  REQUIRE(lab.epoch_of(last_victim) == Epoch{1 + rotations});
  REQUIRE_FALSE(sim::revoke(lab.world, kStolenKeymaster, 0, "stolen"));
  lab.world.crash(kStolenKeymaster);
  lab.world.run_for(2s);
}

bool are_honest_alive(RotationLab& lab) {
  for (std::size_t reader = 0; reader < lab.n; ++reader) {
    for (std::size_t subject = 0; subject < lab.n; ++subject) {
      if (reader != kStolenKeymaster && subject != kStolenKeymaster &&
          lab.world.state_of(reader, subject) != MemberState::alive) {
        return false;
      }
    }
  }
  return true;
}

Config rotating_daily() {
  Config config = Config::local();
  config.rotate_interval = 24h;
  return config;
}

std::string revoked_signer_at(RotationLab& lab, std::size_t node) {
  return lab.world.peek(node).services().get<RotationWatch>().revoked_key().value_or(api::RevokedKey{}).signer;
}

}  // namespace

TEST_CASE("members that hold only a revoked keymaster's unshared keys return to the cluster's key") {
  for (const auto& row : {std::pair{2U, 4U}, {2U, 20U}, {3U, 9U}}) {
    const unsigned last_victim = row.first;
    const unsigned rotations = row.second;
    CAPTURE(last_victim);
    CAPTURE(rotations);
    RotationLab lab(61, kUnsharedKeysMembers, 2);
    give_keys_and_revoke(lab, last_victim, rotations);
    lab.world.set_reachable(nullptr);
    REQUIRE(lab.world.run_until([&] { return lab.all_hold(1) && are_honest_alive(lab); }, 60s));
    CHECK(lab.world.peek(kFirstVictim).ring().retired().empty());  // a retired key could not be taken again
    REQUIRE_FALSE(lab.rotate(0));
    CHECK(lab.world.run_until([&] { return lab.all_hold(2) && lab.all_agree(); }, 10s));
  }
}

TEST_CASE("a member with unshared keys needs three witnesses, and need not reach the third") {
  RotationLab lab(62, kUnsharedKeysMembers, 2);
  give_keys_and_revoke(lab, kFirstVictim, 5);
  const auto is_near = [](std::size_t node) { return node <= 3; };  // the victim and two honest members
  lab.world.set_reachable([&](std::size_t a, std::size_t b) { return is_near(a) == is_near(b); });
  REQUIRE(lab.world.run_until([&] { return lab.world.peek(kFirstVictim).ring().newest()->is_evicted; }, 10min));
  lab.world.run_for(1min);
  CHECK(lab.epoch_of(kFirstVictim) == Epoch{6});

  lab.world.set_reachable(
      [&](std::size_t a, std::size_t b) { return std::min(a, b) != kFirstVictim || is_near(std::max(a, b)); });
  CHECK(lab.world.run_until([&] { return lab.all_hold(1); }, 10min));
}

TEST_CASE("two members with unshared keys return to the key of the only two others") {
  RotationLab lab(65, 5, 2);
  give_keys_and_revoke(lab, 3, 5);
  lab.world.set_reachable(nullptr);
  CHECK(lab.world.run_until([&] { return lab.all_hold(1) && are_honest_alive(lab); }, 2min));
}

TEST_CASE("a member with unshared keys keeps a floor that is not a revoked keymaster's") {
  RotationLab lab(63, kUnsharedKeysMembers, 2);
  give_keys_and_revoke(lab, kFirstVictim, 5);
  lab.world.act(kFirstVictim, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    REQUIRE(impl.state.ring.retire_through(Epoch{1}));
    return impl.end();
  });
  lab.world.set_reachable(nullptr);
  lab.world.run_for(1min);
  CHECK(lab.epoch_of(kFirstVictim) == Epoch{6});

  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 60s));
  CHECK(lab.world.peek(kFirstVictim).ring().retired_floor() == Epoch{1});
}

TEST_CASE("members that were away do not lead the cluster back from a revoked keymaster's keys") {
  RotationLab lab(64, kUnsharedKeysMembers, 2);
  for (const std::size_t away : {6U, 7U, 8U}) lab.world.crash(away);
  give_keys_and_revoke(lab, 5, 5);
  lab.world.crash(0);
  lab.world.set_reachable(nullptr);
  for (const std::size_t away : {6U, 7U, 8U}) lab.world.start(away);
  lab.world.start(0);
  CHECK(lab.world.run_until([&] { return lab.all_hold(6); }, 120s));
  CHECK(lab.sum([](const Stats& stats) { return stats.counters.chains_left; }) == 0);
}

TEST_CASE("a majority keeps the keys that it took before it learned of a much earlier revocation") {
  RotationLab lab(66, kUnsharedKeysMembers, 2);
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return (a < 6) == (b < 6); });
  REQUIRE_FALSE(sim::revoke(lab.world, kStolenKeymaster, 8, "stolen"));
  lab.world.run_for(11min);
  for (int i = 0; i < 5; ++i) {
    REQUIRE_FALSE(lab.rotate(kStolenKeymaster));
    lab.world.run_for(1500ms);
  }
  lab.world.crash(kStolenKeymaster);
  lab.world.set_reachable(nullptr);
  REQUIRE(lab.world.run_until([&] { return lab.world.peek(0).ring().newest()->is_evicted; }, 2min));
  lab.world.run_for(1min);
  for (const std::size_t member : {0U, 2U, 3U, 4U, 5U}) CHECK(lab.epoch_of(member) == Epoch{6});
}

TEST_CASE("a revoked keymaster's key that displaces the operator's is replaced, or else reported") {
  for (const bool is_automatic : {true, false}) {
    CAPTURE(is_automatic);
    RotationLab lab(67, kUnsharedKeysMembers, 2, is_automatic ? rotating_daily() : RotationLab::by_command());
    give_keys_and_revoke(lab, 5, 3);
    REQUIRE_FALSE(lab.rotate(0));
    lab.world.set_reachable(nullptr);
    REQUIRE(lab.world.run_until([&] { return lab.all_hold(4); }, 2min));
    CHECK(revoked_signer_at(lab, 8) == "n1");

    lab.world.run_for(1min);
    CHECK(lab.all_hold(is_automatic ? 5 : 4));
    CHECK(revoked_signer_at(lab, 8) == (is_automatic ? "" : "n1"));
  }
}

TEST_CASE("a key from before a revocation that displaces the operator's is replaced once, or else reported") {
  constexpr std::size_t kOtherKeymaster = 1, kRevoked = 2;
  for (const bool is_automatic : {true, false}) {
    CAPTURE(is_automatic);
    RotationLab lab(69, 7, 2, is_automatic ? rotating_daily() : RotationLab::by_command());
    const auto is_inside = [](std::size_t node) { return node >= kOtherKeymaster && node <= 3; };
    lab.world.set_reachable([is_inside](std::size_t a, std::size_t b) { return is_inside(a) == is_inside(b); });
    for (int i = 0; i < 2; ++i) {
      REQUIRE_FALSE(lab.rotate(kOtherKeymaster));
      lab.world.run_for(1500ms);
    }
    REQUIRE(lab.epoch_of(kRevoked) == Epoch{3});
    REQUIRE_FALSE(sim::revoke(lab.world, kRevoked, 0, "stolen"));
    lab.world.crash(kRevoked);
    REQUIRE_FALSE(lab.rotate(0));
    lab.world.run_for(1s);
    CHECK(revoked_signer_at(lab, 0).empty());
    lab.world.set_reachable(nullptr);
    REQUIRE(lab.world.run_until([&] { return lab.epoch_of(0) == Epoch{3}; }, 2min));
    CHECK(revoked_signer_at(lab, 0) == "n1");

    lab.world.run_for(3min);
    CHECK(lab.all_hold(is_automatic ? 4 : 3));
    if (!is_automatic) {
      // The report and the revocation outlast the key of the losing epoch.
      REQUIRE_FALSE(lab.retire(0, 2));
      lab.world.run_for(3min);
      CHECK(lab.world.peek(0).ring().retired().empty());
      CHECK(revoked_signer_at(lab, 0) == "n1");
      REQUIRE_FALSE(lab.rotate(0));
      REQUIRE(lab.world.run_until([&] { return lab.all_hold(4); }, 10s));
    }
    CHECK(lab.world.peek(0).ring().newest_with_key()->announcement.announcement.revocations.size() == 1);
    CHECK(revoked_signer_at(lab, 0).empty());
  }
}

TEST_CASE("the rotation after a keymaster's revocation is left to the operator, also after a restart") {
  RotationLab lab(68, 5, 2, rotating_daily());
  REQUIRE_FALSE(lab.rotate(kStolenKeymaster));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 10s));
  CHECK(revoked_signer_at(lab, 3).empty());
  REQUIRE_FALSE(sim::revoke(lab.world, kStolenKeymaster, 0, "stolen"));
  lab.world.crash(kStolenKeymaster);
  lab.world.run_for(1min);
  lab.world.crash(0);
  lab.world.start(0);
  lab.world.run_for(1min);
  CHECK(lab.epoch_of(0) == Epoch{2});
  CHECK(revoked_signer_at(lab, 3) == "n1");
}
