// What follows from probes: who is hinted, who obeys a hint, how much of that anybody can cause.
#include "membership/parts/limits/budgets.h"
#include "support/labs/detector_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// 32 members: m = 7 observers and 3 of slack, k = 4, so that most members do not rank for most others.
constexpr std::size_t kMany = 32;

struct WatchLab : DetectorLab {
  explicit WatchLab(std::size_t members = kMany) : DetectorLab(setup_of(members)) {}
  static FixtureSetup setup_of(std::size_t members) {
    FixtureSetup setup = with(members);
    setup.config.stream_probe = false;
    return setup;
  }
  void probe(std::size_t at) {
    act([&](Impl& i) { REQUIRE(i.probes.begin(member(at), ProbeKind::cycle)); });
  }
  // Just after a period of the watch has begun.
  void to_the_period() {
    pass(*impl.watch.next_deadline() - f.now());
    forget();
  }
  std::size_t hints_to(std::size_t to) const { return said(MessageKind::hint, to).size(); }
};

}  // namespace

TEST_CASE("watch: a prober that is no observer signs nothing, and hints all of them") {
  WatchLab lab;
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  lab.probe(subject);
  lab.pass(1100ms);
  CHECK(lab.counters().accusations_signed == 0);
  CHECK(lab.state(subject) == MemberState::alive);
  const auto observers = lab.observers_of(subject);
  REQUIRE(observers.size() == 10);
  for (const std::size_t o : observers) {
    REQUIRE(lab.hints_to(o) == 1);
    const Heard hint = lab.said(MessageKind::hint, o).front();
    CHECK(hint.peer == lab.id(subject));
    CHECK(hint.generation == Generation{1});
    CHECK(hint.incarnation == Incarnation{1});
  }
  CHECK(lab.said(MessageKind::hint).size() == 10);
  CHECK(lab.counters().hints_out == 10);
}

TEST_CASE("watch: an observer's own failed probe is its probe; it hints whoever has not spoken yet") {
  WatchLab lab;
  const std::size_t subject = lab.subject(true);
  lab.answers.erase(subject);
  const auto observers = lab.observers_of(subject);
  REQUIRE(observers.size() == 9);
  lab.accuse(observers[0], subject, observers[0]);
  lab.contact(observers[1]).proven.reset();
  lab.forget();
  lab.probe(subject);
  lab.pass(1100ms);
  CHECK(lab.counters().accusations_signed == 1);
  CHECK(lab.hints_to(observers[0]) == 0);  // has accused it
  CHECK(lab.hints_to(observers[1]) == 0);  // nobody knows where it is
  for (std::size_t o = 2; o < 9; ++o) CHECK(lab.hints_to(observers[o]) == 1);
}

TEST_CASE("watch: of whom enough accuse, nobody needs a hint") {
  WatchLab lab;
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  const auto observers = lab.observers_of(subject);
  for (std::size_t o = 0; o < 4; ++o) lab.accuse(observers[o], subject);
  REQUIRE(lab.impl.transitions.judge(lab.member(subject)).condemned);
  lab.probe(subject);
  lab.pass(1100ms);
  CHECK(lab.counters().hints_out == 0);
}

TEST_CASE("watch: a hint makes an observer probe, and accuse what it has seen itself") {
  for (const bool gone : {true, false}) {
    WatchLab lab;
    const std::size_t subject = lab.subject(true);
    if (gone) lab.answers.erase(subject);
    const auto pings = lab.said(MessageKind::ping, subject).size();
    lab.hint(1, subject);
    CHECK(lab.said(MessageKind::ping, subject).size() == pings + 1);
    CHECK(lab.counters().verifications == 1);
    CHECK(lab.counters().hints_in == 1);
    CHECK(lab.counters().accusations_signed == 0);  // a hint has no weight
    lab.pass(1200ms);
    CHECK(lab.counters().accusations_signed == (gone ? 1 : 0));
    CHECK(lab.state(subject) == (gone ? MemberState::suspect : MemberState::alive));
    CHECK(lab.counters().hints_out == 0);  // who verifies passes nothing on: hints do not multiply
  }
}

TEST_CASE("watch: an observer that does not know the subject's addresses asks the sender of the hint for them") {
  WatchLab lab;
  const std::size_t subject = lab.subject(true);
  const auto pings = lab.said(MessageKind::ping, subject).size();
  lab.member(subject).body.reset();
  lab.contact(subject).proven.reset();
  lab.hint(1, subject);
  CHECK(lab.said(MessageKind::ping, subject).size() == pings);
  REQUIRE(lab.said(MessageKind::want, 1).size() == 1);
  const auto wants = lab.said(MessageKind::want, 1).front().wants;
  REQUIRE(wants.size() == 1);
  CHECK(wants.front() == WantItem{RumorKind::body, lab.id(subject), 0});
}

TEST_CASE("watch: an observer that does not know the subject asks the sender of the hint for its records") {
  WatchLab lab(8);
  Message hint = lab.blank(MessageKind::hint);
  hint.peer = lab.id(3);
  hint.peer[0] ^= std::byte{1};
  const NodeId unknown = hint.peer;
  hint.generation = Generation{1};
  hint.incarnation = Incarnation{1};
  lab.say(1, hint);
  REQUIRE(lab.said(MessageKind::want, 1).size() == 1);
  const auto wants = lab.said(MessageKind::want, 1).front().wants;
  for (const RumorKind kind : {RumorKind::credential, RumorKind::core, RumorKind::body}) {
    CHECK(std::count(wants.begin(), wants.end(), WantItem{kind, unknown, 0}) == 1);
  }
  CHECK(lab.counters().verifications == 0);
}

TEST_CASE("watch: an observer accuses a member that it holds for dead, if another reader still needs accusers") {
  WatchLab lab;
  const std::size_t subject = lab.subject(true);
  lab.answers.erase(subject);
  for (const std::size_t observer : lab.observers_of(subject)) lab.accuse(observer, subject);
  REQUIRE(lab.pass_until([&] { return lab.state(subject) == MemberState::dead; }, 60s));
  const auto is_own = [&](const Witness& w) { return w.accuser == lab.f.node().id(); };
  lab.act([&](Impl&) {  // as if the others' accusations had come by a sync
    Member& member = lab.member(subject);
    const auto held = member.evidence().witnesses();
    member.own_evidence() = Evidence{};
    for (const Witness& w : held) {
      if (!is_own(w)) lab.impl.state.table.learn_witness(member, w);
    }
  });
  lab.hint(1, subject);
  lab.pass(2s);
  const auto& witnesses = lab.member(subject).evidence().witnesses();
  CHECK(std::count_if(witnesses.begin(), witnesses.end(), is_own) == 1);
  CHECK(lab.state(subject) == MemberState::dead);
}

TEST_CASE("watch: who does not rank for the subject does not probe for a hint's sake") {
  WatchLab lab;
  const std::size_t subject = lab.subject(false);
  const auto pings = lab.said(MessageKind::ping, subject).size();
  lab.hint(1, subject);
  CHECK(lab.counters().hints_in == 1);
  CHECK(lab.counters().verifications == 0);
  CHECK(lab.said(MessageKind::ping, subject).size() == pings);
}

TEST_CASE("watch: hints about this node, the sender, strangers and members that left are for nothing") {
  WatchLab lab(8);
  lab.hint(1, 0);
  lab.hint(2, 2);
  Message m = lab.blank(MessageKind::hint);
  m.peer = lab.id(3);
  m.peer[0] ^= std::byte{1};
  m.generation = Generation{1};
  m.incarnation = Incarnation{1};
  lab.say(3, m);
  CHECK(lab.counters().hints_in == 3);
  CHECK(lab.counters().verifications == 0);
  CHECK(lab.impl.probes.running() == 0);
}

TEST_CASE("watch: hints above a sender's budget are dropped, and another sender's are obeyed") {
  WatchLab lab;
  const auto over = [&] { return lab.counters().dropped[static_cast<std::size_t>(DropReason::over_limit)]; };
  const Rate rate = budgets::hints({lab.impl.state.config.probe_interval, kMany});
  const std::size_t unobserved = lab.subject(false);
  for (std::uint32_t i = 0; i < rate.burst() + 5; ++i) lab.hint(1, unobserved);
  CHECK(lab.counters().hints_in == rate.burst());
  CHECK(over() == 5);
  lab.hint(3, unobserved);
  CHECK(lab.counters().hints_in == rate.burst() + 1);
  lab.pass(rate.time_of(1));
  for (int i = 0; i < 3; ++i) lab.hint(1, unobserved);
  CHECK(lab.counters().hints_in == rate.burst() + 2);
}

TEST_CASE("watch: an observer that has accused answers a hint with its accusation, and does not probe again") {
  WatchLab lab;
  const std::size_t subject = lab.subject(true);
  lab.answers.erase(subject);
  lab.hint(1, subject);
  lab.pass(1200ms);
  REQUIRE(lab.counters().accusations_signed == 1);
  lab.pass(300ms);
  lab.forget();
  const auto looked = lab.counters().verifications;
  lab.hint(3, subject);
  CHECK(lab.counters().verifications == looked);
  const auto answer = lab.said(MessageKind::want, 3);
  REQUIRE(answer.size() == 1);
  REQUIRE(answer[0].rumors.size() == 1);
  CHECK(answer[0].rumors[0].first == RumorKind::accusation);
  const ByteVector& record = answer[0].rumors[0].second;
  const auto said = decode_accusation(Bytes(record).first(record.size() - limits::kSignature));
  REQUIRE(said.has_value());
  CHECK(said.value().accuser == lab.id(0));
}

TEST_CASE("watch: others' accusations are no answer to a hint: an observer says what it has seen itself") {
  WatchLab lab;
  const std::size_t subject = lab.subject(true, 3);
  lab.answers.erase(subject);
  lab.accuse(lab.observers_of(subject).front(), subject);
  lab.forget();
  lab.hint(3, subject);
  CHECK(lab.said(MessageKind::want, 3).empty());
  CHECK(lab.impl.probes.is_running(lab.id(subject), ProbeKind::verify));
}

TEST_CASE("watch: a hint about a member's past is answered with its core, one about its future not at all") {
  for (const bool restarted : {false, true}) {
    WatchLab lab;
    const std::size_t subject = lab.subject(true, 3);
    lab.move_on(subject, restarted);
    lab.forget();
    lab.hint(1, subject, 1);
    const auto answer = lab.said(MessageKind::want, 1);
    REQUIRE(answer.size() == 1);
    CHECK(answer[0].carries(RumorKind::core));
    CHECK(lab.counters().verifications == 0);
    lab.hint(2, subject, 7);
    lab.hint(3, subject, 1, 7);
    CHECK(lab.said(MessageKind::want, 2).empty() == !restarted);
    CHECK(lab.said(MessageKind::want, 3).empty());
    CHECK(lab.counters().verifications == 0);
  }
}

TEST_CASE("watch: at most eight probes a period for others' sake, whoever asks") {
  WatchLab lab(64);  // m = 13: this node ranks for a quarter of them
  for (std::size_t i = 1; i < 64; ++i) lab.answers.erase(i);
  lab.to_the_period();
  const auto before = lab.counters().verifications;
  std::size_t asked = 0;
  for (std::size_t subject = 63; subject > 0; --subject) {
    if (!lab.observes(0, subject)) continue;
    lab.hint(subject % 63 + 1, subject);
    ++asked;
  }
  REQUIRE(asked > Watch::kVerificationsPerPeriod);
  CHECK(lab.counters().hints_in == asked);
  CHECK(lab.counters().verifications - before == Watch::kVerificationsPerPeriod);
}

TEST_CASE("watch: false hints that fill a period do not block another member's hint") {
  WatchLab lab(64);
  const std::size_t healthy = lab.subject(true);
  std::size_t lost = 63;
  while (!lab.observes(0, lost)) --lost;
  REQUIRE(healthy < 40);
  REQUIRE(lost > 41);
  lab.answers.erase(lost);
  lab.to_the_period();
  const auto before = lab.counters().verifications;
  for (unsigned i = 0; i < Watch::kVerificationsPerPeriod + 2; ++i) {
    lab.hint(40, healthy);
    lab.pass(20ms);
  }
  REQUIRE(lab.counters().verifications - before == Watch::kVerificationsPerPeriod);
  lab.hint(41, lost);
  CHECK(lab.impl.probes.is_running(lab.id(lost), ProbeKind::verify));
}

TEST_CASE("watch: a valid accusation is itself a hint to whoever ranks") {
  for (const bool observed : {true, false}) {
    WatchLab lab;
    const std::size_t subject = lab.subject(observed);
    lab.answers.erase(subject);
    lab.accuse(lab.observers_of(subject).front(), subject);
    CHECK(lab.counters().verifications == (observed ? 1 : 0));
    lab.pass(1200ms);
    CHECK(lab.counters().accusations_signed == (observed ? 1 : 0));
  }
}

TEST_CASE("watch: who comes to rank because others are out of reach probes unprompted") {
  for (std::size_t subject = 2, tried = 0; tried < 2; ++subject) {
    WatchLab lab;
    if (lab.observes(0, subject)) continue;
    const std::size_t accuser = lab.observers_of(subject).front();
    const auto set = [&](std::size_t i, MemberState state) { lab.impl.state.policy->on_state(lab.id(i), state); };
    // Whom would it take?
    std::vector<std::size_t> lost;
    while (lost.size() < 14 && !lab.observes(0, subject)) {
      lost.push_back(lab.observers_of(subject).at(1));
      set(lost.back(), MemberState::dead);
    }
    const bool ranks = lab.observes(0, subject);
    for (const std::size_t i : lost) set(i, MemberState::alive);
    if (!ranks) continue;
    ++tried;
    lab.answers.erase(subject);
    lab.accuse(accuser, subject);
    REQUIRE(lab.state(subject) == MemberState::suspect);
    lab.pass(1500ms);
    CHECK(lab.counters().verifications == 0);
    for (const std::size_t i : lost) set(i, MemberState::dead);
    lab.pass(1001ms);
    CHECK(lab.counters().verifications == 1);
    lab.pass(1200ms);
    CHECK(lab.counters().accusations_signed == 1);
  }
}

TEST_CASE("watch: no more than eight unprompted probes a period either") {
  WatchLab lab(64);
  lab.to_the_period();
  const auto before = lab.counters().verifications;
  std::vector<std::size_t> subjects;
  for (std::size_t i = 2; i < 64; ++i) {
    if (lab.observes(0, i)) subjects.push_back(i);
  }
  REQUIRE(subjects.size() > Watch::kVerificationsPerPeriod);
  for (const std::size_t i : subjects) lab.answers.erase(i);
  for (const std::size_t i : subjects) lab.accuse(lab.observers_of(i).front(), i);
  CHECK(lab.counters().verifications - before == Watch::kVerificationsPerPeriod);
  lab.pass(*lab.impl.watch.next_deadline() - lab.f.now() - 1ms);
  CHECK(lab.counters().verifications - before == Watch::kVerificationsPerPeriod);
  lab.pass(2ms);
  CHECK(lab.counters().verifications - before == std::min<std::size_t>(subjects.size(), 16));
}

TEST_CASE("watch: of an Unreachable member the missing accusations are asked for, once a period") {
  WatchLab lab;
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  const auto observers = lab.observers_of(subject);
  lab.accuse(observers[0], subject);
  CHECK(lab.pass_until([&] { return lab.state(subject) == MemberState::unreachable; }, 60s));
  CHECK(lab.counters().wants_for_accusations == 0);
  lab.forget();
  lab.pass(3s);
  CHECK(lab.counters().wants_for_accusations == 3);
  std::size_t asked = 0;
  for (const Heard& h : lab.said(MessageKind::want)) {
    for (const WantItem& w : h.wants) {
      if (w.kind == RumorKind::accusation && w.id == lab.id(subject)) ++asked;
    }
  }
  CHECK(asked == 3);
  for (std::size_t o = 1; o < 4; ++o) lab.accuse(observers[o], subject);
  const auto wants = lab.counters().wants_for_accusations;
  lab.pass(3s);
  CHECK(lab.counters().wants_for_accusations == wants);  // there is nothing missing
}

TEST_CASE("watch: requests for accusations back off until a new accusation arrives") {
  WatchLab lab;
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  const auto observers = lab.observers_of(subject);
  lab.accuse(observers[0], subject);
  REQUIRE(lab.pass_until([&] { return lab.state(subject) == MemberState::unreachable; }, 60s));
  lab.pass(32s);
  const auto before = lab.counters().wants_for_accusations;
  lab.pass(32s);
  CHECK(lab.counters().wants_for_accusations == before + 2);
  lab.accuse(observers[1], subject);
  lab.pass(3s);
  CHECK(lab.counters().wants_for_accusations == before + 5);
}

TEST_CASE("watch: of the dead, what lapses with its epoch is replaced by who ranks, and nobody is woken") {
  WatchLab lab(6);
  lab.answers.erase(5);
  lab.accuse(2, 5);
  lab.accuse(3, 5);
  REQUIRE(lab.pass_until([&] { return lab.state(5) == MemberState::dead; }, 30s));
  lab.pass(3s);
  const auto looked = lab.counters().verifications, accused = lab.counters().accusations_signed;
  lab.pass(3s);
  CHECK(lab.counters().verifications == looked);  // nothing is missing
  lab.accuse(4, 5);
  CHECK(lab.member(5).evidence().accusers() == 3);  // this node, and two: of one that is dead no more are held
  lab.member(5).own_evidence().drop_witnesses([](const Witness&) { return true; });
  lab.pass(3s);
  CHECK(lab.counters().verifications == looked + 1);
  CHECK(lab.counters().accusations_signed == accused + 1);
  lab.accuse(4, 5);
  CHECK(lab.member(5).evidence().accusers() == 2);
  CHECK(lab.state(5) == MemberState::dead);
  CHECK(lab.count(Event::Kind::member_dead) == 1);
}

TEST_CASE("watch: an accuser that could never come to count is not even checked") {
  WatchLab lab(120);
  std::size_t far = 0;
  for (std::size_t accuser = 3; accuser < 120; ++accuser) {
    Witness w;
    w.accuser = lab.id(accuser);
    w.epochs = {Epoch{1}};
    if (lab.impl.state.policy->may_count(lab.id(2), w)) continue;
    ++far;
    const auto checks = lab.counters().signature_checks;
    lab.accuse(accuser, 2);
    CHECK(lab.counters().signature_checks == checks);
  }
  CHECK(far > 0);
  CHECK(lab.member(2).evidence().accusers() == 0);
}

TEST_CASE("watch: asked for accusations, a node gives all that it holds") {
  WatchLab lab;
  const std::size_t subject = lab.subject(false);
  const auto observers = lab.observers_of(subject);
  for (std::size_t o = 0; o < 3; ++o) lab.accuse(observers[o], subject);
  lab.forget();
  Message want = lab.blank(MessageKind::want);
  want.wants.push_back({RumorKind::accusation, lab.id(subject), 0});
  lab.say(1, want);
  const auto answer = lab.said(MessageKind::want, 1);
  REQUIRE(!answer.empty());
  CHECK(answer[0].rumors.size() == 3);
}

TEST_CASE("watch: a member that nobody can say the address of does not stay alive for ever") {
  WatchLab lab(8);
  lab.act([&](Impl& i) { i.erase(lab.member(7)); });
  lab.tell(1, RumorKind::credential, lab.f.person(7).credential_record);
  lab.tell(1, RumorKind::core, lab.f.person(7).core_record);  // and no body
  lab.answers.erase(7);
  REQUIRE(lab.state(7) == MemberState::alive);
  CHECK(lab.pass_until([&] { return lab.state(7) != MemberState::alive; }, 60s));
}

TEST_CASE(
    "watch: a suspect that its observers do not confirm is shown the accusation, once the shortest window is over") {
  WatchLab lab;
  const std::size_t subject = lab.subject(false);
  lab.accuse(lab.observers_of(subject).front(), subject);
  REQUIRE(lab.state(subject) == MemberState::suspect);
  lab.forget();
  lab.pass(lab.impl.transitions.window_min() - 100ms);
  const std::size_t before = lab.said(MessageKind::ping, subject).size();
  CHECK(before <= 1);  // its turn in the cycle may have come
  lab.forget();
  lab.pass(1200ms);
  const auto pings = lab.said(MessageKind::ping, subject);
  REQUIRE(!pings.empty());
  CHECK(pings.back().belief.state == MemberState::suspect);
  CHECK(pings.back().carries(RumorKind::accusation));
  lab.move_on(subject);
  CHECK(lab.state(subject) == MemberState::alive);
  lab.forget();
  lab.pass(10s);
  CHECK(lab.said(MessageKind::ping, subject).size() <= 1);
}

// A newcomer may hold nothing but the core of a member that crashed before it came.
TEST_CASE("watch: an observer accuses whom nobody has heard and nobody can say where it is") {
  WatchLab lab;
  const std::size_t subject = lab.subject(true);
  lab.answers.erase(subject);
  lab.member(subject).body = {};
  lab.contact(subject).proven.reset();
  lab.act([&](Impl& i) { i.transitions.on_unheard(lab.member(subject)); });
  REQUIRE(lab.state(subject) == MemberState::unreachable);
  lab.pass(3s);
  CHECK(lab.counters().accusations_signed == 1);
}

TEST_CASE("watch: nor does one that was met, and has never shown its addresses") {
  WatchLab lab(8);
  lab.answers.erase(7);
  lab.member(7).body = {};
  lab.contact(7).proven.reset();
  REQUIRE(bool{lab.member(7).met});
  CHECK(lab.pass_until([&] { return lab.state(7) != MemberState::alive; }, 90s));
}

TEST_CASE("watch: a node that lacks accusers of a failed member hints its observers") {
  WatchLab lab;
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  lab.act([&](Impl& i) { i.transitions.on_unheard(lab.member(subject)); });
  lab.member(subject).unanswering = true;
  lab.forget();
  lab.pass(9s);
  for (const std::size_t observer : lab.observers_of(subject)) {
    CHECK(lab.hints_to(observer) > 0);
    CHECK(lab.hints_to(observer) < 8);  // the rest of the budget is for new failures
  }
}

TEST_CASE("watch: a hinted observer accuses a dead member that has no address") {
  WatchLab lab;
  const std::size_t subject = lab.subject(true);
  lab.answers.erase(subject);
  lab.member(subject).body = {};
  lab.contact(subject).proven.reset();
  for (const std::size_t observer : lab.observers_of(subject)) lab.accuse(observer, subject);
  REQUIRE(lab.pass_until([&] { return lab.state(subject) == MemberState::dead; }, 60s));
  REQUIRE(lab.counters().accusations_signed == 0);
  lab.hint(1, subject);
  lab.pass(1s);
  CHECK(lab.counters().accusations_signed == 1);
}

TEST_CASE("watch: a flooder's hint starts no probe of a member that nobody accuses") {
  WatchLab lab;
  const Rate rate = budgets::hints({lab.impl.state.config.probe_interval, kMany});
  for (std::uint32_t i = 0; i <= rate.burst(); ++i) lab.hint(1, lab.subject(false));
  lab.pass(rate.time_of(1));
  lab.hint(1, lab.subject(true));
  REQUIRE(lab.counters().hints_in == rate.burst() + 1);
  CHECK(lab.counters().verifications == 0);
}

TEST_CASE("silence: only a frame or a new process ends the record") {
  DetectorLab lab(10);
  lab.answers.erase(2);
  Contacts& contacts = lab.impl.state.contacts;
  const auto silence = [&] { return contacts.silence(lab.member(2)); };
  REQUIRE(lab.pass_until([&] { return silence() != nullptr && silence()->doubted_since; }, 60s));
  SUBCASE("a frame") {
    lab.say(2, lab.blank(MessageKind::want));
    CHECK(silence() == nullptr);
  }
  SUBCASE("a new process") {
    lab.move_on(2, /*restart=*/true);
    CHECK(silence() == nullptr);
  }
  SUBCASE("a refutation ends only the doubt") {
    lab.move_on(2);
    REQUIRE(contacts.has_missed(lab.member(2)));
    CHECK(!silence()->doubted_since);
  }
  SUBCASE("a pause of this node voids the misses") {
    lab.act([](auto& impl) { impl.forget_silence(); });
    REQUIRE(silence() != nullptr);
    CHECK(silence()->misses == 0);
    CHECK(!silence()->probed_at);
  }
  SUBCASE("a new term forgets only the member's epochs") {
    contacts.on_restart(lab.member(2));
    CHECK(contacts.has_missed(lab.member(2)));
  }
}
