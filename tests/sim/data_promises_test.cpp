// Each promise about arrival, order and rate limits can fail, for small and for large data, and its excuses apply.
#include "services/messages/operations.h"
#include "services/state/member_state.h"
#include "services/state/state_change.h"
#include "sim/broken.h"
#include "sim/cast/application.h"
#include "sim/cast/inspect.h"
#include "sim/check/calls_once.h"
#include "sim/check/parts.h"
#include "sim/run/applications.h"
#include "sim/run/runner.h"
#include "sim/run/swarm.h"
#include "sim/world/process.h"
#include "sim/world/trace.h"
#include "wire/tags.h"

#include <array>
#include <string>

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr std::size_t kBothSizes[] = {10, 20'000};

struct DataLab : Watched {
  DataLab() : Watched(1, 3) {
    audience.add(applications);
    run(2s);
  }

  void make_up(std::size_t node, const Output& made_up) {
    world.act(node, [&](NodeCore&) { return std::span(&made_up, 1); });
  }

  // An event of n0 that only the checkers know of. Returns it as an application would get it.
  Delivery announce(std::uint64_t sequence, std::size_t size, std::chrono::milliseconds ttl,
                    const std::string& zone = {}) {
    const sim::TestData data{sequence, size};
    Delivery event;
    event.kind = Event::Kind::user_event;
    event.id = world.id(0);
    event.generation = sim::look_into(world, 0).generation;
    event.sequence = Sequence{sequence};
    event.sent_at = world.wall_of(0);
    event.ttl = ttl;
    event.topic = data.name();
    event.large = make_payload(data.bytes());
    audience.tell_event({0, event.generation, event.sequence, ttl, size, zone});
    return event;
  }

  // n1 names n0.
  void report_missed(std::string reason) {
    Event notice;
    notice.kind = kMissedNotice;
    notice.id = world.id(0);
    notice.reason = std::move(reason);
    make_up(1, notice);
  }

  void leave(std::size_t node) {
    const std::size_t before = world.count(Event::Kind::left);
    audience.tell_action("leave", node);
    world.leave(node);
    REQUIRE(world.run_until([&] { return world.count(Event::Kind::left) > before; }, 10s));
    world.crash(node);
    cast.note_stopped(node, world.now(), sim::Fault::leave);
    audience.tell_action("left", node);
  }

  void refuse_large_states(std::size_t node) { kStateSettings[0].write(inside(*this, node).state.config, 1024); }

  void wait_for(std::string_view promise) {
    REQUIRE(settle());
    while (checker(*this, promise).is_waiting(stage)) run(1s);
  }

  bool says(std::string_view promise, std::string_view words) {
    return first(*this, promise).what.find(words) != std::string::npos;
  }

  sim::Applications applications{stage, audience, 1};
};

}  // namespace

TEST_CASE("events-once: a member in touch must get an event within its TTL") {
  for (const std::size_t size : kBothSizes) {
    DataLab lab;
    lab.announce(1, size, 10s);
    lab.announce(2, size, 2s);  // too short for a promise
    lab.cut(2, 1, true);
    lab.cut(2, 1, false);
    lab.run(11s);
    CHECK(lab.count("events-once") == 0);
    lab.make_up(1, lab.announce(3, size, 10s));
    lab.run(11s);
    CHECK(lab.count("events-once") == 1);
    CHECK(lab.says("events-once", "n2 is in touch, but does not get event 3"));
  }
}

TEST_CASE("events-once: an event must outlast its sender's leave, but not its crash") {
  for (const std::size_t size : kBothSizes) {
    for (const bool leaves : {true, false}) {
      DataLab lab;
      lab.announce(1, size, 1h);
      leaves ? lab.leave(0) : lab.crash(0);
      lab.wait_for("events-once");
      CHECK(lab.count("events-once") == (leaves ? 1 : 0));
    }
  }
}

TEST_CASE("events-once: a zone's event is delivered in another zone") {
  DataLab lab;
  lab.make_up(1, lab.announce(1, 10, 1h, "z1"));
  CHECK(lab.says("events-once", "n1 is outside the zone"));
}

TEST_CASE("events-once: a leave just after a delivery does not excuse a repeat") {
  DataLab lab;
  const Delivery event = lab.announce(1, 10, 1h);
  lab.make_up(1, event);
  lab.leave(1);
  lab.start(1);
  lab.make_up(1, event);
  CHECK(lab.says("events-once", "a second time"));
}

TEST_CASE("events-once: a disk fault excuses a repeat only if the delivery could not be written") {
  for (const bool is_mended : {false, true}) {
    DataLab lab;
    const Delivery event = lab.announce(1, 10, 1h);
    lab.world.set_disk_fault(1, sim::Disk::Fault::fail);
    lab.make_up(1, event);
    lab.run(5s);
    lab.world.set_disk_fault(1, sim::Disk::Fault::none);
    if (is_mended) lab.run(15s);
    lab.crash(1);
    lab.start(1);
    lab.make_up(1, event);
    CHECK(lab.count("events-once") == (is_mended ? 1 : 0));
  }
}

TEST_CASE("rules-hold: a sender that the reader has forgotten is judged too") {
  DataLab lab;
  lab.scenario.has_rules = true;
  const auto rules = sim::rules_hold_checker(std::make_shared<sim::Shared>());
  for (const std::size_t sender : {0U, 2U}) {  // only n0 is a keymaster
    lab.applications.send_event(sender, {1, 10}, 1h);
    lab.run(1s);
    lab.leave(sender);
    sim::with_core(lab.world, 1, [&](auto& core) { core.forget(*core.state.table.find(lab.world.id(sender))); });
    Delivery event;
    event.kind = Event::Kind::user_event;
    event.id = lab.world.id(sender);
    event.topic = "role-1";
    rules->on_event(lab.stage, {lab.world.now(), 1, event});
    CHECK(rules->count() == (sender == 0 ? 0 : 1));
  }
}

TEST_CASE("events-once: a running gateway must forward each event in both directions, once") {
  DataLab lab;
  lab.cast.make_gateway(1);
  const Delivery event = lab.announce(1, 1'000, 1h);
  for (const std::size_t node : {1U, 2U}) lab.make_up(node, event);
  std::string expected = "the far pool never gets event 1 of n0";
  SUBCASE("lost on the way out") {}
  SUBCASE("lost on the way in") {
    lab.audience.tell_far_delivery(event);
    lab.audience.tell_event({sim::kFarPool, Generation{1}, Sequence{1}, 1h, 1'000});
    expected = "n0 never gets event 1 of the far pool";
  }
  SUBCASE("twice") {
    for (int i = 0; i < 2; ++i) lab.audience.tell_far_delivery(event);
    expected = "the far pool repeats";
  }
  lab.wait_for("events-once");
  CHECK(lab.count("events-once") == 1);
  CHECK(lab.says("events-once", expected));
}

TEST_CASE("events-in-order: no wait excuses a late event, and a restart only if it comes at once") {
  for (const Duration waited : {Duration{}, Duration{10s}}) {
    for (const bool restarts : {false, true}) {
      DataLab lab;
      const Delivery earlier = lab.announce(1, 10, 1h);
      lab.make_up(1, lab.announce(2, 10, 1h));
      lab.run(waited);
      if (restarts) {
        lab.crash(1);
        lab.start(1);
      }
      lab.make_up(1, earlier);
      CHECK(lab.count("events-in-order") == (restarts && waited == Duration{} ? 0 : 1));
    }
  }
}

TEST_CASE("events-missed: an event that has ended is delivered or reported") {
  for (const bool is_reported : {false, true}) {
    DataLab lab;
    lab.run(3s);
    lab.make_up(2, lab.announce(1, 10, 1s));
    if (is_reported) lab.report_missed("missed events of n0");
    lab.run(20s);
    lab.wait_for("events-missed");
    CHECK(lab.count("events-missed") == (is_reported ? 0 : 1));
    if (!is_reported) CHECK(lab.says("events-missed", "n1 neither delivers event 1 of n0 nor reports"));
  }
}

TEST_CASE("events-missed: a notice needs an event that cannot be had") {
  DataLab lab;
  lab.run(12s);
  std::string reason = "missed events of n0", expected = "it has got all";
  SUBCASE("all is delivered") { lab.applications.send_event(0, {1, 10}, 1h); }
  SUBCASE("the sender has it") {
    const auto deaf = lab.world.add_meddler(1, [](NodeCore&, auto) { return std::span<const Output>(); });
    lab.applications.send_event(0, {1, 10}, 1h);
    lab.run(100ms);
    lab.world.remove_meddler(1, deaf);
    expected = "it could get event 1";
  }
  SUBCASE("nobody was absent") {
    reason = "perhaps " + reason;
    expected = "never been absent";
  }
  lab.run(100ms);
  lab.report_missed(reason);
  CHECK(lab.says("events-missed", expected));
}

TEST_CASE("events-in-order: a gateway keeps the order in both directions") {
  DataLab lab;
  lab.cast.make_gateway(1);
  lab.audience.tell_action("start", 1);
  lab.run(3s);
  std::array events{lab.announce(1, 10, 1h), lab.announce(2, 10, 1h)};
  for (const Delivery& event : events) lab.make_up(1, event);
  std::swap(events[0], events[1]);
  for (Delivery& event : events) {
    event.gateway = sim::far_name_of(1);
    lab.audience.tell_far_delivery(event);
    lab.audience.tell_event({sim::kFarPool, event.generation, event.sequence, 1h, 10});
    event.origin_pool = "far";
    lab.make_up(2, event);
  }
  CHECK(lab.count("events-in-order") == 2);
}

TEST_CASE("events-in-order: events with several signers are outside the order") {
  for (const bool is_late : {false, true}) {
    DataLab lab;
    Delivery earlier = lab.announce(1, 10, 1h), later = lab.announce(2, 10, 1h);
    SUBCASE("a quorum") { (is_late ? earlier : later).needs_quorum = true; }
    SUBCASE("two signers") { (is_late ? earlier : later).senders.resize(2); }
    lab.make_up(1, later);
    lab.make_up(1, earlier);
    CHECK(lab.count("events-in-order") == 0);
  }
}

TEST_CASE("events-once: a guarded event is not repeated, even if the runner has not sent it") {
  DataLab lab;
  Delivery event = lab.announce(1, 10, 1h);
  event.sequence = Sequence{2};
  event.topic = "role-1";
  lab.make_up(1, event);
  lab.make_up(1, event);
  CHECK(lab.count("events-once") == 1);
}

TEST_CASE("evicted-by-verdict: a liar's eviction without a record needs a ban") {
  DataLab lab;
  lab.cast.corrupt(2);
  const Credential& liar = lab.world.credential(2).credential;
  auto& verdicts = inside(lab, 1).state.verdicts;
  verdicts.add(Conviction{.id = liar.id, .key = liar.identity, .serial = liar.serial, .is_invited = true}, {});
  verdicts.note_credential(liar.id, liar.identity, liar.serial);
  Event event;
  event.kind = Event::Kind::member_evicted;
  event.id = liar.id;
  lab.make_up(1, event);
  CHECK(lab.count("evicted-by-verdict") == 1);
}

TEST_CASE("messages-once: a message may fail only with a fault") {
  for (const bool has_fault : {false, true}) {
    DataLab lab;
    lab.audience.tell_message({0, 1, 1, 10s});
    if (has_fault) lab.cut(1, 0, true);
    lab.make_up(0, OperationNews{.ticket = 1, .failure = fail("timed out")});
    CHECK(lab.count("messages-once") == (has_fault ? 0 : 1));
    CHECK(checker(lab, "messages-once").coverage().checks == 1);
    CHECK(checker(lab, "messages-once").coverage().in_force == (has_fault ? 0 : 1));
  }
}

TEST_CASE("queries-answered reports each way to break it") {
  DataLab lab;
  const sim::TestQuery query{2, 2'000};
  lab.audience.tell_query({0, query.serial, 10s, query.answer_size});
  Delivery heard;
  heard.kind = Event::Kind::query;
  heard.topic = query.name();
  const auto hear = [&](std::size_t node) {
    checker(lab, "queries-answered").on_event(lab.stage, {lab.world.now(), node, heard});
  };
  const auto answer = [&](std::size_t node, const std::string& bytes, bool is_truncated = false) {
    lab.audience.tell_answer({.ticket = query.serial,
                              .member = "n" + std::to_string(node),
                              .status = AnswerStatus::answered,
                              .payload = to_vector(as_bytes(bytes)),
                              .is_truncated = is_truncated,
                              .id = lab.world.id(node),
                              .missing = {}});
  };
  const auto end = [&] {
    QueryNews news;
    news.ticket = query.serial;
    news.is_over = true;
    lab.audience.tell_answer(news);
  };
  hear(1);
  hear(2);
  answer(1, query.answer_of(1));
  std::string expected;
  SUBCASE("twice") {
    hear(1);
    expected = "is repeated at n1";
  }
  SUBCASE("two answers") {
    answer(1, query.answer_of(1));
    expected = "has two answers of n1";
  }
  SUBCASE("another member's answer") {
    answer(2, query.answer_of(1));
    expected = "has wrong bytes of n2";
  }
  SUBCASE("a missing answer") {
    end();
    expected = "gets no answer of n2";
  }
  SUBCASE("a cut answer") {
    answer(2, query.answer_of(2).substr(0, limits::kAnswer), true);
    end();
    expected = "gets only a cut answer of n2";
  }
  SUBCASE("two ends") {
    answer(2, query.answer_of(2));
    end();
    end();
    expected = "goes on after its end";
  }
  SUBCASE("no end") {
    lab.run(12s);
    expected = "never ends";
  }
  CHECK(lab.count("queries-answered") == 1);
  CHECK(lab.says("queries-answered", expected));
}

TEST_CASE("states-agree: the last state of a leaver must be at another member") {
  for (const bool is_lost : {false, true}) {
    DataLab lab;
    for (const std::size_t node : {1U, 2U}) {
      if (is_lost) lab.refuse_large_states(node);
    }
    lab.applications.change_state(0, "key", 2'000);
    lab.run(1s);
    lab.leave(0);
    lab.run(3s);
    CHECK(lab.count("states-agree") == (is_lost ? 1 : 0));
  }
}

TEST_CASE("states-agree: a member lacks the state of an owner that is gone") {
  DataLab lab;
  lab.refuse_large_states(2);
  lab.applications.change_state(0, "key", 2'000);
  lab.run(1s);
  lab.crash(0);
  lab.wait_for("states-agree");
  CHECK(lab.says("states-agree", "n1 and n2 hold different states of n0"));
}

TEST_CASE("states-agree: a member holds old tags") {
  DataLab lab;
  const auto old_body = held(lab, 1, 0).body;
  REQUIRE(lab.world.core(0).set_metadata(lab.world.now(), *encode_tags({{"role", "web"}})));
  lab.run(2s);
  CHECK_FALSE(checker(lab, "states-agree").is_waiting(lab.stage));
  held(lab, 1, 0).body = old_body;
  lab.wait_for("states-agree");
  CHECK(lab.says("states-agree", "n0 and n1 hold different tags of n0"));
}

TEST_CASE("within-rate-limits: a refusal is reported with its channel") {
  DataLab lab;
  lab.scenario.workload.emplace();
  lab.run(1s);
  CHECK(lab.count("within-rate-limits") == 0);
  for (int i = 0; i < 100; ++i) inside(lab, 1).state.quotas.take(lab.world.now(), held(lab, 1, 0), Channel::syncs);
  lab.run(1s);
  CHECK(lab.says("within-rate-limits", "n0 exceeds the rate limit \"syncs\" of n1"));
}

TEST_CASE("within-rate-limits: only starts in quick succession excuse refused claims") {
  for (const Duration pause : {2s, 15s}) {
    DataLab lab;
    lab.scenario.workload.emplace();
    for (int start = 0; start < 9; ++start) {
      lab.cast.note_started(0, lab.world.now());
      lab.audience.tell_action("start", 0);
      lab.run(pause);
    }
    for (int i = 0; i < 100; ++i) inside(lab, 1).state.quotas.take(lab.world.now(), held(lab, 1, 0), Channel::claims);
    lab.run(90s);
    CHECK(lab.count("within-rate-limits") == (pause < 10s ? 0 : 1));
  }
}

TEST_CASE("a workload sends every kind of data, small and large, and keeps all promises") {
  using Kind = sim::Workload::Kind;
  sim::Scenario scenario;
  scenario.cluster.nodes = 3;
  scenario.duration = 15s;
  scenario.workload = {{Kind::event, Kind::message, Kind::query, Kind::state, Kind::tags}, 200ms};
  std::string trace;
  sim::TraceWriter writer([&](std::string_view lines) { trace += lines; }, {});
  sim::RunOptions options;
  options.trace = &writer;
  const sim::RunResult result = sim::run_scenario(scenario, 1, options);
  CHECK(result.passed());
  CHECK(result.figures.at("payload_delivery_s.count") > 0);
  CHECK(result.figures.at("event_delivery_s.count") > result.figures.at("payload_delivery_s.count"));
  for (const auto kind : {kMessageNotice, Event::Kind::query, kStateNotice}) {
    CHECK(trace.find(std::string(" ") + to_string(kind) + " ") != std::string::npos);
  }
  CHECK(sim::swarm_scenario(1, {.operations = true}).workload.has_value());
}

TEST_CASE("calls-once: only a recent fault excuses a closed connection") {
  DataLab lab;
  sim::CallChecker calls;
  const auto interrupt = [&](Ticket ticket) {
    calls.on_begin(lab.stage, {ticket, 0, 1});
    calls.on_message_end(lab.stage, {ticket, CallNews{CallEnding::may_have_run, nullptr, ErrorCode::interrupted}});
  };
  lab.cut(0, 1, true);
  lab.cut(0, 1, false);
  lab.run(15s);
  interrupt(1);
  CHECK(calls.count() == 0);
  lab.run(6s);
  interrupt(2);
  CHECK(calls.count() == 1);
}
