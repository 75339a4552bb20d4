// A way back, always: whoever is told that it is believed less than alive can do something about it, with or without an
// accusation, by datagrams, by relays and by streams; and no liar makes that cost more than a core in ten minutes.
#include "support/labs/detector_lab.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr MemberState kDoubts[] = {MemberState::suspect, MemberState::unreachable, MemberState::dead};

struct WayBackLab : DetectorLab {
  WayBackLab() : DetectorLab(with(6)) {
    answers.erase(4);
    answers.erase(5);
  }
  std::uint64_t incarnation() const { return impl.state.self->core->core.at.incarnation.value; }
  Message doubt(MessageKind kind, MemberState state = MemberState::dead) const {
    Message m = blank(kind);
    m.belief = {impl.state.generation, Incarnation{incarnation()}, state};
    return m;
  }
  // What `by` says twice, a second apart.
  void repeat(std::size_t by, MemberState state = MemberState::dead) {
    say(by, doubt(MessageKind::want, state));
    pass(1100ms);
    say(by, doubt(MessageKind::want, state));
  }
};

}  // namespace

TEST_CASE(
    "way back: a belief without an accusation is answered with the core and a question; repeated, it is refuted") {
  for (const MemberState state : kDoubts) {
    WayBackLab lab;
    lab.forget();
    lab.say(4, lab.doubt(MessageKind::want, state));
    CHECK(lab.incarnation() == 1);  // it may have been on its way for long
    const auto pings = lab.said(MessageKind::ping, 4);
    REQUIRE(pings.size() == 1);
    CHECK(pings[0].carries(RumorKind::core));
    lab.pass(1ms);
    Message ack = lab.doubt(MessageKind::ack, state);
    ack.sequence = pings[0].sequence;
    lab.forget();
    lab.say(4, ack);
    CHECK(lab.incarnation() == 2);
    CHECK(lab.count(Event::Kind::refuted) == 1);
    // And it hears of it in the very answer.
    CHECK(std::any_of(lab.heard.begin(), lab.heard.end(),
                      [](const Heard& h) { return h.to == 4 && h.carries(RumorKind::core); }));
  }
}

TEST_CASE("way back: any frame a second later repeats a belief; one that comes sooner does not, nor does another's") {
  WayBackLab lab;
  lab.say(4, lab.doubt(MessageKind::want));
  lab.pass(500ms);
  lab.say(4, lab.doubt(MessageKind::want));
  lab.pass(700ms);
  lab.say(5, lab.doubt(MessageKind::want));
  CHECK(lab.incarnation() == 1);
  lab.say(4, lab.doubt(MessageKind::want));
  CHECK(lab.incarnation() == 2);
}

TEST_CASE("way back: who believes nothing bad, or something of old, moves nothing") {
  WayBackLab lab;
  for (const MemberState state : {MemberState::unknown, MemberState::alive, MemberState::left}) lab.repeat(4, state);
  CHECK(lab.incarnation() == 1);
  lab.act([](Impl& i) { i.self.advance(); });
  Message old = lab.doubt(MessageKind::ping);
  old.belief.incarnation = Incarnation{1};
  for (int i = 0; i < 3; ++i) {
    lab.forget();
    lab.say(4, old);
    CHECK(lab.said(MessageKind::ack, 4).at(0).carries(RumorKind::core));
    lab.pass(2s);
  }
  CHECK(lab.incarnation() == 2);
}

TEST_CASE("way back: unaccused moves back off from ten seconds to ten minutes, all peers in common") {
  WayBackLab lab;
  std::size_t by = 1;
  std::vector<Duration> pauses;
  std::optional<Instant> moved_at;
  auto before = lab.incarnation();
  const Instant end = lab.f.now() + 2h;
  while (lab.f.now() < end) {
    by = by % 5 + 1;
    lab.say(by, lab.doubt(MessageKind::want));
    if (lab.incarnation() != before) {
      before = lab.incarnation();
      if (moved_at) pauses.push_back(lab.f.now() - *moved_at);
      moved_at = lab.f.now();
    }
    lab.pass(500ms);
  }
  REQUIRE(pauses.size() >= 8);
  Duration least = 10s;
  for (const Duration pause : pauses) {
    CHECK(pause >= least);
    CHECK(pause < least + 8s);  // and no later than the next repetition
    least = std::min<Duration>(least * 2, 10min);
  }
  CHECK(least == 10min);
  CHECK(pauses.size() <= 17);
  // After a quiet hour it begins anew.
  lab.pass(1h);
  lab.repeat(4);
  REQUIRE(lab.incarnation() == before + 1);
  lab.pass(10s);
  lab.repeat(5);
  CHECK(lab.incarnation() == before + 2);
}

TEST_CASE("way back: liars that never repeat themselves do not keep others from their turn") {
  WayBackLab lab;
  lab.act([&](Impl& i) {  // as many as there is room for
    for (std::size_t n = 0; n < WayBack::kDoubtersMost; ++n) {
      SignedCredential c = lab.f.person(3).credential;
      c.credential.id[5] = static_cast<std::byte>(n + 1);
      const Member stranger{HeldCredential(c.credential, lab.f.person(3).credential_record)};
      i.intake.on_belief(stranger, lab.doubt(MessageKind::want).belief);
    }
  });
  lab.say(4, lab.doubt(MessageKind::want));  // no place to note it: it counts
  CHECK(lab.incarnation() == 2);
}

TEST_CASE("way back: an accusation that this node cannot judge does not keep it from moving") {
  WayBackLab lab;
  // Under an epoch that this node has retired, an earlier generation of its own, a serial that nobody was given.
  Accusation a;
  a.accuser = lab.id(3);
  a.serial = Serial{9};
  a.generation = Generation{1};
  a.epochs = {Epoch{1}};
  a.subjects = {{lab.id(0), kOwn, Incarnation{1}}};
  const ByteVector record = lab.signed_by(3, SignDomain::accusation, encode_accusation(a));
  for (int i = 0; i < 2; ++i) {
    Message m = lab.doubt(MessageKind::ping);
    m.rumors.push_back({RumorKind::accusation, record, {}});
    lab.say(4, m);
    CHECK(lab.incarnation() == (i == 0 ? 1 : 2));
    lab.pass(1100ms);
  }
}

TEST_CASE("way back: what a relay carries is heard, and its belief is answered, like any other frame") {
  WayBackLab lab;
  // Unreachable, and nobody accuses it any more.
  lab.act([&](Impl& i) { i.state.table.set_state(lab.member(5), MemberState::unreachable, lab.f.now()); });
  const auto relayed = [&](MessageKind kind) {
    const ByteVector sealed = lab.f.frame(lab.doubt(kind), 5);
    Message m = lab.blank(MessageKind::relayed);
    m.peer = lab.id(5);
    m.sealed = sealed;
    lab.say(3, m);
  };
  relayed(MessageKind::ping);
  CHECK(lab.state(5) == MemberState::alive);
  CHECK(lab.incarnation() == 1);
  lab.pass(1100ms);
  lab.forget();
  relayed(MessageKind::ping);
  CHECK(lab.incarnation() == 2);
  // The ack that goes back by the relay has the new core.
  const auto back = lab.said(MessageKind::relay, 3);
  REQUIRE(back.size() == 1);
  alignas(8) std::array<std::byte, limits::kDatagram> plain{};
  const auto opened = lab.f.open(back[0].sealed, 5, plain);
  REQUIRE(opened.has_value());
  Message ack;
  REQUIRE(decode_message(*opened, ack));
  REQUIRE_FALSE(ack.rumors.empty());
  CHECK(ack.rumors[0].kind == RumorKind::core);
}

TEST_CASE("way back: a floor's claim is confirmed by a frame of its owner") {
  WayBackLab lab;
  lab.act([&](Impl& i) { i.state.table.set_state(lab.member(5), MemberState::unknown, lab.f.now()); });
  lab.say(5, lab.blank(MessageKind::want));
  CHECK(lab.state(5) == MemberState::alive);
}

TEST_CASE("way back: a ring that changes makes no suspect of the node itself") {
  WayBackLab lab;
  lab.impl.self.refute(1h);  // nothing to refute yet
  lab.act([&](Impl& i) {
    Witness w;
    for (const std::size_t by : {2U, 3U}) {
      w.accuser = lab.id(by);
      w.generation = Generation{1};
      w.epochs = {Epoch{1}};
      i.state.table.learn_witness(*i.state.self, w);
    }
  });
  lab.next_epoch(true);
  CHECK(lab.state(0) == MemberState::alive);
}

TEST_CASE("way back: at the end of its incarnations a node goes on under the next generation") {
  WayBackLab lab;
  Core core = lab.impl.state.self->core->whole();
  core.at.incarnation = Incarnation{~std::uint64_t{0}};
  lab.act([&](Impl& i) {
    i.state.table.set_core(*i.state.self, HeldCore(lab.signed_by(0, SignDomain::core, to_vector(encode_core(core)))));
  });
  lab.repeat(4);
  CHECK(lab.impl.state.generation == kOwn);  // not before it is on disk
  lab.act([](Impl& i) { i.on_written(Persist::What::generation, true); });
  CHECK(lab.impl.state.generation > kOwn);
  CHECK(lab.incarnation() == 1);
  CHECK(lab.impl.state.self->core->core.at.generation == lab.impl.state.generation);
}

TEST_CASE("way back: nothing moves who leaves, or who has not joined") {
  for (const bool leaves : {false, true}) {
    WayBackLab lab;
    lab.act([&](Impl& i) { (leaves ? i.state.leaving : i.state.joined) = leaves; });
    if (leaves) lab.act([](Impl& i) { i.self.leave(); });  // until this claim, a leaving node defends itself
    lab.repeat(4);
    CHECK(lab.incarnation() == (leaves ? 2 : 1));
  }
}

TEST_CASE("way back: where only streams get through, whoever is dead without a reason that is left is back") {
  sim::World world(31);
  form_cluster(world, 4);
  world.set_loss(sim::World::kAll);  // of datagrams
  for (const std::size_t i : {0U, 1U}) {
    world.act(i, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      Member& lost = *impl.state.table.find(world.id(3));
      impl.state.table.set_state(lost, MemberState::dead, world.now());
      return impl.end();
    });
    world.core(i);
  }
  const auto held = [&](std::size_t i) { return world.state_of(3, i); };
  REQUIRE(held(0) == MemberState::dead);
  CHECK(world.run_until([&] { return held(0) == MemberState::alive && held(1) == MemberState::alive; }, 180s));
}

TEST_CASE("way back: a member that can only open streams, and is reached by none, is back as well") {
  constexpr std::size_t kShut = 3;
  sim::World world(33);
  form_cluster(world, 5);
  for (std::size_t i = 0; i < 5; ++i) {
    if (i == kShut) continue;
    world.set_loss(i, kShut, sim::World::kAll);
    world.set_loss(kShut, i, sim::World::kAll);
  }
  world.network().set_listening(kShut, false);
  const auto holds_it = [&](std::size_t i, MemberState state) { return world.state_of(kShut, i) == state; };
  for (const std::size_t i : {0U, 1U, 2U, 4U}) {
    world.act(i, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      impl.state.table.set_state(*impl.state.table.find(world.id(kShut)), MemberState::dead, world.now());
      return impl.end();
    });
    world.core(i);
  }
  REQUIRE(holds_it(0, MemberState::dead));
  for (const std::size_t i : {0U, 1U, 2U, 4U}) {
    CAPTURE(i);
    CHECK(world.run_until([&] { return holds_it(i, MemberState::alive); }, 60s));
  }
  // Nobody can probe it, so accusations go on; it hears of each, and refutes it before a window is over.
  unsigned dead = 0;
  for (int second = 0; second < 300; ++second) {
    world.run_for(1s);
    for (const std::size_t i : {0U, 1U, 2U, 4U}) dead += holds_it(i, MemberState::dead) ? 1 : 0;
  }
  CHECK(dead < 4 * 300 / 10);
}

TEST_CASE(
    "way back: who is held by an accusation that counts for nothing any more is back, whatever it makes of that") {
  for (const MemberState state : {MemberState::unreachable, MemberState::dead}) {
    sim::World world(32);
    form_cluster(world, 5);
    world.crash(2);
    REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 2); }, 60s));
    // By one that is gone, under a serial that nobody was given: the subject cannot refute it.
    world.act(0, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      Member& subject = *impl.state.table.find(world.id(3));
      const Coordinate& at = subject.core->core.at;
      Accusation a;
      a.accuser = world.id(2);
      a.serial = Serial{9};
      a.generation = Generation{1};
      a.epochs = {Epoch{1}};
      a.subjects = {{subject.id(), at.generation, at.incarnation}};
      Witness w;
      w.accuser = a.accuser;
      w.generation = a.generation;
      w.epochs = {Epoch{1}};
      ByteVector record = to_vector(encode_accusation(a));
      record.resize(record.size() + limits::kSignature);
      w.record = std::make_shared<const ByteVector>(record);
      impl.state.table.learn_witness(subject, w);
      impl.state.table.set_state(subject, state, world.now());
      return impl.end();
    });
    world.core(0);
    REQUIRE(world.state_of(3, 0) == state);
    CHECK(world.run_until([&] { return world.state_of(3, 0) == MemberState::alive; }, 20s));
  }
}
