// A member that signs new claims of itself without end, and what others of its own do not lose by that.
#include "membership/parts/limits/budgets.h"
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct ClaimsLab : DetectorLab {
  ClaimsLab() : DetectorLab(quiet(8)) {
    pass(200s);  // no claim of the set-up counts any more
    forget();
  }
  ByteVector claim(std::size_t who, std::uint64_t incarnation) {
    Core core = decode_core(Bytes(f.person(who).core_record).first(limits::kCoreContent)).value();
    core.at.incarnation = Incarnation{incarnation};
    return signed_by(who, SignDomain::core, to_vector(encode_core(core)));
  }
  std::uint64_t held(std::size_t who) { return member(who).core->core.at.incarnation.value; }
  std::size_t questions(std::size_t to, std::size_t about) const {
    std::size_t out = 0;
    for (const Heard& h : said(MessageKind::want, to)) {
      out +=
          static_cast<std::size_t>(std::count(h.wants.begin(), h.wants.end(), WantItem{RumorKind::core, id(about), 0}));
    }
    return out;
  }
};

}  // namespace

TEST_CASE("late claims: of a flood of new claims, few are verified, and the last word arrives all the same") {
  ClaimsLab lab;
  const std::uint64_t checks = lab.counters().signature_checks;
  std::uint64_t incarnation = 1;
  for (int i = 0; i < 100; ++i) lab.tell(1, RumorKind::core, lab.claim(2, ++incarnation));
  const std::uint32_t burst = budgets::kRefutations.burst();
  CHECK(lab.counters().signature_checks - checks == burst);
  CHECK(lab.held(2) == 1 + burst);
  CHECK(lab.impl.late.size() == 1);
  // The flood ends. As soon as the budget allows a claim, the origin is asked for its newest.
  REQUIRE(lab.pass_until([&] { return lab.questions(2, 2) > 0; }, 30s));
  lab.tell(2, RumorKind::core, lab.claim(2, incarnation));
  CHECK(lab.held(2) == incarnation);
}

TEST_CASE("late claims: a member that refutes is heard though a flood in its name has used up its budget of claims") {
  ClaimsLab lab;
  for (std::uint64_t i = 2; i < 100; ++i) {
    lab.tell(1, RumorKind::core, lab.claim(2, i));
    lab.pass(1s);  // so that refutations are left
  }
  const std::uint64_t last = lab.held(2);
  REQUIRE(last < 99);
  lab.accuse(lab.observers_of(2).at(0), 2);
  REQUIRE(lab.state(2) == MemberState::suspect);
  lab.tell(1, RumorKind::core, lab.claim(2, 100));
  CHECK(lab.held(2) == 100);
  CHECK(lab.state(2) == MemberState::alive);
}

TEST_CASE("late claims: a member that passes a flood on is believed what it says of others, and of itself") {
  ClaimsLab lab;
  for (std::uint64_t i = 2; i < 50; ++i) lab.tell(1, RumorKind::core, lab.claim(2, i));
  for (const std::size_t other : {3U, 4U, 1U}) {
    lab.tell(1, RumorKind::core, lab.claim(other, 2));
    CHECK(lab.held(other) == 2);
  }
}

TEST_CASE("late claims: forged claims use up nothing of the member in whose name they come") {
  ClaimsLab lab;
  for (std::uint64_t i = 2; i < 50; ++i) {
    ByteVector forged = lab.claim(2, i);
    forged.back() ^= std::byte{1};
    lab.tell(3 + i % 4, RumorKind::core, forged);
  }
  REQUIRE(lab.held(2) == 1);
  for (std::uint64_t i = 100; i < 100 + budgets::kRefutationsInFlood; ++i) {
    lab.tell(1, RumorKind::core, lab.claim(2, i));
    CHECK(lab.held(2) == i);
  }
}

TEST_CASE("late claims: above its budget a member's own claims are believed where it brings them, and not passed on") {
  ClaimsLab lab;
  std::uint64_t incarnation = 1;
  const auto is_passed_on = [&] {  // what the node says next, to anybody
    lab.forget();
    lab.pass(2s);
    return std::any_of(lab.heard.begin(), lab.heard.end(), [](const Heard& h) { return h.carries(RumorKind::core); });
  };
  for (std::uint32_t i = 0; i < budgets::kClaims.burst(); ++i) {
    lab.tell(2, RumorKind::core, lab.claim(2, ++incarnation));
    CHECK(lab.held(2) == incarnation);
    if (i == 0) CHECK(is_passed_on());
    lab.pass(1s);
  }
  lab.pass(5s);
  for (int i = 0; i < 5; ++i) {
    lab.tell(2, RumorKind::core, lab.claim(2, ++incarnation));
    CHECK(lab.held(2) == incarnation);
  }
  CHECK_FALSE(is_passed_on());
}

TEST_CASE("late claims: nobody is asked more than a few times for a claim that does not come") {
  ClaimsLab lab;
  for (std::uint64_t i = 2; i < 50; ++i) lab.tell(1, RumorKind::core, lab.claim(2, i));
  lab.forget();
  lab.pass(120s);
  std::size_t questions = 0;
  for (std::size_t to = 1; to < lab.size(); ++to) questions += lab.questions(to, 2);
  CHECK(questions == LateClaims::kTries);
  CHECK(lab.impl.late.size() == 0);
}

TEST_CASE("accusations: what an accuser says again has a budget; what it says first, and what others say, has none") {
  DetectorLab lab(DetectorLab::quiet(40));
  const auto checks_of = [&](std::size_t accuser, std::size_t subject, std::uint64_t generation) {
    const auto before = lab.counters().signature_checks;
    const Coordinate& at = lab.member(subject).core->core.at;
    Accusation a;
    a.accuser = lab.id(accuser);
    a.serial = Serial{1};
    a.generation = Generation{generation};
    a.epochs = {Epoch{1}};
    a.subjects = {{lab.id(subject), at.generation, at.incarnation}};
    lab.tell(1, RumorKind::accusation, lab.signed_by(accuser, SignDomain::accusation, encode_accusation(a)));
    return lab.counters().signature_checks - before;
  };
  const auto observers = lab.observers_of(2);
  REQUIRE(observers.size() > 2);
  std::uint64_t checked = 0;
  for (std::uint64_t again = 1; again <= 100; ++again) checked += checks_of(observers[0], 2, again);
  CHECK(checked == 1 + budgets::kAccusations.burst());
  CHECK(checks_of(observers[1], 2, 1) == 1);
  std::size_t other = 3;  // of another member whose observer it is
  while (other == observers[0] || !lab.impl.state.policy->rank_of(lab.id(other), lab.id(observers[0]), Epoch{1}))
    ++other;
  CHECK(checks_of(observers[0], other, 200) == 1);
}

TEST_CASE("a member whose claim did not come behind its credential is asked about, for half a minute") {
  DetectorLab lab(6);
  lab.impl.erase(lab.member(5));
  lab.tell(1, RumorKind::credential, lab.f.person(5).credential_record);
  const auto questions = [&] {
    std::size_t out = 0;
    for (const Heard& h : lab.heard) {
      out +=
          static_cast<std::size_t>(std::count(h.wants.begin(), h.wants.end(), WantItem{RumorKind::core, lab.id(5), 0}));
    }
    return out;
  };
  lab.pass(10s);
  CHECK(questions() >= 8);  // one a period
  lab.pass(30s);
  lab.heard.clear();
  lab.pass(10s);
  CHECK(questions() == 0);
}

TEST_CASE("claims: in a new term, a former claim's higher serial does not bring an ended process back") {
  ClaimsLab lab;
  lab.move_on(2, true);
  const Coordinate held = lab.member(2).core->core.at;
  HeldCredential listed(lab.member(2).credential->whole(), lab.member(2).credential->record);
  listed.credential.serial = Serial{held.serial.value + 2};  // as after two successions
  lab.member(2).credential = std::move(listed);
  lab.act([](Impl& i) { i.transitions.on_term(); });
  Core core = lab.member(2).core->whole();
  core.at = {Serial{held.serial.value + 1}, Generation{held.generation.value - 1}, Incarnation{1}};
  lab.tell(1, RumorKind::core, lab.signed_by(2, SignDomain::core, to_vector(encode_core(core))));
  CHECK(lab.member(2).core->core.at == held);
}

TEST_CASE("late claims: a peer that calls a member departed cannot use up that member's refutation") {
  for (const MemberState state : {MemberState::dead, MemberState::unreachable}) {
    ClaimsLab lab;
    lab.impl.transitions.hold_gone(lab.member(2), state, lab.f.now());
    REQUIRE(lab.state(2) == state);
    const ByteVector refutation = lab.claim(2, 2);
    lab.impl.intake.take_departed({RumorKind::core, refutation, {}});
    CHECK(lab.state(2) == state);
    lab.tell(1, RumorKind::core, refutation);
    CHECK(lab.state(2) == MemberState::alive);
  }
}

TEST_CASE("late claims: the body of an omitted member is stored, but not forwarded") {
  ClaimsLab lab;
  lab.member(2).body.reset();
  lab.impl.transitions.hold_gone(lab.member(2), MemberState::dead, lab.f.now());
  lab.impl.state.table.set_omitted(lab.member(2), true);
  const std::uint64_t pushes = lab.impl.state.queue.pushes();
  CHECK(lab.impl.intake.take({RumorKind::body, lab.f.person(2).body_record, {}}) == IntakeResult::accepted);
  CHECK(lab.impl.state.queue.pushes() == pushes);
}
