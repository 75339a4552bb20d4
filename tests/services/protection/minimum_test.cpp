// What a node demands although a keymaster has lowered the protection.
#include "defense/quorum/minimum.h"
#include "defense/quorum/observers.h"

#include "protection_lab.h"
#include "services/keys/protection/minimum_setting.h"
#include "sim/world/liar.h"

namespace quorumor::test {
namespace {

TEST_CASE("minimum: the stricter value of each field, unless that is invalid or cannot be stored") {
  const Protection usual{}, on_path{.path_attacker = true}, third{.beta_ppm = kBetaMax};
  const Protection extreme{true, kBetaMaxOnPath, kEpsilonExponentMax, true};
  CHECK(protection_in_force(kDefenseOff, kWeakestProtection, 10) == kDefenseOff);
  CHECK(protection_in_force({false, 200'000, 2, false}, usual, 10) == Protection{true, 200'000, 4, false});
  CHECK(protection_in_force(third, on_path, 10) == on_path);
  CHECK(protection_in_force(on_path, third, 10) == third);
  CHECK(protection_in_force(stricter_of(on_path, third), usual, 10) == stricter_of(on_path, third));
  CHECK(protection_in_force(extreme, usual, 2048) == extreme);
  CHECK(protection_in_force(extreme, usual, 2049) == usual);
  CHECK(protection_in_force(extreme, kWeakestProtection, 2049) == extreme);
  CHECK(least_unstorable_size(extreme) == 2049);
  CHECK_FALSE(least_unstorable_size(usual));
}

TEST_CASE("minimum: a quorum that cannot be stored fails the check, unless the node's minimum has the defense on") {
  const Protection extreme{true, kBetaMaxOnPath, kEpsilonExponentMax, true};
  const ParameterHistory history({.epoch = Epoch{1}, .values = ParameterValues(with_protection({}, extreme))});
  CHECK(protection_problem(protection_report(history, kAcceptsAny, 2048)).empty());
  const auto without = protection_report(history, kAcceptsAny, 2049), with = protection_report(history, {}, 2049);
  CHECK(is_protection_fault(without));
  CHECK(protection_problem(without).find("declares nobody dead") != std::string::npos);
  CHECK_FALSE(is_protection_fault(with));
  CHECK(protection_problem(with).find("uses its minimum") != std::string::npos);
}

TEST_CASE("minimum: keys that are left out have the defaults, unless the defense is not demanded") {
  Minimum minimum;
  CHECK(minimum.value() == Protection{});
  REQUIRE(set_minimum_key(minimum, "epsilon", "1e-6", "minimum.epsilon"));
  CHECK(minimum.value() == Protection{.epsilon_exponent = 6});
  REQUIRE(set_minimum_key(minimum, "defense", "False", "minimum.defense"));
  CHECK(minimum.value() == Protection{false, 0, 6, false});
  CHECK_FALSE(set_minimum_key(minimum, "beta", "10%", "minimum.beta"));
  CHECK_FALSE(set_minimum_key(minimum, "path_attacker", "perhaps", "minimum.path_attacker"));
}

TEST_CASE("minimum: a bootstrap below it names the settings that would allow it") {
  CHECK(bootstrap_below_minimum({}, {}).empty());
  CHECK(bootstrap_below_minimum({}, {.beta_ppm = 200'000}).empty());  // the first epoch is raised
  CHECK(bootstrap_below_minimum(kNoLiars, {.beta_ppm = 0}).empty());
  CHECK(bootstrap_below_minimum(kDefenseOff, {}).ends_with("set minimum.defense = false on every node"));
  CHECK(bootstrap_below_minimum({.beta_ppm = 50'000, .epsilon_exponent = 3}, {})
            .ends_with("set minimum.beta = 0.05 and minimum.epsilon = 1e-3 on every node"));
}

TEST_CASE("minimum: a lowering above it is reported until it is undone, or the minimum states the new value") {
  ProtectionLab lab(5);
  lab.change(ProtectionLab::kHonest, options_for({.beta_ppm = 200'000}));
  lab.change(ProtectionLab::kThief, options_for({}));
  CHECK_FALSE(is_protection_fault(lab.report(3)));
  CHECK(protection_problem(lab.report(3)).ends_with("set minimum.beta = 0.1 and restart this node"));
  lab.set_minimum(2, {.defense = true, .beta_ppm = 50'000});
  CHECK(lab.report(2).lowered);
  lab.set_minimum(2, {.beta_ppm = 100'000});
  CHECK(protection_problem(lab.report(2)).empty());
  lab.change(ProtectionLab::kHonest, options_for({.beta_ppm = 200'000}));
  CHECK(protection_problem(lab.report(3)).empty());
}

TEST_CASE("minimum: with no setting, every node keeps the default protection") {
  for (const Protection& lowered : {kDefenseOff, kNoLiars}) {
    ProtectionLab lab(5);
    lab.change(ProtectionLab::kThief, options_for(lowered));
    CHECK(lab.state(3).policy->quorum().protection == Protection{});
    CHECK(is_protection_fault(lab.report(3)));
    lab.change(ProtectionLab::kHonest);
    CHECK(lab.stated() == Protection{});
  }
}

TEST_CASE("minimum: a lone accuser kills a silent member only where the minimum allows that") {
  ProtectionLab lab(10, kAcceptsAny);
  lab.set_minimum(2, {.beta_ppm = 200'000});
  lab.change(ProtectionLab::kThief, options_for(kDefenseOff));
  REQUIRE(lab.state(2).policy->quorum().threshold > 2);  // more than the thief and node 2 itself
  // Only the thief's accusation arrives, and the subject's refutation does not.
  lab.world.set_pause(9, true);
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a == 1 || b == 1; });
  for (std::size_t i = 0; i < 9; ++i) {
    if (i > 3 || i == 0) lab.world.crash(i);
  }
  sim::Liar thief(lab.world, ProtectionLab::kThief);
  thief.accuse(9, {2, 3});
  lab.world.crash(ProtectionLab::kThief);
  lab.world.run_for(1min);
  CHECK(lab.world.state_of(9, 3) == MemberState::dead);
  CHECK(lab.world.state_of(9, 2) != MemberState::dead);
}

TEST_CASE("minimum: the only node that keeps it still reports a crash soon") {
  for (const Protection& lowered : {kDefenseOff, kNoLiars}) {
    ProtectionLab lab(60, kAcceptsAny);
    lab.set_minimum(2);
    lab.change(ProtectionLab::kThief, options_for(lowered));
    for (const std::size_t gone : {11U, 22U, 33U, 44U}) {
      lab.world.crash(gone);
      const auto has_failed = [&] { return lab.state(2).table.find(lab.world.id(gone))->is_failed(); };
      // Its probe cycle alone takes up to 120 periods.
      CHECK(lab.world.run_until(has_failed, 25 * lab.state(2).config.probe_interval));
    }
  }
}

TEST_CASE("minimum: a time with the defense off does not lower n") {
  ProtectionLab lab(20, kAcceptsAny);
  lab.change(ProtectionLab::kThief, options_for(kDefenseOff));
  for (std::size_t i = 10; i < lab.n; ++i) lab.world.crash(i);
  lab.world.run_for(60s);
  REQUIRE(lab.state(2).live == 10);
  lab.change(ProtectionLab::kThief, options_for({}));
  CHECK(lab.state(2).policy->quorum().basis == 20);
}

TEST_CASE("minimum: with the defense off, a node refutes accusers that only the others believe") {
  ProtectionLab lab(60, kAcceptsAny);
  lab.set_minimum(2);
  lab.change(ProtectionLab::kThief, options_for(kDefenseOff));
  lab.world.run_for(3min);  // each member renews its session key, which raises its incarnation too
  // The accuser whose rank is worst: node 2 would not even hold its accusation.
  Population all;
  for (std::size_t i = 0; i < lab.n; ++i) all.set_state(lab.world.id(i), MemberState::alive);
  Observers ranking(all, lab.world.peek(2).ring().newest_with_key()->seed);
  const auto ranked = ranking.best(lab.world.id(2), lab.n);
  sim::Liar accuser(lab.world, lab.world.find(all.id(ranked.back().slot)).value());
  const Incarnation before = lab.world.peek(2).stats().incarnation;
  accuser.accuse(2, {2});
  lab.world.run_for(1s);
  CHECK(before < lab.world.peek(2).stats().incarnation);
}

TEST_CASE("minimum: an accuser beyond the epoch's own ranks raises a suspicion only with this node's failed probe") {
  ProtectionLab lab(60, kAcceptsAny);
  lab.set_minimum(2, {.beta_ppm = 300'000});
  lab.change(ProtectionLab::kHonest, options_for(kNoLiars));
  lab.world.run_for(3min);  // the renewal of a session key would end the accusation
  constexpr std::size_t kSubject = 5;
  std::size_t outer = 0;
  unsigned worst = 0;
  for (std::size_t i = 3; i < lab.n; ++i) {
    const auto rank = lab.state(2).policy->rank_of(lab.world.id(kSubject), lab.world.id(i), lab.epoch_of(2));
    if (rank > worst) std::tie(worst, outer) = std::pair(rank.value_or(0), i);
  }
  Witness witness;
  witness.accuser = lab.world.id(outer);
  witness.epochs = {lab.epoch_of(2)};
  REQUIRE_FALSE(lab.state(kSubject).policy->may_count(lab.world.id(kSubject), witness));  // so it never refutes

  lab.world.clear_events();
  sim::Liar(lab.world, outer).accuse(kSubject);
  lab.world.run_for(20s);
  REQUIRE(lab.state(2).table.find(lab.world.id(kSubject))->evidence().accusers() == 1);
  CHECK(lab.world.count(Event::Kind::member_suspect) == 0);

  // Only node 2 loses the subject, so nobody else accuses it.
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a != 2 && b != 2; });
  CHECK(lab.world.run_until([&] { return lab.world.state_of(kSubject, 2) == MemberState::suspect; }, 5min));
  lab.world.set_reachable(nullptr);
  CHECK(lab.world.run_until([&] { return lab.world.state_of(kSubject, 2) == MemberState::alive; }, 5min));
}

TEST_CASE("minimum: a keymaster never signs below it, and no choice of the thief makes its rotation fail") {
  const Protection on_path{.path_attacker = true};
  ProtectionLab lab;
  lab.set_minimum(ProtectionLab::kHonest, Minimum::stating(on_path));
  CHECK(is_protection_fault(lab.report(ProtectionLab::kHonest)));
  CHECK(lab.report(ProtectionLab::kHonest).raise == "--path-attacker on");
  lab.change(ProtectionLab::kThief, options_for({false, kBetaMax, 2, false}));
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.stated() == Protection{true, kBetaMaxOnPath, 4, true});
  CHECK_FALSE(is_protection_fault(lab.report(ProtectionLab::kHonest)));
  lab.world.run_for(2s);
  CHECK(lab.rotate(ProtectionLab::kHonest, options_for({})) == KeysError::below_minimum);
  lab.change(ProtectionLab::kHonest, options_for(on_path));
}

TEST_CASE("minimum: the first epoch is raised to it, with a warning") {
  sim::World world(3);
  world.set_edit_options([](std::size_t, CoreOptions& options) { options.minimum.beta_ppm = 200'000; });
  sim::NodeSpec first = spec("n0", {});
  first.roles = {std::string(kKeymasterRole)};
  world.start(world.add(std::move(first)), true);
  CHECK(world.peek(0).ring().newest_with_key()->announcement.announcement.parameters.beta_ppm == 200'000);
  CHECK(world.count(kProtectionWarningNotice) == 1);
}

TEST_CASE("quorum events: a keymaster cannot make them cheaper, also after restarts and for a newcomer") {
  for (const Protection& lowered : {kDefenseOff, kNoLiars}) {
    ProtectionLab lab(5);
    lab.change(ProtectionLab::kThief, options_for(lowered));
    lab.sign("first", {ProtectionLab::kThief});
    CHECK(lab.deliveries_of("first") == 0);

    lab.world.crash(4);
    lab.world.wipe_disk(4);
    lab.world.start(4);
    // The ring forgets the epochs that had the protection.
    for (std::size_t i = 0; i < kRememberedLinksMax + 2; ++i) lab.change(ProtectionLab::kThief);
    lab.restart(3);
    lab.sign("second", {ProtectionLab::kThief});
    CHECK(lab.deliveries_of("second") == 0);
    lab.sign("agreed", {0, 1, 2, 3, 4});
    CHECK(lab.deliveries_of("agreed") == 4);
  }
}

}  // namespace
}  // namespace quorumor::test
