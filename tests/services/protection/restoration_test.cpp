// What the rotation after a keymaster's revocation undoes, and what operators are told. The nodes accept any
// protection, so that no minimum restores it.
#include "services/keys/protection/restoration.h"

#include "protection_lab.h"
#include "services/keys/protection/history_file.h"

namespace quorumor::test {
namespace {

constexpr Protection kStrong{true, 200'000, 6, true};

TEST_CASE("restoration: honest rotations and a restart in between launder nothing") {
  ProtectionLab lab(5, kAcceptsAny);
  lab.change(ProtectionLab::kHonest, options_for(kStrong));
  lab.change(ProtectionLab::kThief, options_for(kWeakestProtection));
  CHECK(lab.has_logged(3, kParametersChangedNotice, "n1 changed defense from on to off in epoch 3"));
  CHECK(lab.has_logged(3, kParametersChangedNotice, "n1 changed beta from 0.2 to 0.0 in epoch 3"));
  for (std::size_t i = 0; i < kRememberedLinksMax + 2; ++i) lab.change(ProtectionLab::kHonest);
  lab.restart(ProtectionLab::kHonest);
  REQUIRE(lab.stated() == kWeakestProtection);
  CHECK(lab.report(ProtectionLab::kHonest).lowered);
  CHECK_FALSE(is_protection_fault(lab.report(ProtectionLab::kHonest)));

  lab.revoke_thief();
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.stated() == kStrong);
  CHECK(protection_problem(lab.report(3)).empty());

  // It happens once: the operator may lower the protection afterwards.
  lab.change(ProtectionLab::kHonest, options_for({}));
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.stated() == Protection{});
}

TEST_CASE("restoration: a keymaster that joins after the theft restores too") {
  ProtectionLab lab(6, kAcceptsAny, 2);
  lab.change(ProtectionLab::kThief, options_for(kDefenseOff));
  for (int i = 0; i < 6; ++i) lab.change(ProtectionLab::kThief);
  lab.revoke_thief();
  lab.world.crash(ProtectionLab::kHonest);
  lab.world.wipe_disk(ProtectionLab::kHonest);
  lab.world.set_seeds(ProtectionLab::kHonest, {2});
  lab.world.start(ProtectionLab::kHonest);
  REQUIRE(lab.world.run_until([&] { return lab.state(ProtectionLab::kHonest).joined; }, 20s));
  lab.world.run_for(5s);
  CHECK_FALSE(lab.report(ProtectionLab::kHonest).changes.at(0).proven);  // it has seen no signature of that epoch
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.stated() == Protection{});
}

TEST_CASE("restoration: another keymaster's choice stays, and nothing is lowered") {
  ProtectionLab lab(5, kAcceptsAny);
  lab.change(ProtectionLab::kHonest, options_for({.beta_ppm = 50'000}));
  RotateOptions stolen = options_for({.beta_ppm = 0, .epsilon_exponent = 18});
  stolen.suite = Suite::aes256_gcm;
  lab.change(ProtectionLab::kThief, stolen);
  lab.revoke_thief();
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.stated() == Protection{.beta_ppm = 50'000, .epsilon_exponent = 18});
  std::vector<std::string> undo;
  for (const auto& change : lab.report(3).changes) {
    if (change.signer_revoked) undo.push_back(change.undo);
  }
  CHECK(undo == std::vector<std::string>{"--epsilon 1e-4", "--suite chacha20-poly1305"});
  CHECK(lab.has_logged(3, kProtectionWarningNotice, "KEYMASTERDIR --suite chacha20-poly1305`"));

  // Taking back the thief's raise is no reason for a warning.
  lab.change(ProtectionLab::kHonest, options_for({.beta_ppm = 50'000}));
  for (const auto& change : lab.report(3).changes) CHECK(change.parameter != "epsilon");
}

TEST_CASE("restoration: the interval returns by halving, and the wait is waived only after the thief's own epoch") {
  ProtectionLab lab(5, kAcceptsAny);
  for (const std::uint32_t seconds : {2U, 4U, 8U, 16U}) {
    RotateOptions longer;
    longer.min_interval_s = seconds;
    lab.change(ProtectionLab::kThief, longer);
  }
  lab.revoke_thief();
  REQUIRE_FALSE(lab.rotate(ProtectionLab::kHonest));
  CHECK(lab.newest().parameters.min_interval_s == 8);
  CHECK(lab.rotate(ProtectionLab::kHonest) == KeysError::too_soon);
  for (const std::uint32_t seconds : {4U, 2U, 1U, 1U}) {
    lab.change(ProtectionLab::kHonest);
    CHECK(lab.newest().parameters.min_interval_s == seconds);
  }
}

TEST_CASE("restoration: the census is counted anew, also after an honest rotation") {
  ProtectionLab lab(6, kAcceptsAny);
  lab.world.act(ProtectionLab::kThief, [&](NodeCore& core) {
    return core.tell_members(lab.world.now(), Census::kMost, lab.world.wall_of(1));
  });
  lab.change(ProtectionLab::kThief);
  lab.change(ProtectionLab::kHonest);
  REQUIRE(lab.newest().census == Census::kMost);
  lab.revoke_thief();
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.newest().census <= 6);
  CHECK_FALSE(is_census_tainted(lab.state(ProtectionLab::kHonest).history.stored().changes));
}

TEST_CASE("restoration: path_attacker and a high beta never meet") {
  constexpr Protection kOnPath{.path_attacker = true}, kThird{.beta_ppm = kBetaMax};
  constexpr Protection kBoth{.beta_ppm = kBetaMaxOnPath, .path_attacker = true};
  const auto by = [](bool is_revoked, Parameter parameter, std::uint32_t before, std::uint32_t after) {
    return ParameterChange{.parameter = parameter, .before = before, .after = after, .is_revoked = is_revoked};
  };
  const auto restored = [](const Protection& present, const std::vector<ParameterChange>& changes,
                           const Protection& minimum = kWeakestProtection) {
    return protection_of(restored_parameters(with_protection({}, present), changes, minimum));
  };
  const ParameterChange path_dropped = by(true, Parameter::path_attacker, 1, 0);
  CHECK(restored(kThird, {path_dropped, by(true, Parameter::beta, 100'000, kBetaMax)}) == kBoth);
  CHECK(restored(kThird, {path_dropped, by(false, Parameter::beta, 100'000, kBetaMax)}) == kThird);
  CHECK(restored(kThird, {path_dropped, by(true, Parameter::beta, 100'000, kBetaMax)}, kThird) == kThird);
  CHECK(restored(kThird, {by(false, Parameter::beta, 100'000, kBetaMax), path_dropped}) == kBoth);
  CHECK(restored(kOnPath, {by(true, Parameter::beta, kBetaMax, 100'000), by(true, Parameter::path_attacker, 0, 1)}) ==
        kThird);
  const ParameterChange path_set = by(true, Parameter::path_attacker, 0, 1);
  CHECK(restored(kThird, {path_set, path_dropped}) == kThird);
  CHECK(restored(kOnPath, {by(true, Parameter::beta, 300'000, kBetaMax), by(true, Parameter::beta, kBetaMax, 0),
                           path_set}) == kThird);
  CHECK(restored(kDefenseOff, {path_dropped, by(false, Parameter::defense, 1, 0)}) == kDefenseOff);
}

TEST_CASE("history: a fork that drops a raise counts as a change by the fork's signer") {
  ProtectionLab lab(6, kAcceptsAny);
  lab.world.set_reachable(
      [](std::size_t a, std::size_t b) { return a != ProtectionLab::kThief && b != ProtectionLab::kThief; });
  REQUIRE_FALSE(lab.rotate(ProtectionLab::kHonest, options_for(kStrong)));
  for (int i = 0; i < 2; ++i) {
    REQUIRE_FALSE(lab.rotate(ProtectionLab::kThief));
    lab.world.run_for(1100ms);
  }
  lab.world.set_reachable(nullptr);
  REQUIRE(lab.world.run_until([&] { return lab.all_agree(); }, 1min));
  REQUIRE(lab.stated() == Protection{});
  CHECK(lab.report(3).lowered);
  lab.revoke_thief();
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.stated() == kStrong);
}

TEST_CASE("history: a raise is reported also where it ends another keymaster's setback") {
  ProtectionLab lab(4, kAcceptsAny);
  lab.change(ProtectionLab::kHonest, options_for({.beta_ppm = 50'000}));
  lab.change(ProtectionLab::kThief, options_for({.beta_ppm = kBetaMax}));
  const auto changes = lab.report(3).changes;
  REQUIRE(changes.size() == 1);
  CHECK(changes[0].undo == "--beta 0.05");
}

TEST_CASE("history: an undo is always a valid protection") {
  const auto undo = [](const ParameterChange& change, const Protection& present) {
    return changed_parameter(change, ParameterValues(present)).undo;
  };
  CHECK(undo({Parameter::beta, 300'000, 100'000}, {.path_attacker = true}) == "--beta 0.3 --path-attacker off");
  CHECK(undo({Parameter::path_attacker, 1, 0}, {false, 300'000}) == "--defense on --beta 0.2 --path-attacker on");
}

TEST_CASE("restoration: a high beta returns although the thief has taken back an honest setback") {
  constexpr Protection kThird{.beta_ppm = kBetaMax};
  ProtectionLab lab(4, kAcceptsAny);
  lab.change(ProtectionLab::kHonest, options_for({.path_attacker = true}));
  lab.change(ProtectionLab::kHonest, options_for(kThird));
  lab.change(ProtectionLab::kThief, options_for({.beta_ppm = 0, .path_attacker = true}));
  lab.revoke_thief();
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.stated() == kThird);
}

TEST_CASE("restoration: a change that a keymaster has missed is undone, whichever name it has") {
  ProtectionLab lab(6, kAcceptsAny, 3);
  lab.world.run_for(11s);  // for its snapshot
  lab.world.crash(ProtectionLab::kHonest);
  const auto rotate_at = [&lab](std::size_t keymaster, const RotateOptions& options) {
    lab.world.run_for(2s);
    REQUIRE_FALSE(lab.rotate(keymaster, options));
  };
  rotate_at(ProtectionLab::kThief, options_for(kDefenseOff));
  for (std::size_t i = 0; i < kRememberedLinksMax + 2 * kReadableEpochsMax; ++i) rotate_at(2, {});
  lab.world.start(ProtectionLab::kHonest);
  REQUIRE(lab.world.run_until([&] { return lab.all_agree(); }, 2min));
  const auto changes = lab.report(ProtectionLab::kHonest).changes;
  REQUIRE(changes.size() == 1);
  CHECK(changes[0].signer == "n2");
  CHECK_FALSE(changes[0].proven);
  lab.revoke_thief();
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.stated() == Protection{});
}

TEST_CASE("history: a full list loses no setback") {
  ProtectionLab lab(4, kAcceptsAny);
  ParameterHistory::Stored stored = lab.state(3).history.stored();
  stored.changes.assign(ParameterHistory::kChangesMax - 2 * kParameters.size(), {Parameter::epsilon, 5, 4});
  ParameterHistory history(stored);
  lab.change(ProtectionLab::kThief, options_for(kDefenseOff));
  history.follow(lab.state(3).ring, {});
  const auto& changes = history.stored().changes;
  const auto kept = std::ranges::find(changes, Parameter::defense, &ParameterChange::parameter);
  REQUIRE(kept != changes.end());
  CHECK(kept->is_unproven);
}

TEST_CASE("history: a thief that keeps changing needs no more room, and displaces no other change") {
  ProtectionLab lab(4, kAcceptsAny);
  lab.change(ProtectionLab::kHonest, options_for({.epsilon_exponent = 3}));
  for (std::uint32_t i = 0; i < 12; ++i) {
    lab.change(ProtectionLab::kThief, options_for({i % 2 == 0, 9'000 * (i % 5), 3, false}));
  }
  const auto changes = lab.report(3).changes;
  REQUIRE(changes.size() == 3);
  CHECK(changes[0].signer == "n0");
  lab.revoke_thief();
  lab.change(ProtectionLab::kHonest);
  CHECK(lab.stated() == Protection{.epsilon_exponent = 3});
}

TEST_CASE("history: the file opens only whole, in its own cluster, and with possible values") {
  ParameterHistory::Stored stored{.epoch = Epoch{7}, .changes = {{Parameter::beta, 100'000, 0, Epoch{5}}}};
  stored.changes[0].name = std::string(kMemberNameMax, 'k');
  stored.changes[0].is_revoked = true;
  stored.changes.resize(ParameterHistory::kChangesMax, stored.changes[0]);
  ByteVector file = encode_history({}, stored);
  CHECK(decode_history({}, file) == stored);
  CHECK_FALSE(decode_history(ClusterId{std::byte{1}}, file));
  file.pop_back();
  CHECK_FALSE(decode_history({}, file));
  stored.changes[0].before = kBetaMax + 1;
  CHECK_FALSE(decode_history({}, encode_history({}, stored)));
}

}  // namespace
}  // namespace quorumor::test
