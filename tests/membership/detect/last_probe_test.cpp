// What stands between an accused member and its death: a full window of this reader's own, and its own last probe.
#include "sim/world/process.h"
#include "support/labs/probes_lab.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// Six members: m = 3, k = 2; everybody ranks for everybody. The window: 24 s, or 4 s once two accuse.
struct LastProbeLab : DetectorLab {
  explicit LastProbeLab(std::size_t synced = kSyncsToDeclare) : DetectorLab(setup(), synced) { nacks = true; }
  static FixtureSetup setup() {
    FixtureSetup out = with(6);
    out.config.stream_probe = false;
    return out;
  }
  // Enough accuse member 5; none of this node's own probes are among it.
  void condemn(std::size_t subject = 5) {
    accuse(2, subject, 2);
    accuse(3, subject, 3);
    REQUIRE(impl.transitions.judge(member(subject)).condemned);
    REQUIRE(state(subject) == MemberState::suspect);
  }
  bool probing(std::size_t subject = 5) { return impl.probes.is_running(id(subject), ProbeKind::last); }
};

}  // namespace

TEST_CASE("last probe: accused by enough and silent, a member is dead after its window, and not before") {
  LastProbeLab lab;
  lab.answers.erase(5);
  const Instant began = lab.f.now();
  lab.condemn();
  lab.forget();
  CHECK(lab.pass_until([&] { return lab.state(5) == MemberState::dead; }, 30s));
  CHECK(lab.f.now() - began >= 4s);
  CHECK(lab.f.now() - began < 4s + 20ms);
  CHECK(lab.counters().last_probes == 1);
  CHECK(lab.count(Event::Kind::member_dead, lab.id(5)) == 1);
  CHECK(lab.count(Event::Kind::member_unreachable) == 0);
  CHECK(lab.reason(Event::Kind::member_dead).find("last probe unanswered") != std::string::npos);
}

TEST_CASE("last probe: it begins in the window's last second, at a moment that differs, and takes its time") {
  std::set<std::int64_t> moments;
  for (int round = 0; round < 12; ++round) {
    LastProbeLab lab;
    for (int i = 0; i < round; ++i) lab.impl.state.secret_rng.below(10);
    lab.answers.erase(5);
    const Instant began = lab.f.now();
    lab.condemn();
    REQUIRE(lab.pass_until([&] { return lab.probing(); }, 30s));
    const Duration after = lab.f.now() - began;
    CHECK(after >= 3s);
    CHECK(after <= 3500ms);
    moments.insert(after.count());
    // A ping and two relays at once, with an accusation to refute.
    const Instant now = lab.f.now();
    std::size_t relays = 0;
    for (const Heard& h : lab.said(MessageKind::relay)) relays += h.at == now && h.peer == lab.id(5) ? 1 : 0;
    CHECK(relays == 3);
    const auto pings = lab.said(MessageKind::ping, 5);
    REQUIRE(!pings.empty());
    CHECK(pings.back().at == now);
    CHECK(pings.back().carries(RumorKind::accusation));
    CHECK(pings.back().belief.state == MemberState::suspect);
    lab.pass(490ms);
    CHECK(lab.probing());
    CHECK(lab.state(5) == MemberState::suspect);
  }
  CHECK(moments.size() >= 10);
}

TEST_CASE("last probe: the condition was met late in the window: the probe begins at once, the window waits for it") {
  LastProbeLab lab;
  lab.answers.erase(5);
  lab.accuse(2, 5, 2);
  lab.member(5).own_evidence().drop_witnesses([&](const Witness& w) { return w.accuser == lab.id(0); });
  // Only one accuses for long: this node's own probes would be another, so it is kept from them.
  lab.act([&](Impl& i) { i.probes.on_gap(); });
  while (lab.f.now() - lab.doubt(5)->since < 10s) {
    lab.pass(100ms);
    lab.act([&](Impl& i) { i.probes.on_gap(); });
  }
  REQUIRE(lab.state(5) == MemberState::suspect);
  REQUIRE(lab.counters().last_probes == 0);
  lab.accuse(3, 5, 3);
  CHECK(lab.probing());
  CHECK(lab.state(5) == MemberState::suspect);
  lab.pass(499ms);
  CHECK(lab.state(5) == MemberState::suspect);
  lab.pass(2ms);
  CHECK(lab.state(5) == MemberState::dead);
}

TEST_CASE("last probe: a subject that answers is never dead, however many accuse it: Unreachable after two deferrals") {
  LastProbeLab lab;
  const Instant began = lab.f.now();
  lab.condemn();
  for (const std::size_t liar : {1U, 4U}) lab.accuse(liar, 5, liar);
  CHECK(lab.pass_until([&] { return lab.state(5) == MemberState::unreachable; }, 60s));
  CHECK(lab.f.now() - began >= 12s);  // the window, and twice the least more
  CHECK(lab.f.now() - began < 13s);
  CHECK(lab.doubt(5)->deferrals == 2);
  CHECK(lab.counters().last_probes == 3);
  CHECK(lab.reason(Event::Kind::member_unreachable) == "accused by a death quorum, but it answered our last probe");
  lab.pass(120s);                                    // it is probed again and again, and answers
  CHECK(lab.counters().wants_for_accusations == 0);  // there are enough
  CHECK(lab.count(Event::Kind::member_dead) == 0);
  CHECK(lab.state(5) == MemberState::unreachable);
  CHECK(lab.counters().last_probes > 10);
  lab.move_on(5);
  CHECK(lab.state(5) == MemberState::alive);
  CHECK(lab.doubt(5) == nullptr);
}

TEST_CASE("last probe: frames under a session key that the reader has dropped put off a verdict, for a limited time") {
  sim::World world(3);
  form_cluster(world, 5);
  auto& impl = CoreAccess::impl(world.core(0));
  const Member& subject = *impl.state.table.find(world.id(4));
  world.set_reachable([](std::size_t, std::size_t to) { return to != 4; });  // the new key never arrives there
  world.act(0, [&](NodeCore& core) { return core.resume(world.now(), world.wall_of(0), {}); });
  const auto keep_pinging = [&](int periods) {
    for (int i = 0; i < periods; ++i) {
      sim::with_core(world, 4, [&](auto& own) { REQUIRE(own.probes.ping(*own.state.table.find(world.id(0)), {})); });
      world.run_for(impl.state.config.probe_interval);
    }
  };

  keep_pinging(Transitions::kTrucePeriods - 1);
  REQUIRE(impl.transitions.judge(subject).condemned);
  CHECK(subject.state == MemberState::unreachable);
  CHECK_FALSE(subject.is_failed());
  world.act(0, [&](NodeCore& core) {
    return core.resume(world.now(), world.wall_of(0), {std::byte{1}});
  });  // prolongs nothing
  keep_pinging(Transitions::kTrucePeriods / 2);
  CHECK(subject.state == MemberState::dead);
}

TEST_CASE("last probe: an answer over a relay saves as well") {
  LastProbeLab lab;
  lab.answers.erase(5);
  lab.condemn();
  REQUIRE(lab.pass_until([&] { return lab.probing(); }, 30s));
  const Heard ping = lab.said(MessageKind::ping, 5).back();
  lab.relayed_ack(4, 5, ping.sequence);
  CHECK(!lab.probing());
  lab.pass(1s);
  CHECK(lab.state(5) == MemberState::suspect);
  CHECK(lab.doubt(5)->deferrals == 1);
}

TEST_CASE("last probe: any word of the subject after the k-th accusation defers, twice and no more") {
  LastProbeLab lab;
  lab.answers.erase(5);
  const Instant began = lab.f.now();
  lab.condemn();
  // It speaks, and yet answers no ping: somebody replays nothing, its way in is cut.
  while (lab.state(5) == MemberState::suspect && lab.f.now() - began < 60s) {
    lab.pass(200ms);
    lab.say(5, lab.blank(MessageKind::want));
  }
  CHECK(lab.state(5) == MemberState::dead);
  CHECK(lab.doubt(5)->deferrals == 2);
  CHECK(lab.f.now() - began >= 12s);
  CHECK(lab.f.now() - began < 13s + 3 * 4s);  // a probe of somebody who speaks goes on to its deadline
}

TEST_CASE("last probe: one word defers once") {
  LastProbeLab lab;
  lab.answers.erase(5);
  const Instant began = lab.f.now();
  lab.condemn();
  lab.pass(1s);
  lab.say(5, lab.blank(MessageKind::want));
  CHECK(lab.pass_until([&] { return lab.state(5) == MemberState::dead; }, 60s));
  CHECK(lab.doubt(5)->deferrals == 1);
  CHECK(lab.f.now() - began >= 8s);
  CHECK(lab.f.now() - began < 9s + 2 * 4s);
  CHECK(lab.counters().last_probes == 2);  // each window has its own
}

TEST_CASE("last probe: whom too few accuse is Unreachable on time, whatever it says") {
  DetectorLab lab(32);
  const std::size_t subject = lab.subject(false);
  lab.accuse(lab.observers_of(subject).front(), subject);
  const Duration most = lab.impl.transitions.window_min() * 6;
  const Instant began = lab.f.now();
  while (lab.state(subject) == MemberState::suspect && lab.f.now() - began < 2 * most) {
    lab.pass(200ms);
    lab.say(subject, lab.blank(MessageKind::want));
  }
  CHECK(lab.state(subject) == MemberState::unreachable);
  CHECK(lab.f.now() - began < most + 1s);
  CHECK(lab.doubt(subject)->deferrals == 0);
}

TEST_CASE("last probe: words from before the k-th accusation defer nothing") {
  LastProbeLab lab;
  lab.answers.erase(5);
  lab.accuse(2, 5, 2);
  lab.say(5, lab.blank(MessageKind::want));
  lab.pass(1ms);
  lab.accuse(3, 5, 3);
  CHECK(lab.pass_until([&] { return lab.state(5) == MemberState::dead; }, 60s));
  CHECK(lab.doubt(5)->deferrals == 0);
}

TEST_CASE("last probe: one accuser is not enough; a failed probe alone leaves it Unreachable with the reason") {
  FixtureSetup setup = DetectorLab::with(32);  // k = 4
  setup.config.stream_probe = false;
  DetectorLab lab(setup);
  lab.nacks = true;
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  lab.accuse(lab.observers_of(subject).front(), subject);
  const Instant began = lab.f.now();
  CHECK(lab.pass_until([&] { return lab.state(subject) == MemberState::unreachable; }, 60s));
  const Duration most = lab.impl.transitions.window_min() * 6;
  CHECK(lab.f.now() - began >= most - 1ms);
  CHECK(lab.f.now() - began <= most + 1s);
  CHECK(lab.counters().last_probes == 0);  // it would change nothing
  CHECK(lab.reason(Event::Kind::member_unreachable) ==
        "no refutation in time, but only 1 of the 4 accusations that are needed");
  lab.pass(120s);
  CHECK(lab.state(subject) == MemberState::unreachable);
  // The rest arrives late: probed at once, then dead.
  const auto observers = lab.observers_of(subject);
  for (std::size_t o = 1; o < 4; ++o) lab.accuse(observers[o], subject);
  CHECK(lab.impl.probes.is_running(lab.id(subject), ProbeKind::last));
  lab.pass(600ms);
  CHECK(lab.state(subject) == MemberState::dead);
}

TEST_CASE("last probe: further accusers shorten the window, on a log scale") {
  FixtureSetup setup = DetectorLab::with(32);
  setup.config.stream_probe = false;
  DetectorLab lab(setup);
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  const auto observers = lab.observers_of(subject);
  const double least = std::chrono::duration<double>(lab.impl.transitions.window_min()).count();
  const double expected[] = {6.0, 3.5, 2.04, 1.0};  // 6 - 5 ln(C + 1) / ln 4
  for (std::size_t o = 0; o < 4; ++o) {
    lab.accuse(observers[o], subject);
    const auto& d = *lab.doubt(subject);
    CHECK(std::chrono::duration<double>(d.until - d.since).count() ==
          doctest::Approx(expected[o] * least).epsilon(0.01));
  }
}

TEST_CASE("last probe: the dead stay dead until they speak for themselves anew") {
  LastProbeLab lab;
  lab.answers.erase(5);
  lab.condemn();
  REQUIRE(lab.pass_until([&] { return lab.state(5) == MemberState::dead; }, 30s));
  lab.answers.insert(5);
  lab.tell(1, RumorKind::core, lab.f.person(5).core_record);
  lab.say(5, lab.blank(MessageKind::want));
  lab.act([&](Impl& i) {
    lab.member(5).own_evidence().drop_witnesses([](const Witness&) { return true; });
    i.transitions.on_ring();
  });
  lab.pass(60s);
  CHECK(lab.state(5) == MemberState::dead);
  lab.move_on(5);
  CHECK(lab.state(5) == MemberState::alive);
  CHECK(lab.impl.state.live == 6);
}

TEST_CASE("last probe: the dead come back by a new process as well") {
  LastProbeLab lab;
  lab.answers.erase(5);
  lab.condemn();
  REQUIRE(lab.pass_until([&] { return lab.state(5) == MemberState::dead; }, 30s));
  lab.move_on(5, true);
  CHECK(lab.state(5) == MemberState::alive);
}

TEST_CASE("last probe: before it has synced with three, a node declares nobody dead") {
  for (std::size_t synced = 0; synced < kSyncsToDeclare; ++synced) {
    LastProbeLab lab(synced);
    lab.answers.erase(5);
    lab.condemn();
    lab.pass(60s);
    CHECK(lab.state(5) == MemberState::unreachable);
    CHECK(lab.counters().last_probes == 0);
    CHECK(lab.reason(Event::Kind::member_unreachable) ==
          "accused by a death quorum, but this node has not synced with enough members yet");
    while (lab.impl.state.synced_with.size() < kSyncsToDeclare) {
      UsesSyncs(lab.impl.state).note_synced(lab.id(lab.impl.state.synced_with.size() + 1));
    }
    lab.pass(10s);
    CHECK(lab.state(5) == MemberState::dead);
  }
}

TEST_CASE("last probe: past 2m lost observers there is no quorum, and that is what is said") {
  FixtureSetup setup = DetectorLab::with(16);
  setup.config.stream_probe = false;
  DetectorLab lab(setup);
  const std::size_t subject = lab.subject(false);
  lab.answers.erase(subject);
  lab.accuse(lab.observers_of(subject).front(), subject);
  lab.act([&](Impl& i) {
    for (std::size_t lost = 2; lost < 16; ++lost) {
      if (lost != subject) i.state.policy->on_state(lab.id(lost), MemberState::dead);
    }
  });
  REQUIRE(!lab.impl.transitions.judge(lab.member(subject)).quorum);
  CHECK(lab.pass_until([&] { return lab.state(subject) == MemberState::unreachable; }, 60s));
  CHECK(lab.reason(Event::Kind::member_unreachable).find("no death quorum") == 0);
}

TEST_CASE("last probe: with no way to reach it, it counts as failed") {
  LastProbeLab lab;
  lab.answers.erase(5);
  lab.condemn();
  lab.contact(5).proven.reset();
  lab.member(5).body.reset();
  CHECK(lab.pass_until([&] { return lab.state(5) == MemberState::dead; }, 30s));
}

TEST_CASE("last probe: a restart that finds a member Unreachable can still declare its death") {
  LastProbeLab lab;
  lab.answers.erase(5);
  lab.act([&](Impl& i) { i.transitions.hold_gone(lab.member(5), MemberState::unreachable, lab.f.now()); });
  REQUIRE(lab.doubt(5) == nullptr);
  lab.accuse(2, 5, 2);
  lab.accuse(3, 5, 3);
  CHECK(lab.pass_until([&] { return lab.state(5) == MemberState::dead; }, 30s));
}

TEST_CASE("last probe: a frame on a punched path is no sign of life, because a lying relay may be on that path") {
  DetectorLab lab(10);
  Endpoint punched = lab.f.person(2).endpoint;
  ++punched.port;
  for (const Endpoint& path : {punched, lab.f.person(2).endpoint}) {
    lab.f.advance(1ms);
    lab.contact(2).proven = path;
    lab.take(lab.f.node().on_datagram(lab.f.now(), path, lab.f.frame(lab.blank(MessageKind::want), 2)));
    CHECK(lab.contact(2).last_heard == lab.f.now());
    CHECK((lab.contact(2).last_heard_directly == lab.f.now()) == (path != punched));
  }
}

TEST_CASE("last probe: a hidden member that was heard in its window gets one ping on its last direct path") {
  for (const bool is_in_window : {false, true}) {
    CAPTURE(is_in_window);
    LastProbeLab lab;
    lab.answers.erase(5);
    // The member claims a private address and has a relay. Its frames come from its router, as on a punched path.
    const Endpoint router = lab.f.person(5).endpoint;
    HeldBody body = *lab.member(5).body;
    body.endpoints = {Endpoint::v4(192, 168, 1, 2, 7947)};
    body.reach.own().relays.push_back(lab.id(4));
    lab.member(5).body = std::move(body);
    lab.contact(5).proven = by_relay(lab.id(4));
    lab.contact(5).former_address = router;
    lab.condemn();
    lab.pass(1ms);
    if (is_in_window) lab.say(5, lab.blank(MessageKind::want));
    lab.forget();
    REQUIRE(lab.pass_until([&] { return lab.probing(); }, 30s));
    lab.pass(400ms);

    const auto pings = lab.said(MessageKind::ping, 5);  // those to the router
    REQUIRE(pings.size() == (is_in_window ? 1 : 0));
    if (!is_in_window) continue;
    CHECK_FALSE(pings.front().introduced);
    lab.ack(5, pings.front().sequence);
    CHECK(lab.doubt(5)->probe == LastProbe::answered);
    CHECK(lab.contact(5).proven != router);
  }
}
