// One probe of a member: what is sent when, what ends it, what it says of this node's own health.
#include "sim/world/formed.h"
#include "support/labs/probes_lab.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("probes: an answered ping ends the probe of once, is measured, and heals") {
  ProbesLab lab;
  lab.impl.state.health.apply(+3);
  const auto samples = lab.impl.probes.round_trips(lab.member(2)).samples();
  lab.probe(2, ProbeKind::cycle);
  CHECK(!lab.running(2, ProbeKind::cycle));
  CHECK(lab.impl.probes.round_trips(lab.member(2)).samples() == samples + 1);
  CHECK(lab.health() == 2);
  lab.probe(2, ProbeKind::verify);  // for somebody else's sake: says nothing of this node's own probes
  CHECK(lab.health() == 2);
  lab.pass(5s);
  CHECK(lab.said(MessageKind::relay).empty());
  CHECK(lab.counters().probes_failed == 0);
}

TEST_CASE(
    "probes: without samples the second ping comes after the fixed bound, with relays; the probe ends at twice it") {
  ProbesLab lab(8, without_streams());
  lab.answers.clear();
  lab.probe(2, ProbeKind::cycle);
  const Instant began = lab.f.now();
  lab.pass(499ms);
  CHECK(lab.said(MessageKind::ping, 2).size() == 1);
  lab.pass(1ms);
  const auto pings = lab.said(MessageKind::ping, 2);
  REQUIRE(pings.size() == 2);
  CHECK(pings[1].sequence == pings[0].sequence);  // any answer will do
  CHECK(pings[1].introduced);                     // it may have lost the session, or restarted
  CHECK(lab.relays().size() == 3);
  for (const Heard& h : lab.said(MessageKind::relay)) {
    CHECK(h.peer == lab.id(2));
    CHECK(h.at == began + 500ms);
    CHECK(h.to != 2);
  }
  lab.pass(499ms);
  CHECK(lab.running(2, ProbeKind::cycle));
  lab.pass(1ms);
  CHECK(!lab.running(2, ProbeKind::cycle));
  CHECK(lab.counters().probes_failed == 1);
  CHECK(lab.said(MessageKind::ping, 2).size() == 2);
}

TEST_CASE("probes: measured round trips bring the second ping forward, not below the least, and leave the end alone") {
  ProbesLab lab(8, without_streams());
  for (int i = 0; i < 40; ++i) lab.impl.probes.add_round_trip(lab.member(2), 60ms);
  const Duration expected = lab.impl.probes.round_trips(lab.member(2)).timeout(50ms, 500ms);
  REQUIRE(expected < 300ms);
  lab.answers.clear();
  lab.probe(2, ProbeKind::cycle);
  lab.pass(expected - 1ms);
  CHECK(lab.said(MessageKind::ping, 2).size() == 1);
  lab.pass(1ms);
  CHECK(lab.said(MessageKind::ping, 2).size() == 2);
  lab.pass(1s - expected - 1ms);
  CHECK(lab.running(2, ProbeKind::cycle));
  lab.pass(1ms);
  CHECK(!lab.running(2, ProbeKind::cycle));
  lab.impl.state.health.apply(-7);
  for (int i = 0; i < 400; ++i) lab.impl.probes.add_round_trip(lab.member(2), 0ms);
  lab.probe(2, ProbeKind::cycle);
  lab.pass(49ms);
  CHECK(lab.said(MessageKind::ping, 2).size() == 1);
  lab.pass(1ms);
  CHECK(lab.said(MessageKind::ping, 2).size() == 2);
}

TEST_CASE("probes: local health stretches the cycle's probe alone") {
  struct Case {
    ProbeKind kind;
    Duration until;
  };
  for (const Case& c : {Case{ProbeKind::cycle, 4s}, {ProbeKind::verify, 1s}, {ProbeKind::last, 500ms}}) {
    ProbesLab lab(8, without_streams());
    lab.answers.erase(2);
    lab.impl.state.health.apply(+3);
    lab.nacks = c.kind == ProbeKind::last;
    lab.probe(2, c.kind);
    lab.pass(c.until - 1ms);
    CHECK(lab.running(2, c.kind));
    lab.pass(1ms);
    CHECK(!lab.running(2, c.kind));
    CHECK(lab.counters().probes_failed == (c.kind == ProbeKind::cycle ? 1 : 0));
    if (c.kind != ProbeKind::cycle) CHECK(lab.health() == 3);  // neither is a probe of this node's own
  }
}

TEST_CASE("probes: who has just begun may be busy, and is waited for; before a death nobody is") {
  struct Case {
    ProbeKind kind;
    std::chrono::milliseconds age;
    Duration until;
  };
  for (const Case& c : {Case{ProbeKind::cycle, 4900ms, 4s},
                        {ProbeKind::verify, 0ms, 4s},
                        {ProbeKind::cycle, 5s, 1s},
                        {ProbeKind::cycle, -5s, 1s},                    // by a clock that is ahead
                        {ProbeKind::cycle, -18'446'744'073'710ms, 1s},  // a liar's: 2^64 ns ahead
                        {ProbeKind::last, 0ms, 500ms}}) {
    ProbesLab lab(8, without_streams());
    lab.answers.erase(2);
    lab.nacks = c.kind == ProbeKind::last;
    const auto now = unix_millis(ReadsClock(lab.impl.state).wall_now());
    const auto began = static_cast<std::uint64_t>(now - c.age / 1ms);
    lab.move_on(2, Coordinate{Serial{1}, Generation{began << kGenerationRandomBits}, Incarnation{1}});
    lab.probe(2, c.kind);
    lab.pass(c.until - 1ms);
    CHECK(lab.running(2, c.kind));
    lab.pass(1ms);
    CHECK(!lab.running(2, c.kind));
  }
}

TEST_CASE("probes: a relay that does not try is replaced by another at once, a few times, and costs no health") {
  ProbesLab lab(10, without_streams());
  lab.answers.erase(2);
  const Sequence sequence = lab.probe(2, ProbeKind::cycle);
  lab.pass(500ms);
  REQUIRE(lab.relays().size() == 3);
  std::set<std::size_t> declined;
  for (int round = 0; round < 10; ++round) {
    for (const std::size_t r : lab.relays()) {
      if (declined.insert(r).second) lab.nack(r, sequence);
    }
  }
  CHECK(lab.relays().size() == 6);  // three more, and no further
  lab.pass(1s);
  CHECK(lab.health() == 0);
  CHECK(!lab.running(2, ProbeKind::cycle));
  CHECK(lab.counters().probes_failed == 1);
}

TEST_CASE("probes: an answer over a relay ends it and is no sample") {
  for (const ProbeKind kind : {ProbeKind::cycle, ProbeKind::verify, ProbeKind::last}) {
    ProbesLab lab;
    lab.answers.clear();
    const Sequence sequence = lab.probe(2, kind);
    const auto samples = lab.impl.probes.round_trips(lab.member(2)).samples();
    lab.pass(kind == ProbeKind::cycle ? 510ms : 100ms);  // before the second ping too: nobody timed that way
    lab.relayed_ack(4, 3, sequence);                     // another member's answer
    CHECK(lab.running(2, kind));
    lab.relayed_ack(4, 2, Sequence{sequence.value + 1});
    CHECK(lab.running(2, kind));
    lab.relayed_ack(4, 2, sequence);
    CHECK(!lab.running(2, kind));
    CHECK(lab.impl.probes.round_trips(lab.member(2)).samples() == samples);
  }
}

TEST_CASE("probes: an ack after the second ping is ambiguous and no sample") {
  ProbesLab lab;
  lab.answers.clear();
  const Sequence sequence = lab.probe(2, ProbeKind::cycle);
  const auto samples = lab.impl.probes.round_trips(lab.member(2)).samples();
  lab.pass(520ms);
  lab.ack(2, sequence);
  CHECK(!lab.running(2, ProbeKind::cycle));
  CHECK(lab.impl.probes.round_trips(lab.member(2)).samples() == samples);
}

TEST_CASE("probes: relays are spread over networks, and members of small networks relay no more often than others") {
  // Eleven that may relay: six in one network, three in another, and two alone.
  const auto network_of = [](std::size_t i) { return i < 8 ? 1U : i < 11 ? 2U : static_cast<unsigned>(i); };
  FixtureSetup setup = without_streams();
  setup.endpoint = [&](std::size_t i) {
    return Endpoint::v4(10, static_cast<std::uint8_t>(network_of(i)), static_cast<std::uint8_t>(i), 1, 7947);
  };
  int of_one_network = 0, alone = 0;
  constexpr int kRounds = 300;
  for (int round = 0; round < kRounds; ++round) {
    ProbesLab lab(13, setup);
    for (int i = 0; i < round; ++i) lab.impl.state.secret_rng.below(10);
    lab.answers.clear();
    lab.probe(2, ProbeKind::cycle);
    lab.pass(600ms);
    const auto relays = lab.relays();
    REQUIRE(relays.size() == 3);
    std::set<unsigned> networks;
    for (const std::size_t r : relays) {
      networks.insert(network_of(r));
      alone += r >= 11 ? 1 : 0;
    }
    of_one_network += networks.size() == 1 ? 1 : 0;
  }
  CHECK(of_one_network == 0);
  const double expected = 3.0 * kRounds * 2 / 11;  // 164
  CHECK(alone > 0.75 * expected);
  CHECK(alone < 1.25 * expected);
}

TEST_CASE("probes: only live, proven members relay; with none there is nobody to ask") {
  ProbesLab lab(4, without_streams());
  lab.contact(1).proven.reset();
  lab.answers.clear();
  lab.probe(2, ProbeKind::cycle);
  lab.pass(600ms);
  CHECK(lab.relays() == std::set<std::size_t>{3});
  ProbesLab doubted(5, without_streams());
  doubted.answers.clear();
  doubted.accuse(1, 3);  // a suspect may be the one that drops
  doubted.probe(2, ProbeKind::cycle);
  doubted.pass(600ms);
  CHECK(doubted.relays() == std::set<std::size_t>{1, 4});
  FixtureSetup setup = without_streams();
  setup.config.indirect_probes = 0;
  ProbesLab none(8, std::move(setup));
  none.answers.clear();
  none.probe(2, ProbeKind::cycle);
  none.pass(600ms);
  CHECK(none.relays().empty());
}

TEST_CASE("probes: nacks keep health, each missing one costs a point") {
  for (std::size_t nacks = 0; nacks <= 3; ++nacks) {
    ProbesLab lab(8, without_streams());
    lab.answers.clear();
    const Sequence sequence = lab.probe(2, ProbeKind::cycle);
    lab.pass(900ms);
    const auto relays = lab.relays();
    REQUIRE(relays.size() == 3);
    std::size_t told = 0;
    for (const std::size_t r : relays) {
      if (told++ < nacks) lab.nack(r, sequence);
    }
    for (std::size_t other = 1; other < 8; ++other) {  // who was not asked has nothing to say
      if (relays.count(other) == 0) lab.nack(other, sequence);
    }
    lab.pass(1s);
    CHECK(lab.health() == static_cast<int>(3 - nacks));
  }
}

TEST_CASE("probes: a nack for another sequence is for nothing") {
  ProbesLab lab(8, without_streams());
  lab.answers.clear();
  const Sequence sequence = lab.probe(2, ProbeKind::cycle);
  lab.pass(600ms);
  for (const std::size_t r : lab.relays()) lab.nack(r, Sequence{sequence.value + 1});
  lab.pass(1s);
  CHECK(lab.health() == 3);
}

TEST_CASE("probes: what a member or relay cost is returned when another accuses it") {
  FixtureSetup setup = without_streams();
  setup.config.indirect_probes = 0;
  ProbesLab lab(8, std::move(setup));
  lab.answers.clear();
  lab.probe(2, ProbeKind::cycle);
  lab.pass(1100ms);
  REQUIRE(lab.health() == 1);
  const auto observers = lab.observers_of(2);
  lab.accuse(lab.observers_of(3).front(), 3, 4);  // somebody else is gone: says nothing of this
  CHECK(lab.health() == 1);
  lab.accuse(observers.at(0), 2);
  CHECK(lab.health() == 0);
  lab.impl.state.health.apply(+2);
  lab.accuse(observers.at(1), 2);  // once
  CHECK(lab.health() == 2);
}

TEST_CASE("probes: this node's own accusation returns nothing") {
  FixtureSetup setup = without_streams();
  setup.config.indirect_probes = 0;
  ProbesLab lab(6, std::move(setup));
  lab.answers.clear();
  const std::size_t subject = lab.subject(true);
  lab.probe(subject, ProbeKind::cycle);
  lab.pass(2s);
  REQUIRE(lab.counters().accusations_signed == 1);
  REQUIRE(lab.state(subject) == MemberState::suspect);
  CHECK(lab.health() == 1);
}

TEST_CASE("probes: a TLS probe is dialled after the relays, once; other kinds of silence do not count as its answer") {
  ProbesLab lab;
  lab.answers.clear();
  const Instant began = lab.f.now();
  lab.probe(2, ProbeKind::cycle);
  lab.pass(660ms);
  CHECK(lab.dials.empty());
  lab.pass(10ms);
  REQUIRE(lab.dials.size() == 1);
  CHECK(lab.dials[0].to == lab.f.person(2).endpoint);
  CHECK(lab.f.now() - began < 700ms);
  lab.pass(200ms);
  CHECK(lab.dials.size() == 1);
  lab.act([&](Impl& i) { i.probes.on_stream_answer(lab.id(3)); });
  CHECK(lab.running(2, ProbeKind::cycle));
  lab.act([&](Impl& i) { i.probes.on_stream_answer(lab.id(2)); });
  CHECK(!lab.running(2, ProbeKind::cycle));
  lab.pass(2s);
  CHECK(lab.counters().probes_failed == 0);
}

TEST_CASE("probes: a session that nobody dialled for it says nothing to a cycle probe, and saves in a last probe") {
  ProbesLab lab;
  lab.answers.clear();
  lab.probe(2, ProbeKind::cycle);
  lab.act([&](Impl& i) { i.probes.on_stream_answer(lab.id(2)); });
  CHECK(lab.running(2, ProbeKind::cycle));
  lab.probe(3, ProbeKind::last);
  lab.act([&](Impl& i) { i.probes.on_stream_answer(lab.id(2)); });
  CHECK(lab.running(3, ProbeKind::last));
  lab.act([&](Impl& i) { i.probes.on_stream_answer(lab.id(3)); });
  CHECK(!lab.running(3, ProbeKind::last));
}

TEST_CASE("probes: a member whose UDP is blocked stays alive by TLS") {
  for (const bool streams : {true, false}) {
    sim::World world(streams ? 41 : 42);
    sim::start_formed(world, 6, Config{});
    for (std::size_t i = 0; i < 6; ++i) world.network().set_listening(i, streams);
    for (std::size_t i = 0; i < 5; ++i) {
      world.set_loss(5, i, sim::World::kAll);
      world.set_loss(i, 5, sim::World::kAll);
    }
    world.run_for(60s);
    if (streams) {
      for (std::size_t i = 0; i < 5; ++i) CHECK(world.state_of(5, i) == MemberState::alive);
      CHECK(world.count(Event::Kind::member_dead) == 0);
      CHECK(world.core(0).stats().counters.probes_failed == 0);
    } else {
      for (std::size_t i = 0; i < 5; ++i) CHECK(world.state_of(5, i) == MemberState::dead);
    }
  }
}

TEST_CASE("probes: one that began before the core moved accuses nobody") {
  for (const ProbeKind kind : {ProbeKind::cycle, ProbeKind::verify}) {
    for (const bool moves : {false, true}) {
      ProbesLab lab(6, without_streams());
      lab.answers.clear();
      const std::size_t subject = lab.subject(true);
      lab.probe(subject, kind);
      lab.pass(600ms);
      if (moves) lab.move_on(subject);
      lab.pass(1s);
      CHECK(lab.counters().accusations_signed == (moves ? 0 : 1));
      CHECK(lab.state(subject) == (moves ? MemberState::alive : MemberState::suspect));
      if (moves) CHECK(lab.said(MessageKind::hint).empty());
    }
  }
}

TEST_CASE("probes: after a gap those in flight begin again, and have their whole time") {
  ProbesLab lab(6, without_streams());
  lab.answers.clear();
  const std::size_t subject = lab.subject(true);
  lab.probe(subject, ProbeKind::cycle);
  lab.probe(subject, ProbeKind::verify);
  lab.f.advance(10s);  // nobody called
  lab.pass(900ms);
  CHECK(lab.counters().gaps == 1);
  CHECK(lab.impl.probes.running() == 2);
  CHECK(lab.counters().accusations_signed == 0);
  CHECK(lab.state(subject) == MemberState::alive);
  CHECK(lab.health() == 0);
  lab.pass(5s);
  CHECK(lab.counters().accusations_signed == 1);
}

TEST_CASE("probes: one of a kind at a member, and no more than there is room for") {
  ProbesLab lab(140, without_streams());
  lab.answers.clear();
  lab.probe(2, ProbeKind::cycle);
  lab.act([&](Impl& i) {
    CHECK(!i.probes.begin(lab.member(2), ProbeKind::cycle));
    CHECK(i.probes.begin(lab.member(2), ProbeKind::verify));
    for (std::size_t m = 3; m < 139; ++m) i.probes.begin(lab.member(m), ProbeKind::verify);
    CHECK(i.probes.running() == Probes::kProbesMost);
    CHECK(!i.probes.has_room());
  });
}

TEST_CASE("probes: relays have an IP version of the target") {
  ProbesLab lab(16, without_streams());
  const Endpoint six = *Endpoint::parse("[2001:db8::1]:7947");
  for (const std::size_t i : {2U, 5U, 9U}) {
    HeldBody body = *lab.member(i).body;
    if (i == 2) body.endpoints.clear();
    body.endpoints.push_back(six);
    lab.member(i).body = std::move(body);
  }
  lab.answers.clear();
  lab.probe(2, ProbeKind::cycle);
  lab.pass(500ms);
  CHECK(lab.relays() == std::set<std::size_t>{5, 9});
}

TEST_CASE("probes: a member that has proven no address is tried by an IP version that this node has") {
  ProbesLab lab(8);
  const Endpoint six = *Endpoint::parse("[2001:db8::1]:7947"), four = lab.member(2).body->endpoints.front();
  const auto chosen_of = [&](std::vector<Endpoint> claimed) {
    HeldBody body = *lab.member(2).body;
    body.endpoints = std::move(claimed);
    lab.member(2).body = std::move(body);
    lab.impl.state.contacts.own(lab.member(2)).proven.reset();
    return endpoint_of(lab.impl.state, lab.member(2));
  };
  CHECK(chosen_of({six, four}) == four);
  CHECK(chosen_of({six}) == six);  // relays may reach it
}
