// Early failure (services/crashes/crashes.h), in whole clusters.
#include "services/crashes/crashes.h"
#include "membership/load/overload.h"
#include "services/crashes/crash_hint.h"
#include "services/views/views_lab.h"
#include "sim/world/process.h"
#include "support/counter.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace quorumor {
namespace {

using Index = sim::World::Index;
using Kind = Event::Kind;
using sim::Ending;

struct CrashLab {
  sim::World world{1};

  explicit CrashLab(std::size_t members) {
    world.set_early_failure(true);
    test::form_cluster(world, members);
    world.run_for(5s);
    world.clear_events();
  }

  // The readers that have failed the member early.
  std::size_t early(Index subject) const {
    return static_cast<std::size_t>(std::ranges::count_if(world.events(), [&](const sim::Recorded& r) {
      return r.event.kind == Kind::member_failed && r.event.id == world.id(subject) &&
             r.event.reason == Crashes::kReason;
    }));
  }

  std::size_t watchers(Index subject) const {
    std::size_t count = 0;
    for (Index reader = 0; reader < world.size(); ++reader) {
      const NodeParts& state = sim::state_of(world, reader);
      count += state.services.get<Crashes>().is_watching(*state.table.find(world.id(subject))) ? 1 : 0;
    }
    return count;
  }

  void hint(Index liar, Index reader, Index subject) {
    const auto bytes = encode_crash_hint({world.id(subject), sim::state_of(world, subject).generation});
    const auto fill = [&](NodeParts&, const Member&, Message& message) {
      message.kind = kCrashHintMessage;
      message.payload = bytes;
      return true;
    };
    REQUIRE(sim::tell(world, liar, std::array{reader}, fill) == 1);
  }

  // Answers each datagram to the member with an ICMP error that quotes it.
  void reject_datagrams_to(Index subject, bool drops) {
    world.set_path([this, subject, drops](Index from, Index to, Bytes datagram) {
      if (to == subject) world.inject_refusal(from, world.endpoint(to), datagram);
      return sim::PathEffect{drops && to == subject, {}};
    });
  }
};

TEST_CASE("early failure: a killed process fails everywhere within a second, and dies no sooner than before") {
  CrashLab lab(20);
  CHECK(lab.watchers(7) == 2);
  lab.world.crash(7, Ending::process);
  lab.world.run_for(450ms);
  CHECK(lab.early(7) == 0);
  lab.world.run_for(550ms);
  CHECK(lab.early(7) == 19);
  lab.world.run_for(3s);
  CHECK(lab.world.count(Kind::member_dead) == 0);
  CHECK(lab.world.run_until([&] { return lab.world.all_see(MemberState::dead, 7); }, 20s));
  CHECK(lab.world.count(Kind::member_failed) == 19);
}

TEST_CASE("early failure: a member that stalls during its inquiry repeats all of it") {
  CrashLab lab(20);
  lab.world.crash(7, Ending::process);
  const NodeParts& stalled = sim::state_of(lab.world, 3);
  const auto is_probing = [&] {
    return stalled.services.get<Crashes>().is_refusing(*stalled.table.find(lab.world.id(7)));
  };
  REQUIRE(lab.world.run_until(is_probing, 400ms));
  lab.world.set_pause(3, true);
  lab.world.run_for(1500ms);
  lab.world.set_pause(3, false);
  lab.world.run_for(450ms);
  CHECK(lab.early(7) == 18);
  lab.world.run_for(750ms);
  CHECK(lab.early(7) == 19);
}

TEST_CASE("early failure: on a lagging node, one inquiry does not wait for the probes of lost machines") {
  CrashLab lab(20);
  for (const Index lost : {10U, 11U, 12U}) {
    lab.world.crash(lost, Ending::machine);
    sim::with_core(lab.world, 3, [&](CoreAccess::Impl& core) {
      core.state.services.get<Overload>().on_late(250ms);
      REQUIRE(core.probes.begin(*core.state.table.find(lab.world.id(lost)), ProbeKind::check));
    });
  }
  lab.world.crash(7, Ending::process);
  lab.world.run_for(1s);
  CHECK(lab.early(7) == 16);
}

TEST_CASE("early failure: a frame that the refusal has overtaken only delays it") {
  CrashLab lab(3);
  lab.world.set_path([](Index from, Index, Bytes) { return sim::PathEffect{false, from == 2 ? 100ms : 0ms}; });
  for (const Index reader : {0U, 1U}) lab.hint(2, reader, reader);
  lab.world.crash(2, Ending::process);
  lab.world.run_for(2s);
  CHECK(lab.early(2) == 2);
}

TEST_CASE("early failure: idle connections are reopened without an inquiry, and still watch") {
  CrashLab lab(8);
  const auto total = [&](std::uint64_t Counters::*counter) {
    std::uint64_t sum = 0;
    for (Index i = 0; i < 8; ++i) sum += sim::state_of(lab.world, i).counters.*counter;
    return sum;
  };
  const auto inquiries = [&] {
    std::uint64_t sum = 0;
    for (Index i = 0; i < 8; ++i) sum += counter_named(sim::state_of(lab.world, i).counters, "crash_inquiries");
    return sum;
  };
  const std::uint64_t dials = total(&Counters::streams_out), inquired = inquiries();
  for (Index i = 0; i < 8; ++i) {
    sim::with_core(lab.world, i, [](auto& impl) { impl.state.effects.post(SessionKeySwitched{}); });
  }
  lab.world.run_for(10s);
  CHECK(total(&Counters::streams_out) == dials + 8);
  CHECK(inquiries() == inquired);
  CHECK(lab.watchers(3) == 2);
  lab.world.crash(3, Ending::process);
  lab.world.run_for(1s);
  CHECK(lab.early(3) == 7);
}

TEST_CASE("early failure: a restart recovers the member, and its next crash is found as early") {
  CrashLab lab(20);
  for (std::size_t round = 1; round <= 2; ++round) {
    lab.world.crash(7, Ending::process);
    lab.world.run_for(1s);
    CHECK(lab.early(7) == 19 * round);
    lab.world.start(7);
    lab.world.run_for(5s);
    CHECK(lab.world.count(Kind::member_recovered) == 19 * round);
  }
}

TEST_CASE("early failure: a member that keeps restarting gets a limited number of extra pings") {
  CrashLab lab(20);
  const auto pings = [&] {
    return sim::state_of(lab.world, 7).counters.messages_in[static_cast<std::size_t>(MessageKind::ping)];
  };
  std::vector<std::uint64_t> got;
  for (int round = 0; round < 14; ++round) {
    lab.world.restart(7);
    lab.world.run_for(3s);
    got.push_back(pings());
  }
  CHECK(got.back() + 10 < got.front());
}

TEST_CASE("early failure: without a refusal, a member keeps its time") {
  CrashLab lab(8);
  SUBCASE("a lost machine") { lab.world.crash(3, Ending::machine); }
  SUBCASE("a container whose address is gone") { lab.world.crash(3, Ending::container); }
  SUBCASE("a paused process, with resets, hints and ICMP errors that quote no ping") {
    lab.world.set_pause(3, true);
    lab.world.reset_streams(3);
    for (int round = 0; round < 20; ++round) {
      lab.hint(1, 2, 3);
      lab.world.inject_refusal(2, lab.world.endpoint(3), ByteArray<64>{});
      lab.world.run_for(50ms);
    }
  }
  lab.world.run_for(2s);
  CHECK(lab.world.count(Kind::member_failed) == 0);
}

TEST_CASE("early failure: refusals do not fail a member that answers pings, even if only through relays") {
  CrashLab lab(8);
  lab.reject_datagrams_to(3, false);
  lab.world.set_ports(3, {.is_tcp_closed = true});
  lab.world.set_loss(2, 3, sim::World::kAll);
  lab.hint(1, 2, 3);
  lab.world.run_for(30s);
  CHECK(lab.world.count(Kind::member_failed) == 0);
}

TEST_CASE("early failure: a firewall that has always rejected datagrams causes none") {
  sim::World world(2);
  world.set_early_failure(true);
  world.set_path([&world](Index from, Index to, Bytes datagram) {
    const bool is_rejected = from == 1 && to == 3;
    if (is_rejected) world.inject_refusal(from, world.endpoint(to), datagram);
    return sim::PathEffect{is_rejected, {}};
  });
  test::form_cluster(world, 4);
  world.run_for(10s);
  world.set_pause(3, true);
  world.reset_streams(3);
  world.run_for(3s);
  CHECK(world.count(Kind::member_failed) == 0);
}

TEST_CASE("early failure: where ICMP is lost, refused dials suffice") {
  CrashLab lab(12);
  for (Index reader = 0; reader < 12; ++reader) lab.world.set_loss(3, reader, sim::World::kAll);
  lab.world.crash(3, Ending::process);
  lab.world.run_for(1500ms);
  CHECK(lab.early(3) == 11);
}

TEST_CASE("early failure: a router that rejects causes none, and a later crash is found") {
  CrashLab lab(5);
  const auto rule = lab.world.network().cut({{3}, {0, 1, 2, 4}}, true);
  lab.world.reset_streams(3);
  lab.world.run_for(1500ms);
  lab.world.network().undo(rule);
  lab.world.run_for(30s);
  CHECK(lab.world.count(Kind::member_failed) == 0);
  lab.world.crash(3, Ending::process);
  lab.world.run_for(1500ms);
  CHECK(lab.early(3) == 4);
}

TEST_CASE("early failure: a liar's hints cause few pings") {
  CrashLab lab(8);
  std::size_t pings = 0;
  lab.world.set_tap(
      [&](Index from, const Transmit& t) { pings += from == 2 && t.to == lab.world.endpoint(3) ? 1 : 0; });
  for (int round = 0; round < 40; ++round) {
    lab.hint(1, 2, 3);
    lab.world.run_for(50ms);
  }
  CHECK(pings >= 3);
  CHECK(pings <= 6);  // three inquiries, and the probe cycles of both
}

TEST_CASE("early failure: a member that leaves is not failed") {
  CrashLab lab(8);
  lab.world.leave(3);
  REQUIRE(lab.world.run_until([&] { return lab.world.count(Kind::left) == 1; }, 10s));
  lab.world.crash(3, Ending::process);
  lab.world.run_for(30s);
  CHECK(lab.world.count(Kind::member_failed) == 0);
}

TEST_CASE("early failure: a restarted process that has only answered a dial is asked about, and not yet watched") {
  CrashLab lab(2);
  REQUIRE(lab.world.run_until([&] { return lab.watchers(1) == 1; }, 10s));
  lab.world.crash(1, Ending::machine);  // the idle connection stays open
  lab.world.start(1);
  const NodeParts& reader = sim::state_of(lab.world, 0);
  const Member& member = *reader.table.find(lab.world.id(1));
  const Generation restarted = sim::state_of(lab.world, 1).generation;
  REQUIRE(lab.world.run_until([&] { return member.core->core.at.generation == restarted; }, 5s));
  const std::uint64_t before = counter_named(reader.counters, "crash_inquiries");
  sim::with_core(lab.world, 0, [&](auto& core) {
    Crashes& crashes = core.state.services.template get<Crashes>();
    crashes.on_restart(member);  // forgets any ack
    crashes.on_effect(DialAnswered{member.id(), lab.world.endpoint(1)});
    CHECK_FALSE(crashes.is_watching(member));
    crashes.on_refused(lab.world.endpoint(1), {});
  });
  CHECK(counter_named(reader.counters, "crash_inquiries") == before + 1);
}

TEST_CASE("early failure: the setting switches off the connections and the judgement") {
  sim::World world(3);
  world.set_early_failure(true);
  for (const char* const name : {"n0", "n1", "n2"}) {
    sim::NodeSpec spec = test::spec(name, std::vector<std::size_t>(world.size() == 0 ? 0 : 1, 0));
    kCrashSettings[0].write(spec.config, 0);
    world.start(world.add(spec), spec.seeds.empty());
    world.run_for(5s);
  }
  const NodeParts& first = sim::state_of(world, 0);
  CHECK_FALSE(first.services.get<Crashes>().is_watching(*first.table.find(world.id(2))));
  world.crash(2, Ending::process);
  world.run_for(3s);
  CHECK(world.count(Kind::member_failed) == 0);
}

TEST_CASE("early failure: a member whose UDP is newly rejected is not failed while it answers dials") {
  CrashLab lab(6);
  lab.reject_datagrams_to(3, true);
  lab.world.run_for(6s);
  CHECK(lab.early(3) == 0);
}

TEST_CASE("early failure: a member cannot cause many inquiries by closing its connections") {
  CrashLab lab(2);
  const auto pings = [&] {
    return sim::state_of(lab.world, 0).counters.messages_out[static_cast<std::size_t>(MessageKind::ping)];
  };
  const auto before = pings();
  for (int round = 0; round < 20; ++round) {
    sim::with_core(lab.world, 0, [&](CoreAccess::Impl& core) {
      IdleConnections::Listener& listener = core.state.services.get<Crashes>();
      listener.on_connection_lost(lab.world.id(1));
    });
    lab.world.run_for(50ms);
  }
  CHECK(pings() - before >= 3);
  CHECK(pings() - before <= 5);  // three inquiries, and the probe cycle
}

TEST_CASE(
    "early failure: the views drop a killed leader within a second, and quarantine a member only the second time") {
  for (int run = 0; run < 10; ++run) {
    CAPTURE(run);
    test::ViewsLab lab(5, test::ViewsLab::Named{.voters = run < 8 ? 0U : 3U, .fails_early = true});
    lab.world.run_for(5s + run * 125ms);  // each phase of the period
    REQUIRE(leader_of(*lab.view(1))->id == lab.world.id(0));
    // The leader is the only keymaster, so no quarantine applies to it.
    for (const auto& [victim, returns] : {std::pair{0U, true}, {0U, true}, {4U, true}, {4U, false}}) {
      lab.world.crash(victim, Ending::process);
      CHECK(lab.agree_on(4, 1s));
      lab.world.start(victim);
      CHECK(lab.agree_on(5, 10s) == returns);
      lab.world.run_for(5s);
    }
  }
}

}  // namespace
}  // namespace quorumor
