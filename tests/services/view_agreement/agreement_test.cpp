// The actions of one voter among four, of which one may lie.
#include "services/views/agreement/agreement.h"

#include <doctest/doctest.h>

namespace quorumor::agreement {
namespace {

constexpr Digest kA{std::byte{1}}, kB{std::byte{2}};
constexpr std::optional<Digest> kNil;
constexpr Voter kOwnVoter = 3;

// The proposer of round r is voter r mod 4.
struct Lone : Host {
  Voter proposer(Round round) const override { return round % 4; }
  bool is_failed(Voter voter) const override { return failed == voter; }
  bool has_change() const override { return change.has_value(); }
  std::optional<Digest> candidate() override { return change; }
  Judgement judge(const Digest&) override { return judgement; }

  Actions step(Duration after = 0s) {
    now += after;
    Actions actions = machine.advance(now, *this);
    if (actions.store) disk = *actions.store;
    return actions;
  }
  void hear(std::initializer_list<Voter> voters, Round round, Phase phase, std::optional<Digest> value) {
    for (const Voter voter : voters) machine.on_vote({voter, round, phase, value});
  }
  void restart() { machine = Agreement(kSettings, disk); }
  void lock_a_and_enter(Round round) {
    machine.on_proposal({0, kA});
    hear({0, 1}, 0, Phase::kPrevote, kA);
    step();
    REQUIRE(disk.locked == Backed{0, kA});
    hear({0, 1}, round, Phase::kPrevote, kNil);
    step();
    REQUIRE(disk.round == round);
  }

  static constexpr Settings kSettings{.voters = 4, .liars = 1, .quorum = quorum_of(4, 1), .self = kOwnVoter};
  Agreement machine{kSettings};
  Durable disk;
  Instant now{};
  std::optional<Digest> change = kA;
  std::optional<Voter> failed;
  Judgement judgement = Judgement::kGood;
};

std::vector<Vote> own(Round round, Phase phase, std::optional<Digest> value) {
  return {{kOwnVoter, round, phase, value}};
}

TEST_CASE("two quorums share an honest voter, and the honest voters are a quorum") {
  for (std::uint32_t voters = 1; voters <= 300; ++voters) {
    for (std::uint32_t liars = 0; 3 * liars + 1 <= voters; ++liars) {
      const std::uint32_t quorum = quorum_of(voters, liars);
      if (2 * quorum <= voters + liars || quorum > voters - liars) FAIL(voters << " voters, " << liars << " liars");
    }
  }
  CHECK(quorum_of(3, 0) == 2);
  CHECK(quorum_of(100, 10) == 56);
}

TEST_CASE_FIXTURE(Lone, "a voter prevotes, locks and decides, and stores each vote first") {
  machine.on_proposal({0, kA});
  CHECK(step().votes == own(0, Phase::kPrevote, kA));
  CHECK(disk.prevote == own(0, Phase::kPrevote, kA)[0]);
  hear({0}, 0, Phase::kPrevote, kA);
  CHECK(step().votes.empty());
  hear({1}, 0, Phase::kPrevote, kA);
  CHECK(step().votes == own(0, Phase::kPrecommit, kA));
  CHECK(disk.locked == Backed{0, kA});
  hear({0}, 0, Phase::kPrecommit, kA);
  CHECK_FALSE(step().decision);
  hear({1}, 0, Phase::kPrecommit, kA);
  CHECK(step().decision == Backed{0, kA});
  CHECK_FALSE(step().decision);
  CHECK_FALSE(machine.next_timeout());
}

TEST_CASE_FIXTURE(Lone, "liars alone neither wake a voter nor move its round") {
  change.reset();
  machine.on_proposal({0, kA});
  hear({0}, 1000, Phase::kPrevote, kA);
  CHECK(step().votes.empty());
  CHECK_FALSE(machine.next_timeout());
  hear({1}, 7, Phase::kPrevote, kA);
  step();
  CHECK(disk.round == 7);
}

TEST_CASE_FIXTURE(Lone, "a value without evidence gets nil, unless it had a quorum of prevotes") {
  judgement = Judgement::kNotYet;
  machine.on_proposal({0, kB});
  CHECK(step().votes.empty());
  CHECK(step(2 * kSettings.timeout).votes == own(0, Phase::kPrevote, kNil));
  hear({0, 1}, 1, Phase::kPrevote, kNil);
  machine.on_proposal({1, kB, 0});
  step();
  CHECK(disk.prevote == own(1, Phase::kPrevote, kB)[0]);
}

TEST_CASE_FIXTURE(Lone, "nobody waits for a failed proposer") {
  failed = 0;
  CHECK(step().votes == own(0, Phase::kPrevote, kNil));
}

TEST_CASE_FIXTURE(Lone, "a lock holds across a restart, until a later quorum releases it") {
  lock_a_and_enter(2);
  restart();
  SUBCASE("a new value") {
    machine.on_proposal({2, kB});
    step();
    step(1min);
    CHECK(disk.prevote == own(2, Phase::kPrevote, kNil)[0]);
  }
  SUBCASE("a value with a later quorum") {
    machine.on_proposal({2, kB, 1});
    CHECK(step().votes == own(2, Phase::kPrevote, kB));
  }
}

TEST_CASE_FIXTURE(Lone, "a locked proposer proposes its valid value, and not its candidate") {
  change = kB;
  lock_a_and_enter(3);
  CHECK(disk.proposal == Proposal{3, kA, 0});
}

TEST_CASE_FIXTURE(Lone, "a restarted voter repeats its vote and casts no other") {
  machine.on_proposal({0, kA});
  step();
  restart();
  machine.on_proposal({0, kB});
  CHECK(step().votes.empty());
  CHECK(step(kSettings.timeout).votes == own(0, Phase::kPrevote, kA));
}

TEST_CASE_FIXTURE(Lone, "a late round repeats its votes after four base timeouts") {
  for (Round round = 1; round <= 40; ++round) {
    hear({0, 1}, round, Phase::kPrevote, kNil);
    step();
  }
  REQUIRE(disk.round == 40);
  CHECK(step(3 * kSettings.timeout).votes.empty());
  CHECK(!step(kSettings.timeout).votes.empty());
}

TEST_CASE_FIXTURE(Lone, "after a pause, only rounds with a late proposal have lengthened the timeout") {
  bool is_late = false;
  SUBCASE("proposals were refused") {}
  SUBCASE("proposals came late") { is_late = true; }
  judgement = Judgement::kNotYet;
  change.reset();
  for (Round round = 0; round < 20; ++round) {
    if (!is_late) machine.on_proposal({round, kB});
    hear({0, 1}, round, Phase::kPrevote, kNil);
    step();
    step(10s);
    if (is_late) machine.on_proposal({round, kB});
    hear({0, 1}, round, Phase::kPrecommit, kNil);
    step();
  }
  REQUIRE(disk.round == 20);
  REQUIRE(!machine.next_timeout());
  change = kA;
  step();
  CHECK(step(2 * kSettings.timeout).votes.empty() == is_late);
}

TEST_CASE_FIXTURE(Lone, "the first of two contradicting messages stays") {
  CHECK(machine.on_vote({0, 0, Phase::kPrevote, kA}) == Intake::kHeld);
  CHECK(machine.on_vote({0, 0, Phase::kPrevote, kA}) == Intake::kIgnored);
  CHECK(machine.on_vote({0, 0, Phase::kPrevote, kB}) == Intake::kContradiction);
  CHECK(machine.holds({0, 0, Phase::kPrevote, kA}));
  CHECK(machine.on_proposal({0, kA}) == Intake::kHeld);
  CHECK(machine.on_proposal({0, kB}) == Intake::kContradiction);
  CHECK(machine.on_vote({4, 0, Phase::kPrevote, kA}) == Intake::kIgnored);
}

TEST_CASE_FIXTURE(Lone, "a flood of rounds leaves few votes") {
  for (Round round = 0; round < 100; ++round) hear({0}, round, Phase::kPrevote, kA);
  int held = 0;
  for (Round round = 0; round < 100; ++round) held += machine.holds({0, round, Phase::kPrevote, kA}) ? 1 : 0;
  CHECK(held == 3);  // the current round, the next, and the voter's highest
}

}  // namespace
}  // namespace quorumor::agreement
