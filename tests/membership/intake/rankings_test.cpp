// What a liar's word makes a node compute: nothing before its signature, and little at once after it.
#include "defense/quorum/quorum_policy.h"
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr std::size_t kMembers = 300;

struct RankingsLab : DetectorLab {
  RankingsLab() : DetectorLab(setup()) {}
  static FixtureSetup setup() {
    FixtureSetup out = quiet(kMembers);
    out.endpoint = [](std::size_t i) {
      return Endpoint::v4(10, static_cast<std::uint8_t>(i / 250), static_cast<std::uint8_t>(i % 250), 1, 7947);
    };
    return out;
  }
  // Subjects that nobody has been ranked for, and that the accuser is near to.
  std::vector<AccusedSubject> fresh(std::size_t accuser, std::size_t count) {
    std::vector<AccusedSubject> out;
    for (std::size_t i = 1; i < kMembers && out.size() < count; ++i) {
      if (i == accuser || impl.state.policy->hashes_to_rank(id(i)) == 0) continue;
      if (!impl.state.policy->is_near(id(i), id(accuser))) continue;
      const Coordinate& at = member(i).core->core.at;
      out.push_back({id(i), at.generation, at.incarnation});
    }
    REQUIRE(out.size() == count);
    return out;
  }
  std::size_t ranked(const std::vector<AccusedSubject>& subjects) {
    return static_cast<std::size_t>(std::count_if(subjects.begin(), subjects.end(), [&](const AccusedSubject& s) {
      return impl.state.policy->hashes_to_rank(s.id) == 0;
    }));
  }
  std::size_t held(const std::vector<AccusedSubject>& subjects, std::size_t accuser) {
    return static_cast<std::size_t>(std::count_if(subjects.begin(), subjects.end(), [&](const AccusedSubject& s) {
      const auto& w = impl.state.table.find(s.id)->evidence().witnesses();
      return std::any_of(w.begin(), w.end(), [&](const Witness& x) { return x.accuser == id(accuser); });
    }));
  }
};

}  // namespace

TEST_CASE("rankings: an accusation that its accuser did not sign has nobody ranked") {
  RankingsLab lab;
  const auto subjects = lab.fresh(5, limits::kAccusedSubjects);
  ByteVector record = lab.accusation(5, subjects);
  record.back() ^= std::byte{1};
  const auto checks = lab.counters().signature_checks;
  lab.tell(1, RumorKind::accusation, record);
  CHECK(lab.counters().signature_checks == checks + 1);
  CHECK(lab.ranked(subjects) == 0);
  CHECK(lab.impl.intake.rankings().waiting() == 0);
}

TEST_CASE("rankings: of a datagram's 24 subjects few are ranked at once, the others soon, and none is forgotten") {
  RankingsLab lab;
  const auto subjects = lab.fresh(5, limits::kAccusedSubjects);
  std::size_t worth = 0;
  lab.tell(1, RumorKind::accusation, lab.accusation(5, subjects));
  const std::size_t at_once = lab.ranked(subjects);
  CHECK(at_once <= Rankings::kHashesAtOnce / (kMembers - 5));
  CHECK(at_once > 0);
  CHECK(lab.impl.intake.rankings().waiting() == subjects.size() - at_once);
  lab.pass(100ms);
  CHECK(lab.impl.intake.rankings().waiting() == 0);
  CHECK(lab.ranked(subjects) == subjects.size());
  Witness witness;
  witness.accuser = lab.id(5);
  witness.epochs = {Epoch{1}};
  for (const auto& s : subjects) worth += lab.impl.state.policy->may_count(s.id, witness) ? 1 : 0;
  CHECK(worth > 0);
  CHECK(worth < subjects.size());  // some of them it is near to, and does not rank for
  CHECK(lab.held(subjects, 5) == worth);
}

TEST_CASE("rankings: what waits already is not verified again, however many members pass it on") {
  RankingsLab lab;
  lab.tell(1, RumorKind::accusation, lab.accusation(5, lab.fresh(5, limits::kAccusedSubjects)));  // uses up the pace
  const auto subjects = lab.fresh(6, 1);
  const ByteVector crash = lab.accusation(6, subjects);
  const auto checks = lab.counters().signature_checks;
  for (std::size_t teller = 1; teller < 5; ++teller) lab.tell(teller, RumorKind::accusation, crash);
  CHECK(lab.counters().signature_checks == checks + 1);
  lab.pass(100ms);
  CHECK(lab.ranked(subjects) == 1);
}

TEST_CASE("rankings: a hint has nobody ranked beyond the pace either, and is obeyed later") {
  RankingsLab lab;
  const auto liar = lab.fresh(5, limits::kAccusedSubjects);
  lab.tell(1, RumorKind::accusation, lab.accusation(5, liar));  // the pace is used up
  REQUIRE(lab.impl.intake.rankings().waiting() > 0);
  // A subject that this node observes; what says so is asked of another node's policy, not to have it ranked here.
  QuorumPolicy other(lab.id(0));
  for (std::size_t i = 0; i < kMembers; ++i) other.on_state(lab.id(i), MemberState::alive);
  other.on_live(kMembers, lab.f.now());
  other.on_ring(lab.impl.state.ring);
  std::size_t subject = 0;
  for (std::size_t i = 8; i < kMembers && subject == 0; ++i) {  // 7 will ask
    const bool fresh = lab.impl.state.policy->hashes_to_rank(lab.id(i)) > 0;
    if (fresh && other.rank_of(lab.id(i), lab.id(0), Epoch{1})) subject = i;
  }
  REQUIRE(subject != 0);
  lab.forget();
  lab.hint(7, subject);
  CHECK(lab.said(MessageKind::ping, subject).empty());
  lab.pass(200ms);
  CHECK(lab.said(MessageKind::ping, subject).size() == 1);
}

TEST_CASE("rankings: who waits is bounded, of one accuser and in all, and the most accused come first") {
  RankingsLab lab;
  auto& state = lab.impl.state;
  Rankings rankings(state);
  const auto bearer = [&](std::size_t accuser) {
    auto out = std::make_shared<Bearer>();
    out->witness.accuser = lab.id(accuser);
    return out;
  };
  const auto subject = [](std::uint32_t i) {
    AccusedSubject out;
    store_le(out.id.data(), i);
    out.id.back() = std::byte{1};
    return out;
  };
  const auto liar = bearer(1);
  std::size_t taken = 0;
  for (std::uint32_t i = 0; i < 100; ++i) taken += rankings.wait(subject(i), liar) ? 1 : 0;
  CHECK(taken == Rankings::kOfOneMost);
  CHECK(rankings.wait(subject(7), bearer(2)));
  CHECK(rankings.wait(subject(50), bearer(2)));
  CHECK(rankings.wait(subject(50), bearer(3)));
  CHECK(rankings.wait(subject(50), bearer(4)));
  rankings.wait_to_probe(subject(60));
  lab.act([&](Impl&) {
    auto first = rankings.take();
    REQUIRE(first.has_value());
    CHECK(first->subject == subject(50));
    CHECK(first->bearers.size() == 3);
    CHECK_FALSE(rankings.take().has_value());  // one ranking a call
    REQUIRE(rankings.next_deadline().has_value());
    CHECK(*rankings.next_deadline() > state.now);
  });
  lab.f.advance(1s);
  lab.act([&](Impl&) { CHECK(rankings.take()->subject == subject(7)); });
  for (std::size_t accuser = 2; accuser < 290; ++accuser) {
    rankings.wait(subject(static_cast<std::uint32_t>(1000 + accuser)), bearer(accuser));
  }
  CHECK(rankings.waiting() == Rankings::kSubjectsMost);
  lab.f.advance(11s);  // nobody waits for ever
  lab.act([&](Impl&) { CHECK_FALSE(rankings.take().has_value()); });
  CHECK(rankings.waiting() == 0);
  CHECK(rankings.wait(subject(1), liar));  // and what lapsed is counted no more
}

TEST_CASE("a datagram's first forged signature is the last one that is looked at") {
  RankingsLab lab;
  Message m = lab.blank(MessageKind::want);
  std::vector<ByteVector> cores;
  for (std::size_t i = 10; i < 14; ++i) {
    Core core = lab.member(i).core->whole();
    core.at.incarnation = Incarnation{9};
    cores.push_back(lab.signed_by(1, SignDomain::core, to_vector(encode_core(core))));
  }
  for (const ByteVector& core : cores) m.rumors.push_back({RumorKind::core, core, {}});
  const auto checks = lab.counters().signature_checks;
  lab.say(1, m);
  CHECK(lab.counters().signature_checks == checks + 1);
}
