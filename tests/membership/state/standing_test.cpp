// Who ranks and who counts: when the dead lapse, what a candidate is worth, who comes back.
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr Duration kRankAfter = 10min;

struct StandingLab : DetectorLab {
  // The watch has a period a minute, so that an hour is soon over.
  explicit StandingLab(std::size_t members) : DetectorLab(quiet(members)) {}
  void set(std::size_t i, MemberState state) {
    if (state >= MemberState::unreachable) answers.erase(i);
    act([&](Impl& core) {
      Member& m = member(i);
      const Standing::Part before = Standing::part_of(m);
      core.state.table.set_state(m, state, core.state.now);
      core.transitions.standing().on_state(m, before);
    });
  }
  bool lapsed(std::size_t i) { return member(i).lapsed; }
  // For anybody.
  bool ranks(std::size_t i) {
    for (std::size_t subject = 1; subject < 7; ++subject) {
      if (subject != i && observes(i, subject)) return true;
    }
    return false;
  }
  std::size_t live() const { return impl.state.live; }
  std::size_t n() const { return impl.state.policy->quorum().basis; }
  // One that nobody has told this node of so far, and that did not count in the last hour.
  void make_newcomer(std::size_t i) {
    set(i, MemberState::unknown);
    pass(70min);
  }
};

}  // namespace

TEST_CASE("standing: the longest dead makes room for a newcomer, and no more than one does") {
  StandingLab lab(8);
  lab.make_newcomer(7);
  REQUIRE(lab.n() == 7);
  for (const std::size_t i : {3U, 2U, 4U}) {
    lab.set(i, MemberState::dead);
    lab.pass(1s);
  }
  CHECK(lab.live() == 4);
  for (const std::size_t i : {2U, 3U, 4U}) CHECK(!lab.lapsed(i));  // n members rank: nobody is in anybody's way

  lab.set(7, MemberState::alive);
  CHECK(lab.lapsed(3));
  CHECK(!lab.lapsed(2));
  CHECK(!lab.lapsed(4));
  CHECK(lab.n() == 7);  // and k is not lowered
  CHECK(lab.live() == 5);

  lab.move_on(3);  // it was not dead after all: it ranks at once, and now the next has to go
  CHECK(lab.state(3) == MemberState::alive);
  CHECK(!lab.lapsed(3));
  CHECK(lab.live() == 6);
  CHECK(lab.lapsed(2));
  CHECK(!lab.lapsed(4));
}

TEST_CASE("standing: who is unreachable makes room for nobody, and a partition lets nobody lapse") {
  StandingLab lab(8);
  lab.make_newcomer(7);
  for (const std::size_t i : {2U, 3U, 4U, 5U, 6U}) lab.set(i, i < 6 ? MemberState::unreachable : MemberState::dead);
  CHECK(lab.live() == 2);
  for (std::size_t i = 2; i < 7; ++i) CHECK(!lab.lapsed(i));
  lab.set(7, MemberState::alive);
  for (std::size_t i = 2; i < 6; ++i) CHECK(!lab.lapsed(i));
  CHECK(lab.lapsed(6));
}

TEST_CASE(
    "standing: who is dead, left, or unreachable and unheard for rank_after lapses, and ranks again when it is back") {
  StandingLab lab(8);
  lab.set(2, MemberState::dead);
  lab.set(3, MemberState::unreachable);
  lab.set(4, MemberState::unreachable);
  lab.set(5, MemberState::left);
  lab.pass(kRankAfter / 2);
  lab.contact(4).last_heard = lab.f.now();
  lab.pass(kRankAfter / 2 - 1s);
  for (std::size_t i = 2; i < 6; ++i) CHECK(!lab.lapsed(i));
  lab.pass(61s);
  for (const std::size_t i : {2U, 3U, 5U}) CHECK(lab.lapsed(i));
  CHECK(!lab.lapsed(4));
  const Stats stats = lab.f.node().stats();
  CHECK(stats.lapsed == 3);
  CHECK(stats.by_state[static_cast<std::size_t>(MemberState::dead)] == 0);
  CHECK(stats.by_state[static_cast<std::size_t>(MemberState::unreachable)] == 1);
  CHECK(stats.by_state[static_cast<std::size_t>(MemberState::left)] == 0);
  CHECK(!lab.ranks(3));
  lab.pass(kRankAfter / 2);
  CHECK(lab.lapsed(4));

  lab.move_on(3);  // this node accused it meanwhile, and it refutes that
  CHECK(lab.state(3) == MemberState::alive);
  CHECK(!lab.lapsed(3));
  CHECK(lab.ranks(3));
}

TEST_CASE("standing: a candidate counts until this node's own first failed probe, and leaves no trace in n") {
  StandingLab lab(8);
  lab.make_newcomer(7);
  REQUIRE(lab.n() == 7);
  lab.member(7).met = false;
  lab.set(7, MemberState::alive);
  CHECK(lab.n() == 8);
  CHECK(lab.live() == 8);
  CHECK(lab.ranks(7));
  CHECK(alive_members(lab.impl.state.table) == 8);
  CHECK(lab.impl.state.policy->basis() == 7);

  lab.answers.erase(7);
  lab.act([&](Impl& i) { REQUIRE(i.probes.begin(lab.member(7), ProbeKind::first)); });
  lab.pass(3s);
  CHECK(lab.counters().accusations_signed == 0);
  CHECK(lab.state(7) == MemberState::alive);
  CHECK(lab.lapsed(7));
  CHECK(lab.n() == 7);
  CHECK(lab.live() == 7);
  CHECK(!lab.ranks(7));
  CHECK(alive_members(lab.impl.state.table) == 7);  // nor is a rotation waited for by it
  CHECK(lab.impl.transitions.syncs_to_declare() == 3);

  lab.say(7, lab.blank(MessageKind::want));
  CHECK(!lab.lapsed(7));
  CHECK(lab.n() == 8);
  CHECK(lab.ranks(7));
  CHECK(lab.impl.state.policy->basis() == 8);
}

TEST_CASE("standing: a candidate that is dead before it was met never ranks; a newer core of it is reason enough") {
  StandingLab lab(8);
  lab.make_newcomer(7);
  lab.member(7).met = false;
  lab.set(7, MemberState::alive);
  lab.set(7, MemberState::dead);
  CHECK(lab.lapsed(7));
  CHECK(lab.n() == 7);
  lab.move_on(7);
  CHECK(lab.state(7) == MemberState::alive);
  CHECK(!lab.lapsed(7));
  CHECK(lab.n() == 8);
}

TEST_CASE("silence: nobody stays alive whom nobody hears, though its observers say nothing") {
  DetectorLab lab(32);
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  lab.act([&](Impl& i) { REQUIRE(i.probes.begin(lab.member(subject), ProbeKind::cycle)); });
  const Instant began = lab.f.now();
  const Duration window = lab.impl.transitions.window_min();
  REQUIRE(lab.pass_until([&] { return lab.state(subject) == MemberState::unreachable; }, 8 * window));
  CHECK(lab.f.now() - began >= 6 * window);
  CHECK(lab.reason(Event::Kind::member_unreachable) == Transitions::kUnheard);
  CHECK(lab.count(Event::Kind::member_suspect) == 0);

  SUBCASE("one frame ends it") {
    lab.say(subject, lab.blank(MessageKind::want));
    CHECK(lab.state(subject) == MemberState::alive);
    CHECK(lab.reason(Event::Kind::member_alive) == "heard again");
  }
  SUBCASE("accusations that come after all lead to a last probe, and to its death") {
    const auto observers = lab.observers_of(subject);
    for (std::size_t i = 0; i < 4; ++i) lab.accuse(observers[i], subject);
    CHECK(lab.pass_until([&] { return lab.state(subject) == MemberState::dead; }, 2 * window));
    CHECK(lab.counters().last_probes == 1);
  }
}

TEST_CASE("silence: anything that is heard, and a newer core, begin it anew") {
  for (const bool heard : {true, false}) {
    DetectorLab lab(32);
    const std::size_t subject = lab.subject(false);
    lab.answers.erase(subject);
    lab.act([&](Impl& i) { REQUIRE(i.probes.begin(lab.member(subject), ProbeKind::cycle)); });
    const Duration window = lab.impl.transitions.window_min();
    lab.pass(5 * window);
    if (heard) {
      lab.say(subject, lab.blank(MessageKind::want));
    } else {
      lab.move_on(subject);
    }
    lab.pass(2 * window);
    CHECK(lab.state(subject) == MemberState::alive);
    CHECK(lab.pass_until([&] { return lab.state(subject) == MemberState::unreachable; }, 80s + 8 * window));
  }
}

TEST_CASE("silence: a probe that fails just after the member was heard begins it anew") {
  DetectorLab lab(DetectorLab::quiet(32));
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  for (int probe = 0; probe < 2; ++probe) {  // both in one period
    lab.act([&](Impl& i) { REQUIRE(i.probes.begin(lab.member(subject), ProbeKind::verify)); });
    lab.pass(100ms);
    lab.say(subject, lab.blank(MessageKind::want));
    REQUIRE(lab.pass_until([&] { return !lab.impl.probes.is_running(lab.id(subject), ProbeKind::verify); }, 10s));
  }
  const Duration limit = 6 * lab.impl.transitions.window_min() + 2 * lab.impl.state.config.probe_interval;
  CHECK(lab.pass_until([&] { return lab.state(subject) == MemberState::unreachable; }, limit));
}

TEST_CASE("silence: a probe that fails while the member is suspect counts once its only accuser has left") {
  DetectorLab lab(32);
  const std::size_t subject = lab.subject(false);
  const std::size_t accuser = lab.observers_of(subject)[0];
  lab.answers.erase(subject);
  lab.accuse(accuser, subject);
  REQUIRE(lab.state(subject) == MemberState::suspect);
  lab.act([&](Impl& i) { REQUIRE(i.probes.begin(lab.member(subject), ProbeKind::cycle)); });
  const Duration window = lab.impl.transitions.window_min();
  REQUIRE(lab.pass_until([&] { return !lab.impl.probes.is_running(lab.id(subject), ProbeKind::cycle); }, window));
  lab.act([&](Impl& i) { i.transitions.on_accuser_gone(lab.id(accuser), "its accuser has left"); });
  REQUIRE(lab.state(subject) == MemberState::alive);
  CHECK(lab.pass_until([&] { return lab.state(subject) == MemberState::unreachable; }, 8 * window));
}

TEST_CASE("a member whose only accuser is forgotten stays in doubt until it refutes") {
  DetectorLab lab(32);
  const std::size_t subject = lab.subject(false);
  const std::size_t accuser = lab.observers_of(subject)[0];
  lab.answers.erase(subject);
  lab.accuse(accuser, subject);
  lab.act([&](Impl& i) {
    i.transitions.hold_gone(lab.member(accuser), MemberState::dead, lab.f.now());
    i.transitions.on_erase(lab.member(accuser));
  });
  REQUIRE(lab.member(subject).evidence().witnesses().empty());
  REQUIRE(lab.state(subject) == MemberState::suspect);
  lab.pass(7 * lab.impl.transitions.window_min());
  lab.say(subject, lab.blank(MessageKind::want));
  REQUIRE(lab.state(subject) == MemberState::unreachable);
  Core core = lab.member(subject).core->whole();
  ++core.at.incarnation.value;
  lab.tell(subject, RumorKind::core, lab.signed_by(subject, SignDomain::core, to_vector(encode_core(core))));
  CHECK(lab.state(subject) == MemberState::alive);
}

TEST_CASE("silence: with the defense off, and for who stood still, nothing is concluded") {
  DetectorLab lab(32);
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  lab.act([&](Impl& i) { REQUIRE(i.probes.begin(lab.member(subject), ProbeKind::cycle)); });
  const Duration window = lab.impl.transitions.window_min();
  lab.pass(5 * window);
  lab.f.advance(10s);  // a pause
  lab.pass(3 * window);
  CHECK(lab.counters().gaps == 1);
  CHECK(lab.state(subject) == MemberState::alive);
}
