// An overloaded node that loses most of its cluster.
#include "membership/load/triage.h"

#include "membership/load/overload.h"
#include "support/labs/detector_lab.h"

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct TriageLab : DetectorLab {
  static constexpr std::size_t kMembers = 24, kSurvivors = 8;

  TriageLab() : DetectorLab(kMembers) { nacks = true; }
  Triage& triage() { return impl.state.services.get<Triage>(); }
  // These stalls keep the patience at two periods.
  void lag_for(int periods) {
    for (int i = 0; i < periods; ++i) {
      impl.state.services.get<Overload>().on_late(250ms);
      pass(1s);
    }
  }
  void lose_most() {
    for (std::size_t i = kSurvivors; i < kMembers; ++i) answers.erase(i);
    for (std::size_t i = kSurvivors; i < kSurvivors + 3; ++i) accuse(observers_of(i)[0], i);
  }
  void enter_triage() {
    lag_for(2);
    lose_most();
    for (int period = 0; period < 10 && !triage().is_on(); ++period) lag_for(1);
    REQUIRE(triage().is_on());
    forget();
  }
  bool has_accused(std::size_t subject) {
    return std::ranges::count(member(subject).evidence().witnesses(), id(0), &Witness::accuser) != 0;
  }
};

}  // namespace

TEST_CASE("triage: needs both a lag and a mass loss") {
  TriageLab lab;
  SUBCASE("a lag and one loss") {
    lab.answers.erase(9);
    lab.accuse(lab.observers_of(9)[0], 9);
    lab.lag_for(10);
  }
  SUBCASE("a mass loss without a lag") {
    lab.lose_most();
    lab.pass(10s);
  }
  CHECK(!lab.triage().is_on());
}

TEST_CASE("triage: without a quorum, all lost members fail after about one dial each, and triage ends") {
  TriageLab lab;
  lab.enter_triage();
  lab.lag_for(40);
  for (std::size_t i = 1; i < TriageLab::kMembers; ++i) {
    CAPTURE(i);
    const bool is_lost = i >= TriageLab::kSurvivors;
    CHECK(lab.member(i).is_failed() == is_lost);
    if (!is_lost) CHECK(!lab.has_accused(i));
  }
  std::size_t dials = 0;  // syncs and the idle connection dial too
  for (std::size_t i = TriageLab::kSurvivors; i < TriageLab::kMembers; ++i) {
    dials += static_cast<std::size_t>(std::ranges::count(lab.dials, lab.f.person(i).endpoint, &StreamRequest::to));
  }
  CHECK(dials < 2 * (TriageLab::kMembers - TriageLab::kSurvivors));
  lab.lag_for(30 + Triage::kHold);
  CHECK(!lab.triage().is_on());
}

TEST_CASE("triage: silent members get nothing but pings") {
  TriageLab lab;
  lab.enter_triage();
  lab.lag_for(3);
  lab.forget();
  lab.lag_for(20);
  CHECK(!lab.said(MessageKind::relay).empty());
  const auto is_wasted = [](const Heard& h) { return h.to >= TriageLab::kSurvivors && h.kind != MessageKind::ping; };
  CHECK(std::ranges::count_if(lab.heard, is_wasted) == 0);
}

TEST_CASE("triage: a slow member remains a relay, and for last probes until it misses a whole probe") {
  TriageLab lab;
  lab.enter_triage();
  const Member& slow = lab.member(2);
  lab.f.advance(1ms);
  lab.say(1, lab.blank(MessageKind::want));
  lab.contact(2).unanswered_since = lab.f.now();
  CHECK(!lab.triage().avoids_relay(slow, ProbeKind::verify));
  lab.contact(2).last_heard = lab.f.now() - 4s;
  lab.contact(2).unanswered_since = lab.f.now() - 3s;
  CHECK(lab.triage().avoids_relay(slow, ProbeKind::verify));
  CHECK(!lab.triage().avoids_relay(slow, ProbeKind::last));
}

TEST_CASE("triage: a member that answered by stream is dialled in every probe, and old misses accuse nobody") {
  TriageLab lab;
  lab.lag_for(2);
  lab.contact(20).answers = AnswerPath::stream;
  lab.answers.erase(20);
  lab.enter_triage();
  lab.lag_for(25);
  CHECK(!lab.triage().has_dialled(lab.member(20)));
  REQUIRE(lab.triage().has_dialled(lab.member(21)));
  lab.f.advance(15s);
  lab.say(1, lab.blank(MessageKind::want));
  CHECK(lab.triage().has_dialled(lab.member(21)));
  CHECK(!lab.triage().is_verified(lab.member(21)));
}

TEST_CASE("triage: a member that was just heard takes nothing from the budget") {
  TriageLab lab;
  lab.enter_triage();
  lab.triage().on_period([](const Member&) { return false; });
  lab.say(2, lab.blank(MessageKind::want));
  CHECK(!lab.triage().admit_probe(lab.member(2)));
}

TEST_CASE("triage: a long lag keeps probes at the smallest budget") {
  TriageLab lab;
  lab.enter_triage();
  for (int period = 0; period < 6; ++period) {
    const std::size_t before = lab.impl.probes.running();
    lab.lag_for(1);
    CHECK(lab.impl.probes.running() <= before + Triage::kBudgetMin / Triage::kDialCost + 1);  // and the cycle's probe
  }
}

TEST_CASE("triage: a frame from a member voids its miss, and the accusation that waits for its batch") {
  TriageLab lab;
  lab.enter_triage();
  const auto pending = [&] {
    const bool waits = lab.impl.accuser.next_deadline() > lab.f.now() + 1200ms;
    for (std::size_t i = TriageLab::kSurvivors; waits && i < TriageLab::kMembers; ++i) {
      const Member& m = lab.member(i);
      if (lab.triage().has_dialled(m) && lab.observes(0, i) && !lab.impl.accuser.owes(m) && !lab.has_accused(i))
        return i;
    }
    return std::size_t{0};
  };
  REQUIRE(lab.pass_until([&] { return pending() != 0; }, 20s));
  const std::size_t subject = pending();
  lab.pass(1ms);
  lab.answers.insert(subject);
  lab.say(subject, lab.blank(MessageKind::want));
  CHECK(!lab.triage().has_dialled(lab.member(subject)));
  lab.lag_for(10);
  CHECK(!lab.has_accused(subject));
}
