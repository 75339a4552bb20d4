// Each promise about verdicts, bounds and the end is really broken once, by force, and its checker says so; nothing
// else does what force was not used on. What members say: broken_claims_test.cpp.
#include "sim/broken.h"
#include "defense/quorum/quorum_policy.h"
#include "membership/table/suspicion.h"
#include "services/keys/keymaster/commands.h"
#include "sim/world/authority.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("no-false-death: a reachable member that is declared dead without a probe") {
  Watched w(1, 6);
  w.run(3s);
  say(w, 2, 4, Event::Kind::member_dead, MemberState::dead);
  CHECK(w.count("no-false-death") == 1);
  CHECK(first(w, "no-false-death").what.find("would have been answered") != std::string::npos);
  CHECK(first(w, "no-false-death").trace.size() == 1);
}

TEST_CASE("no-false-death: a full socket excuses only its own member, and only at that time") {
  Watched w(1, 6);
  w.run(3s);
  w.pause(2, true);
  for (std::size_t i = 0; i <= sim::World::kSocketBuffer; ++i) w.world.inject(2, w.world.endpoint(0), ByteVector(40));
  w.run(1ms);
  w.pause(2, false);
  REQUIRE(w.world.socket_overflows() > 0);
  say(w, 2, 4, Event::Kind::member_dead, MemberState::dead);
  CHECK(w.count("no-false-death") == 0);
  say(w, 1, 4, Event::Kind::member_dead, MemberState::dead);
  CHECK(w.count("no-false-death") == 1);
  w.run(3s);
  say(w, 2, 5, Event::Kind::member_dead, MemberState::dead);
  CHECK(w.count("no-false-death") == 2);
}

TEST_CASE("no-false-death: what cannot be reached may be declared dead") {
  Watched w(2, 6);
  w.run(3s);
  SUBCASE("the path is cut one way") { w.world.network().cut(2, 4); }
  SUBCASE("it loses datagrams") { w.world.set_loss(4, 2, 1); }
  SUBCASE("the subject stands still") { w.pause(4, true); }
  SUBCASE("it is slower than a probe is long") { w.world.set_latency(200ms, 300ms); }
  SUBCASE("more members lie than are tolerated") { w.cast.corrupt(0), w.cast.corrupt(1); }
  SUBCASE("it has only just begun to run") {
    w.crash(4);
    w.start(4);
  }
  SUBCASE("it can read nothing that the reader speaks under") {
    auto& state = inside(w, 4).state;
    state.ring = Keyring(state.cluster);
  }
  SUBCASE("the reader has only just come to speak under something that it can read") {
    say(w, 2, 4, Event::Kind::epoch_began, MemberState::alive);
  }
  SUBCASE("it is flip-flopping, and was shut in between") {
    w.world.network().flip_flop(2, 4, w.world.now() - 10s, 900ms, 100ms);
  }
  say(w, 2, 4, Event::Kind::member_dead, MemberState::dead);
  CHECK(w.count("no-false-death") == 0);
}

TEST_CASE("no-false-death: a member whose answer to the last probe has arrived") {
  for (const bool answers : {true, false}) {
    CAPTURE(answers);
    Watched w(3, 6);
    w.world.set_path([](std::size_t, std::size_t, Bytes) { return sim::PathEffect{}; });  // who knows what is dropped
    // It has just moved its incarnation unaccused: for some seconds it does not do so again, and the suspicion stays.
    for (int i = 0; i < 2; ++i) {
      w.world.act(4, [&](NodeCore& core) {
        auto& impl = CoreAccess::impl(core);
        impl.begin(w.world.now());
        const Coordinate& at = impl.state.self->core->core.at;
        impl.intake.on_belief(*impl.state.table.find(w.world.id(2)), {at.generation, at.incarnation, MemberState::dead},
                              true);
        return impl.end();
      });
      w.run(1500ms);
    }
    say(w, 2, 4, Event::Kind::member_suspect, MemberState::suspect);
    if (!answers) w.world.network().cut(4, 2);
    w.world.act(2, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(w.world.now());
      Member& member = *impl.state.table.find(w.world.id(4));
      Doubt& doubt = impl.transitions.begin_doubt(member);
      doubt.probe = LastProbe::running;
      doubt.probe_at = w.world.now();
      doubt.until = w.world.now() + 60s;
      CHECK(impl.probes.begin(member, ProbeKind::last));
      return impl.end();
    });
    w.run(100ms);
    say(w, 2, 4, Event::Kind::member_dead, MemberState::dead);
    CHECK(w.count("no-false-death") == (answers ? 1 : 0));
  }
}

TEST_CASE("memory-bound: a container beyond its limit") {
  Watched w(13, 5);
  w.run(1s);
  REQUIRE(w.count_all() == 0);
  SUBCASE("history") {
    w.crash(3);
    w.run(10s);
    const auto& history = inside(w, 1).transitions.history(held(w, 1, 3));
    REQUIRE_FALSE(history.empty());
    const_cast<std::vector<Transition>&>(history).resize(Transitions::kHistory + 1);
  }
  SUBCASE("accusations") {
    for (unsigned i = 0; i <= kWitnessesHeld; ++i) {
      Witness witness;
      store_le<std::uint32_t>(witness.accuser.data(), i);
      witness.epochs = {Epoch{1}};
      CHECK(inside(w, 1).state.table.learn_witness(held(w, 1, 3), witness));
    }
  }
  SUBCASE("bytes") {
    HeldBody body = *held(w, 1, 3).body;
    body.record.reserve(64 << 20);
    held(w, 1, 3).body = std::move(body);
  }
  w.run(2s);
  CHECK(w.count("memory-bound") >= 1);
}

TEST_CASE("no-oversize: a datagram of a byte too many") {
  Watched w(14, 4);
  ByteVector datagram(limits::kDatagram);
  checker(w, "no-oversize").on_datagram(w.stage, 1, {w.world.endpoint(2), datagram});
  CHECK(w.count("no-oversize") == 0);
  datagram.push_back(std::byte{0});
  checker(w, "no-oversize").on_datagram(w.stage, 1, {w.world.endpoint(2), datagram});
  CHECK(w.count("no-oversize") == 1);
}

TEST_CASE("honest-readable: a message that its own sender could not send") {
  Watched w(7, 6);
  w.run(3s);
  CHECK(w.count("honest-readable") == 0);
  ++inside(w, 3).state.counters.messages_unsound;
  w.run(3s);
  CHECK(w.count("honest-readable") == 1);
}

TEST_CASE("no-reflection: what a stranger is sent, and where nobody is") {
  Watched w(16, 5);
  w.run(2s);
  const Endpoint stranger = Endpoint::v4(203, 0, 113, 7, 5555);
  const ByteVector forged(100, std::byte{1});
  REQUIRE(w.count_all() == 0);
  w.world.inject(2, stranger, forged);
  w.run(1ms);
  CHECK(w.count("no-reflection") == 0);
  SUBCASE("three for one") {
    std::size_t bytes = 300;
    w.world.inject(2, stranger, forged);
    auto& checks = checker(w, "no-reflection");
    SUBCASE("at most") {}
    SUBCASE("and one more") { bytes = 301; }
    // As the world tells it: handed, answered, done.
    checks.on_delivery(w.stage, sim::World::kNobody, 2, forged);
    const ByteVector answer(bytes);
    checks.on_datagram(w.stage, 2, {stranger, answer});
    checks.on_delivered(w.stage, sim::World::kNobody, 2, forged);
    CHECK(w.count("no-reflection") == (bytes > 300 ? 1 : 0));
  }
  SUBCASE("an address of nobody's is held for proven") {
    inside(w, 2).state.contacts.own(held(w, 2, 3)).proven = stranger;
    w.world.inject(2, stranger, forged);
    w.run(1ms);
    CHECK(first(w, "no-reflection").what.find("where nobody is") != std::string::npos);
  }
}

TEST_CASE("k-witnesses: a verdict without a probe, and one without accusers") {
  Watched w(15, 6);
  w.run(1s);
  w.crash(4);
  say(w, 1, 4, Event::Kind::member_dead, MemberState::dead);
  CHECK(first(w, "k-witnesses").what.find("probe") != std::string::npos);
  fail_probe(w, 2, 4);
  say(w, 2, 4, Event::Kind::member_dead, MemberState::dead);
  CHECK(w.count("k-witnesses") == 2);
  CHECK(checker(w, "k-witnesses").violations().back().what.find("on 0 distinct accusers") != std::string::npos);
  CHECK(w.count("no-false-death") == 0);  // it did die
}

TEST_CASE("k-witnesses: an accuser twice, and one that did not sign") {
  for (const bool twice : {true, false}) {
    CAPTURE(twice);
    Watched w(16, 6);
    w.run(5s);  // who has just begun is waited for
    w.crash(4);
    const auto reader = std::size_t{1};
    for (int i = 0; i < 400 && held(w, reader, 4).evidence().witnesses().size() < 3; ++i) w.run(10ms);
    REQUIRE(held(w, reader, 4).state == MemberState::suspect);
    auto& witnesses = const_cast<std::vector<Witness>&>(held(w, reader, 4).evidence().witnesses());
    REQUIRE(witnesses.size() >= 3);
    if (twice) {
      witnesses[1] = witnesses[0];
    } else {
      ByteVector record = *witnesses[0].record;
      record.back() ^= std::byte{1};
      witnesses[0].record = std::make_shared<const ByteVector>(record);
    }
    w.run(15s);
    CHECK(w.world.state_of(4, reader) == MemberState::dead);
    CHECK(w.count("k-witnesses") == 1);
    CHECK(first(w, "k-witnesses").what.find(twice ? "twice" : "did not sign") != std::string::npos);
  }
}

TEST_CASE("liveness: what is not healed in time") {
  Watched w(17, 6);
  w.scenario.check.within = Duration{30s};
  for (std::size_t i = 0; i < 5; ++i) w.cut(i, 5, true);
  w.run(30s);
  CHECK_FALSE(sim::is_settled(w.stage));
  SUBCASE("it heals") {
    w.world.network().mend_all();
    CHECK(w.settle());
    w.end();
    CHECK(w.liveness->count() == 0);
  }
  SUBCASE("it does not") {
    CHECK_FALSE(w.settle());
    w.end();
    CHECK(w.liveness->count() == 1);
    CHECK(w.liveness->violations().front().what.find("which runs") != std::string::npos);
  }
}

TEST_CASE("liveness: a crashed member is Dead, or Unreachable where nobody is left to say so") {
  Watched w(18, 6);
  w.crash(4);
  CHECK_FALSE(sim::is_settled(w.stage));
  CHECK(w.settle());
  CHECK(w.world.all_see(MemberState::dead, 4));
  Watched few(19, 5);
  const auto k = few.world.peek(0).stats().quorum.threshold;
  REQUIRE(k == 2);
  for (const std::size_t i : {1U, 2U, 3U, 4U}) few.crash(i);
  CHECK(few.settle());  // one is left, who accuses alone
}

TEST_CASE("liveness: who waits to join a cluster whose members have all gone is promised nothing") {
  Watched w(23, 3);
  for (const std::size_t i : {w.world.add(spec("late", {0})), w.world.add(spec("later", {0}))}) {
    w.cast.add();
    w.crash(i - 3);
    w.start(i);
  }
  w.run(20s);
  CHECK_FALSE(sim::is_settled(w.stage));  // one is still in, and its door is open to those that dial it
  w.crash(2);
  CHECK(sim::is_settled(w.stage));
}

TEST_CASE("liveness: tables that hold different things are not settled") {
  Watched w(20, 5);
  w.run(1s);
  CHECK(sim::is_settled(w.stage));
  auto& impl = inside(w, 1);
  impl.state.table.set_omitted(held(w, 1, 3), true);
  CHECK_FALSE(sim::is_settled(w.stage));
}

TEST_CASE("liveness: whoever is revoked is Evicted everywhere, or it is not settled") {
  Watched w(21, 6);
  w.run(1s);
  w.cast.revoke(4);
  CHECK_FALSE(sim::is_settled(w.stage));
  REQUIRE_FALSE(sim::revoke(w.world, 4, 1));
  CHECK(w.settle());
  CHECK(held(w, 2, 4).state == MemberState::evicted);
}

TEST_CASE("evicted-unheard: a message of somebody who is held for evicted") {
  Watched w(22, 5);
  w.run(1s);
  auto& hears = checker(w, "evicted-unheard");
  const ByteVector any(64);
  hears.on_delivery(w.stage, 3, 1, any);
  ++inside(w, 1).state.counters.messages_in[0];
  hears.on_delivered(w.stage, 3, 1, any);
  CHECK(hears.count() == 0);
  REQUIRE_FALSE(sim::revoke(w.world, 3, 1));
  REQUIRE(held(w, 1, 3).state == MemberState::evicted);
  w.run(5s);
  CHECK(hears.count() == 0);  // it is not heard
  hears.on_delivery(w.stage, 3, 1, any);
  ++inside(w, 1).state.counters.messages_in[0];
  hears.on_delivered(w.stage, 3, 1, any);
  CHECK(hears.count() == 1);
}

TEST_CASE("retirement: an epoch is given up by who has heard enough under the next") {
  ClusterParameters parameters;
  parameters.min_interval_s = 1;
  Watched w(23, 6, parameters);
  w.run(3s);
  w.world.act(0, [&](NodeCore& core) { return core.call(w.world.now(), Rotate{}).value(); });
  const auto retired = [&](std::size_t node) {
    w.world.act(node, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(w.world.now());
      static_cast<void>(impl.state.ring.retire_through(Epoch{1}));
      impl.state.event(Event::Kind::epoch_retired, *impl.state.self, "by force");
      return impl.end();
    });
  };
  SUBCASE("at once") {
    retired(0);
    CHECK(w.count("retirement") == 1);
    CHECK(first(w, "retirement").what.find("only 0 of 3") != std::string::npos);
  }
  SUBCASE("once everybody speaks under it") {
    w.run(10s);
    retired(0);
    CHECK(w.count("retirement") == 0);
  }
}

TEST_CASE("on-disk: an epoch, a retirement or a generation that is said before it is on disk") {
  ClusterParameters parameters;
  parameters.min_interval_s = 1;
  Watched w(24, 4, parameters);
  w.run(3s);
  CHECK(w.count("on-disk") == 0);
  auto& impl = inside(w, 0);
  SUBCASE("an epoch") {
    // The ring has it, whatever the disk has.
    w.world.act(0, [&](NodeCore&) {
      impl.begin(w.world.now());
      CHECK_FALSE(impl.keymaster.rotate({}));
      static_cast<void>(impl.own.on_written(true));
      impl.own.take_news();
      impl.state.out.begin();
      return impl.state.out.list();
    });
    w.run(3s);
    CHECK(w.count("on-disk") > 0);
    CHECK(first(w, "on-disk").what.find("n0 speaks while its disk does not hold its own epoch 2") == 0);
  }
  SUBCASE("a retirement") {
    w.world.act(0, [&](NodeCore& core) { return core.call(w.world.now(), Rotate{}).value(); });
    w.run(3s);
    CHECK(w.count("on-disk") == 0);
    w.world.act(0, [&](NodeCore&) {
      impl.begin(w.world.now());
      CHECK_FALSE(impl.keymaster.retire(Epoch{1}));
      static_cast<void>(impl.own.on_written(true));
      impl.own.take_news();
      impl.state.out.begin();
      return impl.state.out.list();
    });
    w.run(1s);
    CHECK(first(w, "on-disk").what == "n0 speaks while its disk does not hold its own retirement");
  }
  SUBCASE("a generation") {
    ++impl.state.generation.value;
    w.run(3s);
    CHECK(first(w, "on-disk").what == "n0 speaks under a generation that its disk does not hold");
  }
}

TEST_CASE("on-disk: a key that is lost for everybody, and a generation that is used again") {
  ClusterParameters parameters;
  parameters.min_interval_s = 1;
  Watched w(25, 4, parameters);
  w.run(3s);
  SUBCASE("a key: its maker is gone, without it, and the others know of the epoch") {
    const ByteVector before = w.world.disk(0).file(Persist::What::ring);
    for (std::size_t i = 1; i < 4; ++i) w.world.network().cut(0, i);
    w.world.act(0, [&](NodeCore& core) { return core.call(w.world.now(), Rotate{}).value(); });
    const auto& entry = *w.world.peek(0).ring().newest_with_key();
    const ByteVector record = join_record(entry.announcement.content, entry.announcement.signature);
    w.run(1s);
    CHECK(offer(w.world, 1, RumorKind::announcement, record) == IntakeResult::accepted);
    w.crash(0);
    w.world.set_ring(0, before);
    w.run(1s);
    CHECK(w.count("on-disk") == 0);
    w.end();
    CHECK(first(w, "on-disk").what.find("n0 began epoch 2, which n1 knows of, and nobody has its key") == 0);
  }
  SUBCASE("a generation") {
    inside(w, 2).state.generation.value += std::uint64_t{1} << 40;  // of which its disk knows nothing
    w.run(2s);
    w.crash(2);
    w.start(2);
    w.run(1s);
    CHECK(checker(w, "on-disk").violations().back().what == "n2 uses a generation again");
  }
}

TEST_CASE("heard-is-alive: a member that is heard, and held for dead all the while") {
  Watched w(26, 6);
  w.run(3s);
  bool is_owed = true;
  SUBCASE("by datagrams") {}
  SUBCASE("where only streams get through, and only one of the two can open them") {
    w.world.set_loss(2, 4, sim::World::kAll);
    w.world.set_loss(4, 2, sim::World::kAll);
    w.world.network().set_listening(4, false);
  }
  SUBCASE("but for a cut") {
    w.world.network().cut(4, 2);
    is_owed = false;
  }
  CHECK(held_for(w, 2, 4, MemberState::dead, "heard-is-alive", 120s).has_value() == is_owed);
}

TEST_CASE("unheard-not-alive: a member that has crashed, and is held for alive all the while") {
  Watched w(27, 6);
  w.run(3s);
  CHECK(!held_for(w, 2, 4, MemberState::alive, "unheard-not-alive", 60s));
  w.crash(4);
  const auto told = held_for(w, 2, 4, MemberState::alive, "unheard-not-alive", 200s);
  REQUIRE(told.has_value());
  CHECK(*told > 6 * suspicion_timeout_min(4, 6, 1s));  // a longest window is everybody's
  CHECK(*told < 75s);                                  // runs of the swarm are 30 to 120 s long
}

TEST_CASE("events-once: an event is repeated after a restart, unless the crash came just after its delivery") {
  for (const bool is_at_once : {false, true}) {
    CAPTURE(is_at_once);
    Watched w(15, 4);
    w.run(15s);
    REQUIRE_FALSE(w.world.broadcast(1, "e", "", 1h));
    w.run(is_at_once ? 500ms : 5s);
    const EventKey key{w.world.id(1), {w.world.peek(1).stats().generation, Sequence{1}}};
    const Delivery notice = inside(w, 1).event_store.delivery_of(key);
    w.crash(2);
    w.start(2);
    w.world.act(2, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(w.world.now());
      impl.state.out.push(notice);
      return impl.end();
    });
    CHECK(w.count("events-once") == (is_at_once ? 0 : 1));
  }
}

TEST_CASE("events-once: a restarted member never gets an event, because the others have dropped it") {
  for (const bool drops : {false, true}) {
    CAPTURE(drops);
    Watched w(16, 4);
    w.crash(2);
    REQUIRE_FALSE(w.world.broadcast(1, "e", "", 1h));
    w.run(70s);
    for (const std::size_t i : {0U, 1U, 3U}) inside(w, i).event_store.trim(w.world.id(1), drops ? 0 : 1);
    w.start(2);
    REQUIRE(w.settle());
    w.run(90s);
    CHECK(w.count("events-once") == (drops ? 1 : 0));
    CHECK_FALSE(checker(w, "events-once").is_waiting(w.stage));
  }
}

TEST_CASE("agreed-by-k: a node that computes its quorum for too few members") {
  Watched w(17, 20);
  w.run(20s);
  NodeParts& state = inside(w, 2).state;
  state.policy = std::make_unique<QuorumPolicy>(state.id(), 0);
  state.policy->on_ring(state.ring);
  for (const std::size_t i : {2U, 3U}) state.policy->on_state(w.world.id(i), MemberState::alive);
  REQUIRE(state.policy->quorum().threshold == 1);
  for (const std::size_t i : {2U, 3U}) REQUIRE_FALSE(w.world.broadcast(i, "too-few", "", 60s, true));
  w.run(1s);
  REQUIRE(w.count("agreed-by-k") == 1);
  CHECK(first(w, "agreed-by-k").what.find("too few signers") != std::string::npos);
}
