// Calls in simulated clusters.
#include "services/calls/calls.h"
#include "services/access/access.h"
#include "services/payloads/payload_lab.h"
#include "sim/cast/guards.h"
#include "sim/world/formed.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct CallLab : Site {
  std::map<Ticket, CallNews> results;
  std::vector<sim::Recorded> delivered;
  Ticket tickets = 0;
  bool echoes = true;  // otherwise the test answers

  explicit CallLab(std::size_t members, decltype(Config::of_services) settings = {}) : Site(0) {
    config.of_services = std::move(settings);
    config.streams_max = 16;
    for (std::size_t i = 0; i < members; ++i) add(std::nullopt);
    settle(5s);
    world.set_operation_listener([this](Index, const OperationNews& news) {
      CHECK(results.emplace(news.ticket, news.as<CallNews>().value()).second);
    });
    world.set_listener([this](const sim::Recorded& r) {
      if (r.event.kind != kCallNotice) return;
      if (echoes) world.call_at(world.now(), [this, at = delivered.size()] { echo(at); });
      delivered.push_back(r);
    });
  }

  void run(Index node, const AnyOperation& operation, Ticket ticket = kNoTicket) {
    world.act(node, [&](NodeCore& core) { return core.call(world.now_of(node), operation, ticket).value(); });
  }
  Ticket call(Index from, Index to, std::size_t size = 8, std::chrono::milliseconds timeout = 60s,
              std::string name = "get") {
    ++tickets;
    run(from, CallMember{"n" + std::to_string(to), std::move(name), sample_payload(size), timeout, tickets}, tickets);
    return tickets;
  }
  void answer(std::size_t at, CallEnding ending, Payload payload = nullptr) {
    run(delivered.at(at).node, AnswerCall{delivered.at(at).delivery.sequence, ending, std::move(payload)});
  }
  void echo(std::size_t at) { answer(at, CallEnding::answered, make_payload(delivered.at(at).delivery.data())); }
  // The ending and its code, such as "not_sent busy".
  std::string outcome(Ticket ticket, Duration limit = 1s) {
    if (!world.run_until([&] { return results.contains(ticket); }, limit)) return "open";
    const CallNews& news = results.at(ticket);
    return to_string(news.ending) + (has_payload(news.ending) ? "" : std::string(" ") + to_string(news.code));
  }
  bool answers_all(Duration limit) {
    const auto is_answered = [](const auto& entry) { return entry.second.ending == CallEnding::answered; };
    return world.run_until([&] { return results.size() == tickets; }, limit) &&
           std::ranges::all_of(results, is_answered);
  }
  std::size_t delivered_after(Duration time) {
    world.run_for(time);
    return delivered.size();
  }
  void forge(Index from, Index to, ChannelId channel, const CallMessage& message) {
    CallMessageBuffer buffer;
    sim::with_core(world, from, [&](auto& core) {
      core.channels.send(member(to, from), channel, encode_call_message(message, buffer));
    });
  }
  std::shared_ptr<ServedCall> served(std::size_t at) {
    return world.peek(delivered.at(at).node).read(ReadServedCall{delivered.at(at).delivery.sequence});
  }
  Calls& calls(Index node) { return state(node).services.get<Calls>(); }
  std::uint64_t count(Index node, const char* name) { return counter_named(state(node).counters, name); }
};

}  // namespace

TEST_CASE("a call of each size is answered by a member, or by this node itself") {
  CallLab lab(2);
  for (const std::size_t size : {0U, 512U, 513U, 16'384U, 16'385U, 32'768U, 500'000U}) {
    for (const Site::Index to : {1U, 0U}) {
      CAPTURE(size);
      REQUIRE(lab.outcome(lab.call(0, to, size)) == "answered");
      CHECK((*lab.results.at(lab.tickets).payload == *sample_payload(size)));
      CHECK(lab.delivered.back().node == to);
      CHECK((lab.delivered.back().delivery.large != nullptr) == (size > 512));
    }
  }
  CHECK(lab.delivered_after(2s) == lab.tickets);
  CHECK(lab.calls(0).outgoing.memory_used() + lab.calls(1).incoming.memory_used() == 0);
  CHECK_FALSE(lab.calls(0).next_deadline());
  CHECK_FALSE(lab.calls(1).next_deadline());
}

TEST_CASE("a call's result says whether it may have run") {
  CallLab lab(2);
  lab.echoes = false;
  CHECK(lab.outcome(lab.call(0, 7)) == "not_sent not_found");
  CHECK(lab.outcome(lab.call(0, 1, 8, 1ms)) == "not_sent timed_out");
  CHECK(lab.outcome(lab.call(0, 1, 8, 500ms)) == "may_have_run timed_out");
  lab.run(0, CancelCall{lab.call(0, 1, kMiB)});
  CHECK(lab.outcome(lab.tickets) == "not_sent cancelled");
  lab.call(0, 1);
  REQUIRE(lab.delivered_after(1s) == 2);
  lab.run(0, CancelCall{lab.tickets});
  CHECK(lab.outcome(lab.tickets) == "may_have_run cancelled");
  CHECK(lab.calls(1).incoming.memory_used() == 0);
  lab.call(0, 1);
  REQUIRE(lab.delivered_after(1s) == 3);
  lab.answer(2, CallEnding::no_handler);
  CHECK(lab.outcome(lab.tickets) == "no_handler not_found");
  lab.call(0, 1);
  lab.world.run_for(1s);
  lab.world.crash(1);
  CHECK(lab.outcome(lab.tickets, 20s) == "may_have_run interrupted");
  CHECK(lab.outcome(lab.call(0, 1), 10s) == "not_sent unavailable");
}

TEST_CASE("a restarted caller does not get the answer to its former call of the same id") {
  CallLab lab(2);
  lab.echoes = false;
  lab.call(1, 0);
  lab.world.run_for(1s);
  lab.world.restart(1);
  lab.settle(5s);
  lab.call(1, 0);
  REQUIRE(lab.delivered_after(2s) == 2);
  lab.echo(0);
  CHECK(lab.outcome(lab.tickets) == "open");
}

TEST_CASE("small calls keep their order and overtake a large transfer") {
  CallLab lab(2, {{"call_slots", 64}});
  const Ticket large = lab.call(0, 1, 8 * kMiB);
  for (std::size_t size = 0; size < 600; ++size) lab.call(0, 1, size);
  REQUIRE(lab.outcome(lab.tickets) == "answered");
  REQUIRE(lab.delivered.size() == 600);
  CHECK(std::ranges::is_sorted(lab.delivered, {}, [](const auto& r) { return r.delivery.data().size(); }));
  CHECK(lab.outcome(large, 30s) == "answered");
}

TEST_CASE("a caller gets no slot back by cancelling or reconnecting, and blocks no other caller") {
  CallLab lab(3, {{"call_slots", 4}});
  lab.echoes = false;
  for (int round = 0; round < 3; ++round) {
    lab.world.reset_streams(0);
    lab.world.run_for(2s);
    for (int i = 0; i < 10; ++i) lab.call(0, 1);
    CHECK(lab.delivered_after(1s) == 4);
    for (Ticket ticket = 1; ticket <= lab.tickets; ++ticket) lab.run(0, CancelCall{ticket});
  }
  lab.call(2, 1);
  CHECK(lab.delivered_after(1s) == 5);
  lab.call(0, 1);
  CHECK(lab.delivered_after(1s) == 5);
  lab.echo(0);
  CHECK(lab.delivered_after(1ms) == 6);
}

TEST_CASE("a call whose deadline passes while it waits for a slot does not run") {
  CallLab lab(2, {{"call_slots", 1}});
  lab.echoes = false;
  for (int i = 0; i < 5; ++i) lab.call(0, 1, 8, 1s);
  lab.call(0, 1, 9, 10s);
  lab.world.run_for(3s);
  lab.echo(0);
  REQUIRE(lab.delivered_after(1s) == 2);
  CHECK(lab.count(1, "calls_expired") == 4);
  CHECK(lab.delivered.back().delivery.ttl < 7100ms);
}

TEST_CASE("a call that expires by the member's faster clock has timed out, and its member is not busy") {
  for (const auto waited : {5s, 9s}) {
    CallLab lab(2);
    lab.echoes = false;
    const Ticket ticket = lab.call(0, 1, 8, 10s);
    lab.world.run_for(waited);
    lab.forge(1, 0, kAnswerChannel, {.type = CallMessage::Type::answer, .id = 1, .ending = CallEnding::not_sent});
    CHECK(lab.outcome(ticket, 500ms) == (waited == 9s ? "not_sent timed_out" : "not_sent busy"));
  }
}

TEST_CASE("calls wait for their rate, and refused calls for a lower one") {
  CallLab lab(3, {{"call_rate", 400}});
  for (int i = 0; i < 1000; ++i) lab.call(1, 2);
  CHECK(lab.delivered_after(1s) <= 800);
  CHECK(lab.answers_all(1s));
  lab.state(2).services.get<Access>().set_rules(sim::rules_of_guards());
  CHECK(lab.outcome(lab.call(1, 2, kMiB, 60s, "role-get")) == "refused refused");
  for (int i = 0; i < 600; ++i) lab.call(1, 2, 8, 60s, "role-get");
  CHECK(lab.delivered_after(2s) == 1000);
  CHECK(lab.count(2, "calls_refused") < 530);
  CHECK(lab.outcome(lab.tickets, 2s) == "refused refused");
  CHECK(lab.outcome(lab.call(0, 2, 8, 60s, "role-get")) == "answered");  // a keymaster
}

TEST_CASE("by default a caller is limited by its slots, and not by a rate") {
  CallLab lab(2);
  lab.world.set_latency(10us, 10us);
  REQUIRE(lab.outcome(lab.call(0, 1)) == "answered");
  const Instant began = lab.world.now();
  while (lab.tickets < 24'000) {
    for (int i = 0; i < 2000; ++i) lab.call(0, 1);
    REQUIRE(lab.outcome(lab.tickets) == "answered");
  }
  CHECK(lab.world.now() - began < 100ms);
}

TEST_CASE("a flood of requests that take no slot is read at a limited rate, and delays no other caller") {
  CallLab lab(3);
  lab.world.set_latency(10us, 10us);
  REQUIRE(lab.outcome(lab.call(0, 2)) == "answered");
  REQUIRE(lab.outcome(lab.call(1, 2)) == "answered");
  CallId id = 100;
  for (int round = 0; round < 10; ++round) {
    for (int i = 0; i < 1000; ++i)
      lab.forge(1, 2, kRequestChannel, {.type = CallMessage::Type::request, .id = ++id, .timeout = 0ms, .name = "get"});
    CHECK(lab.outcome(lab.call(0, 2), 1ms) == "answered");
    lab.world.run_for(1ms);
  }
  CHECK(lab.count(2, "calls_expired") >= kExpiredCallRate.burst());
  CHECK(lab.count(2, "calls_expired") < kExpiredCallRate.burst() + 500);
}

TEST_CASE("on a long link, the windows of requests and answers grow within their share of memory") {
  const auto round_trips_with = [](std::int64_t memory) {
    CallLab lab(2, {{"payload_memory", memory}});
    sim::LinkProfile far;
    far.latency = sim::Latency{.least = 100ms, .most = 100ms};
    lab.world.set_latency(10us, 10us);  // a simulated stream drains after this time
    lab.world.network().set_links({{0}, {1}}, far);
    REQUIRE(lab.outcome(lab.call(0, 1, 16 * kMiB), 10s) == "answered");  // the windows grow
    const Instant began = lab.world.now();
    REQUIRE(lab.outcome(lab.call(0, 1, 16 * kMiB), 10s) == "answered");
    return (lab.world.now() - began) / 200ms;
  };
  const auto with_default = round_trips_with(128 * kMiB);
  CHECK(with_default <= 12);  // fixed windows need 32
  CHECK(round_trips_with(32 * kMiB) > with_default);
}

TEST_CASE("a link that loses large segments costs one call, in either direction") {
  CallLab lab(2);
  lab.world.set_ports(1, {.segment_max = 1452});
  REQUIRE(lab.outcome(lab.call(0, 1), 10s) == "answered");
  Site::Index from = 0;
  SUBCASE("the client sends") {}
  SUBCASE("the server sends") { from = 1; }
  CHECK(lab.outcome(lab.call(from, 1 - from, 4000), 30s) == "may_have_run interrupted");
  lab.world.run_for(15s);
  CHECK(lab.outcome(lab.call(0, 1, 4000)) == "answered");
}

TEST_CASE("a large call between hidden members fills a slow uplink, and causes no suspicion") {
  CallLab lab(3);
  const auto from = lab.hide(), to = lab.hide(sim::NatKind::symmetric);
  lab.settle();
  lab.world.set_uplink(1'000'000, 2s);
  const std::uint64_t accusations = lab.total(&Counters::accusations_signed);
  const Ticket call = lab.call(from, to, 500'000);
  CHECK(lab.outcome(call, 8s) == "open");
  CHECK(lab.outcome(call, 5s) == "answered");
  CHECK(lab.total(&Counters::accusations_signed) == accusations);
}

TEST_CASE("full nodes whose handlers call each other do not deadlock") {
  std::size_t nodes = 2, workers = 1000;  // on each node
  SUBCASE("two nodes") {}
  SUBCASE("one handler at a time") { workers = 1; }
  SUBCASE("a ring") { nodes = 3; }
  CallLab lab(nodes, {{"call_slots", 2}});
  lab.echoes = false;
  // These are more calls than a reserve covers in this time if no probe returns.
  for (Site::Index i = 0; i < 150 * nodes; ++i) lab.call(i % nodes, (i + 1) % nodes, 8, 60s, "outer");
  std::vector<std::map<std::size_t, Ticket>> waiting(nodes);  // each outer delivery, and the call of its handler
  for (std::size_t step = 0, next = 0; step < (workers == 1 ? 1400 : 700); ++step) {
    for (const std::size_t end = lab.delivered_after(10ms); next < end; ++next) {
      if (lab.delivered[next].delivery.topic == "outer") {
        waiting[lab.delivered[next].node][next] = kNoTicket;
      } else {
        lab.echo(next);
      }
    }
    for (Site::Index node = 0; node < nodes; ++node) {
      std::size_t busy = 0;
      for (auto& [outer, ticket] : waiting[node]) {
        if (lab.results.contains(ticket)) {
          lab.echo(outer);
        } else if (++busy <= workers && ticket == kNoTicket) {
          ticket = lab.call(node, (node + 1) % nodes);
        }
      }
    }
  }
  CHECK(lab.answers_all(1s));
}

TEST_CASE("handlers that wait for a slow member get only a slowly growing reserve") {
  Site::Index backend = 2;
  SUBCASE("a third member") {}
  SUBCASE("the caller itself") { backend = 0; }
  CallLab lab(3, {{"call_slots", 100}});
  lab.echoes = false;
  for (int i = 0; i < 500; ++i) lab.call(0, 1);
  REQUIRE(lab.delivered_after(200ms) == 100);
  for (int i = 0; i < 100; ++i) lab.call(1, backend);
  lab.world.run_for(10 * kCallSweepInterval);
  CHECK(lab.calls(1).incoming.running() > 100);
  CHECK(lab.calls(1).incoming.running() <= 100 + 10 * kCallReserveStep);
}

TEST_CASE("two nodes that call each other beside their slow handlers stay near call_slots") {
  CallLab lab(2, {{"call_slots", 8}});
  lab.echoes = false;
  lab.call(0, 1);
  lab.call(1, 0);
  REQUIRE(lab.delivered_after(200ms) == 2);
  for (Site::Index i = 0; i < 2000; ++i) lab.call(i % 2, (i + 1) % 2);
  lab.world.run_for(2800ms);
  for (Site::Index node = 0; node < 2; ++node) {
    CHECK(lab.calls(node).incoming.running() > 8);
    CHECK(lab.calls(node).incoming.running() <= 64);
  }
}

TEST_CASE("slots of calls that expire without an answer return slowly") {
  CallLab lab(2, {{"call_slots", 100}});
  lab.echoes = false;
  ExpireCalls{}.apply(lab.state(1).services);
  for (int i = 0; i < 100; ++i) lab.call(0, 1, 8, 500ms);
  REQUIRE(lab.delivered_after(200ms) == 100);
  lab.world.run_for(10 * kCallSweepInterval);
  CHECK(lab.calls(1).incoming.running() < 100);
  CHECK(lab.calls(1).incoming.running() >= 100 - 10 * kCallReserveStep);
}

TEST_CASE("a receiver learns that nobody waits for a call") {
  CallLab lab(2, {{"call_slots", 1}});
  lab.echoes = false;
  std::size_t purges = 0;
  lab.calls(1).incoming.watch([&](WatchCalls::Change change) { purges += change == WatchCalls::Change::withdrawn; });
  auto owner = std::make_shared<int>();
  CallMember call{"n1", "get", nullptr, 5s, 1};
  call.owner = owner;
  lab.run(0, call, ++lab.tickets);
  REQUIRE(lab.delivered_after(1s) == 1);
  CHECK_FALSE(lab.served(0)->is_withdrawn());
  SUBCASE("a cancellation") { lab.run(0, CancelCall{1}); }
  SUBCASE("the end of its owner") { owner.reset(); }
  SUBCASE("a closed connection") { lab.world.reset_streams(0); }
  SUBCASE("the deadline") {
    lab.world.set_pause(0, true);
    lab.world.run_for(4s);
  }
  lab.world.run_for(1s);
  CHECK(lab.served(0)->is_abandoned());
  CHECK(purges == 1);
  lab.world.run_for(5s);
  REQUIRE(lab.calls(1).incoming.running() == 1);
  lab.calls(1).incoming.expire_abandoned_calls();
  lab.world.run_for(1s);
  CHECK(lab.calls(1).incoming.running() == 0);
}

TEST_CASE("a cancelled call that waits for a slot is not delivered") {
  for (const std::size_t size : {8U, 40'000U}) {
    CallLab lab(2, {{"call_slots", 1}});
    lab.echoes = false;
    lab.call(0, 1);
    REQUIRE(lab.delivered_after(1s) == 1);
    const Ticket cancelled = lab.call(0, 1, size);
    lab.call(0, 1, size, 60s, "last");
    lab.world.run_for(1s);
    lab.run(0, CancelCall{cancelled});
    lab.world.run_for(1s);
    lab.echo(0);
    REQUIRE(lab.delivered_after(1s) == 2);
    CHECK(lab.delivered.back().delivery.topic == "last");
  }
}

TEST_CASE("a node's cancelled call to itself is abandoned") {
  CallLab lab(1);
  lab.echoes = false;
  lab.run(0, CancelCall{lab.call(0, 0)});
  CHECK(lab.served(0)->is_abandoned());
}

TEST_CASE("an answer counts when it is given, and holds back only its caller") {
  CallLab lab(3, {{"payload_memory", 32 * kMiB}});
  lab.echoes = false;
  for (const Site::Index from : {0U, 0U, 2U}) {
    lab.call(from, 1);
    REQUIRE(lab.delivered_after(1s) == lab.tickets);
  }
  REQUIRE(lab.served(0)->count_answer(8 * kMiB));
  CHECK(lab.served(1)->must_wait());
  CHECK_FALSE(lab.served(2)->must_wait());
  lab.call(0, 1);
  CHECK(lab.delivered_after(1s) == 3);
  lab.answer(0, CallEnding::answered, sample_payload(8 * kMiB));
  CHECK(lab.outcome(1, 30s) == "answered");
  CHECK_FALSE(lab.served(1)->must_wait());
  CHECK(lab.delivered.size() == 4);
}

TEST_CASE("an answer can be sent before the slot is free") {
  CallLab lab(2, {{"call_slots", 1}});
  lab.echoes = false;
  for (int i = 0; i < 2; ++i) lab.call(0, 1);
  REQUIRE(lab.delivered_after(1s) == 1);
  lab.run(1, AnswerCall{lab.delivered[0].delivery.sequence, CallEnding::answered, nullptr, /*keeps_slot=*/true});
  CHECK(lab.outcome(1) == "answered");
  CHECK(lab.delivered_after(1s) == 1);
  lab.answer(0, CallEnding::failed);
  CHECK(lab.delivered_after(1s) == 2);
}

TEST_CASE("a leave under load ends every call with a certain outcome") {
  CallLab lab(3, {{"call_slots", 4}});
  lab.echoes = false;
  for (int i = 0; i < 20; ++i) lab.call(0, 1, i == 10 ? 100'000 : 8);
  REQUIRE(lab.delivered_after(1s) == 4);
  lab.world.leave(1);
  CHECK(lab.served(0)->is_withdrawn());
  CHECK_FALSE(lab.served(0)->is_abandoned());
  CHECK(lab.outcome(20) == "not_sent busy");
  for (std::size_t i = 0; i < 4; ++i) lab.answer(i, CallEnding::answered, sample_payload(200'000));
  for (int i = 0; i < 1000; ++i) {
    lab.call(0, 1, 8, 5s);
    lab.world.run_for(200us);
  }
  REQUIRE(lab.world.run_until([&] { return lab.results.size() == lab.tickets; }, 10s));
  const auto count = [&](CallEnding ending) {
    return std::ranges::count(lab.results, ending, [](const auto& entry) { return entry.second.ending; });
  };
  CHECK(count(CallEnding::answered) == 4);
  CHECK(count(CallEnding::may_have_run) == 0);
}

TEST_CASE("a member that does not answer leaves room for calls to others") {
  CallLab lab(3, {{"payload_memory", 32 * kMiB}});
  lab.world.set_pause(1, true);
  lab.call(0, 1, limits::kLargePayload);
  CHECK(lab.outcome(lab.call(0, 1, 100'000)) == "not_sent busy");
  for (std::size_t i = 0; i < kCallsToMemberMax; ++i) lab.call(0, 1);
  CHECK(lab.outcome(lab.tickets) == "not_sent busy");
  CHECK(lab.outcome(lab.call(0, 2, 100'000)) == "answered");
}

TEST_CASE("a request that stalls gives way to a waiting one, and otherwise ends at the deadline for progress") {
  CallLab lab(3, {{"payload_memory", 32 * kMiB}});
  const ByteVector piece(kCallPieceMax);
  const auto send_pieces = [&](int count, Duration pause) {
    for (int i = 0; i < count; ++i) {
      lab.forge(0, 1, kLargeRequestChannel, {.type = CallMessage::Type::request_piece, .data = piece});
      lab.world.run_for(pause);
    }
  };
  lab.forge(0, 1, kLargeRequestChannel, {.size = limits::kLargePayload, .timeout = 1h, .name = "put", .data = piece});
  lab.world.run_for(1s);
  std::uint64_t closed = 1;
  SUBCASE("another request") {
    const Ticket large = lab.call(2, 1, 100'000);
    CHECK(lab.outcome(lab.call(2, 1)) == "answered");
    send_pieces(3, kCallPieceTime);
    CHECK(lab.outcome(large, 1ms) == "open");  // nobody can displace a transfer that keeps its pace
    send_pieces(2, 2 * kCallPieceTime);
    CHECK(lab.outcome(large) == "answered");
    closed = 0;
  }
  SUBCASE("silence") { lab.world.run_for(kCallStallMax); }
  SUBCASE("a short piece") {
    lab.forge(0, 1, kLargeRequestChannel, {.type = CallMessage::Type::request_piece, .data = as_bytes("x")});
  }
  CHECK(lab.outcome(lab.call(2, 1, 100'000)) == "answered");
  CHECK(lab.count(1, "call_connections_closed") == closed);
}

TEST_CASE("an answer that stalls gives way to another member's answer") {
  CallLab lab(3, {{"payload_memory", 32 * kMiB}});
  lab.echoes = false;
  const Ticket stalled = lab.call(0, 1);
  REQUIRE(lab.delivered_after(1s) == 1);
  const ByteVector piece(kCallPieceMax);
  lab.forge(1, 0, kLargeAnswerChannel,
            {.type = CallMessage::Type::answer, .id = 1, .size = limits::kLargePayload, .data = piece});
  lab.echoes = true;
  CHECK(lab.outcome(lab.call(0, 2, 100'000), kCallLagMax + 1s) == "answered");
  CHECK(lab.outcome(stalled) == "may_have_run interrupted");
}

TEST_CASE("callers that together fill the memory of answers lose their own answers") {
  CallLab lab(5, {{"payload_memory", 32 * kMiB}});
  lab.echoes = false;
  for (Site::Index i = 0; i < 90; ++i) lab.call(1 + i % 3, 0);
  REQUIRE(lab.delivered_after(1s) == 90);
  for (Site::Index liar = 1; liar <= 3; ++liar) lab.world.set_pause(liar, true);
  const Payload answer = sample_payload(kMiB);
  for (std::size_t i = 0; i < 90; ++i) lab.answer(i, CallEnding::answered, answer);
  const Ticket honest = lab.call(4, 0);
  REQUIRE(lab.delivered_after(1s) == 91);
  lab.answer(90, CallEnding::answered, sample_payload(limits::kLargePayload));
  CHECK(lab.outcome(honest, 10s) == "answered");
}

TEST_CASE("a request that passes a waiting one on another channel closes the connection") {
  CallLab lab(2, {{"call_slots", 1}});
  lab.echoes = false;
  for (int i = 0; i < 2; ++i) lab.call(0, 1);
  lab.world.run_for(1s);
  lab.forge(0, 1, kAnswerChannel, {.timeout = 1h, .name = "get"});
  CHECK(lab.outcome(lab.tickets) == "may_have_run interrupted");
}

TEST_CASE("stray pieces, answers and signals are read at a low rate") {
  using Type = CallMessage::Type;
  CallLab lab(2);
  for (const Type type : {Type::request_piece, Type::answer, Type::answer_piece, Type::cancel, Type::probe}) {
    for (std::uint32_t i = 0; i < 3 * kStrayMessageRate.burst(); ++i) lab.forge(0, 1, kRequestChannel, {.type = type});
    CHECK(lab.outcome(lab.call(0, 1)) == "open");
    CHECK(lab.outcome(lab.tickets, 3s) == "answered");
  }
}

TEST_CASE("the answers to cancelled calls do not delay other answers") {
  CallLab lab(2);
  REQUIRE(lab.outcome(lab.call(0, 1)) == "answered");
  for (std::uint32_t i = 0; i < 2 * kStrayMessageRate.burst(); ++i) lab.run(0, CancelCall{lab.call(0, 1)});
  CHECK(lab.outcome(lab.call(0, 1), 500ms) == "answered");
}

TEST_CASE("answers that a caller does not read stay within a bound, and leave room for other callers") {
  CallLab lab(3, {{"payload_memory", 32 * kMiB}});
  lab.echoes = false;
  for (int i = 0; i < 80; ++i) lab.call(0, 1);
  REQUIRE(lab.delivered_after(1s) == 80);
  lab.world.set_pause(0, true);
  const Payload answer = sample_payload(kMiB);
  for (std::size_t i = 0; i < 80; ++i) lab.answer(i, CallEnding::answered, answer);
  CHECK(lab.calls(1).incoming.memory_used() == 64 * kMiB);
  CHECK(lab.count(1, "call_answers_dropped") == 16);
  lab.call(2, 1, 100'000);
  CHECK(lab.delivered_after(1s) == 81);
  lab.answer(80, CallEnding::answered, sample_payload(limits::kLargePayload));
  CHECK(lab.outcome(lab.tickets, 10s) == "answered");
  lab.world.run_for(kCallStallMax + 1s);
  CHECK(lab.calls(1).incoming.memory_used() == 0);
}

TEST_CASE("an open call keeps its connection, and only its receiver can answer it") {
  CallLab lab(3);
  lab.echoes = false;
  const Ticket ticket = lab.call(0, 1, 8, 1h);
  lab.forge(2, 0, kAnswerChannel, {.type = CallMessage::Type::answer, .id = 1});
  CHECK(lab.outcome(ticket, Channels::kIdle + 10s) == "open");
  sim::with_core(lab.world, 0, [](auto& core) { core.channels.reopen_all(); });
  lab.world.run_for(2s);
  lab.world.leave(1);
  lab.world.run_for(1s);
  lab.answer(0, CallEnding::failed);
  CHECK(lab.outcome(ticket) == "failed");
}

TEST_CASE("a call outlasts refused dials, before it is sent and while its connection is reopened") {
  CallLab lab(2);
  lab.echoes = false;
  const auto refuse_dials = [&] {
    const std::size_t streams_max = std::exchange(lab.state(1).config.streams_max, 0);
    lab.world.run_for(3s);
    lab.state(1).config.streams_max = streams_max;
  };
  lab.call(0, 1);
  refuse_dials();
  REQUIRE(lab.delivered_after(10s) == 1);
  sim::with_core(lab.world, 0, [](auto& core) { core.channels.reopen_all(); });
  refuse_dials();
  lab.echo(0);
  CHECK(lab.answers_all(3s));
}

TEST_CASE("a call is not sent on a connection that the member is closing as idle") {
  CallLab lab(2);
  REQUIRE(lab.outcome(lab.call(0, 1)) == "answered");
  lab.world.run_for(5s);
  const Instant closes_at = lab.state(1).services.channels().connection_to(lab.world.id(0))->deadline;
  lab.world.run_for(closes_at - lab.world.now_of(1) - 1us);
  CHECK(lab.outcome(lab.call(0, 1)) == "answered");
}

TEST_CASE("a call outlasts a new generation of the same process, and its connection gets new keys") {
  for (const Site::Index node : {0U, 1U}) {
    CallLab lab(2);
    lab.echoes = false;
    lab.call(0, 1);
    REQUIRE(lab.delivered_after(1s) == 1);
    const auto exporter = [&] { return lab.state(0).services.channels().connection_to(lab.world.id(1))->exporter; };
    const auto first = exporter();
    sim::with_core(lab.world, node, [](auto& core) { core.self.outlive(core.state.generation); });
    lab.world.run_for(3s);
    lab.echo(0);
    REQUIRE(lab.answers_all(1s));
    CHECK(exporter() != first);
  }
}

TEST_CASE("a node that resumes gets new keys for its connections, although its disk takes no new generation") {
  CallLab lab(2);
  REQUIRE(lab.outcome(lab.call(0, 1)) == "answered");
  const auto exporter = [&] { return lab.state(0).services.channels().connection_to(lab.world.id(1))->exporter; };
  const auto first = exporter();
  const Generation generation = lab.state(0).generation;
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  lab.world.act(0, [&](NodeCore& core) { return core.resume(lab.world.now_of(0), lab.world.wall_of(0), {}); });
  lab.world.run_for(3s);
  REQUIRE(lab.outcome(lab.call(0, 1)) == "answered");
  REQUIRE(lab.state(0).generation == generation);
  CHECK(exporter() != first);
}

TEST_CASE("a node has calls open with more members than streams_max") {
  CallLab lab(20);
  lab.echoes = false;
  for (Site::Index i = 2; i < 20; ++i) {
    lab.call(0, i);
    lab.call(i, 1);
  }
  CHECK(lab.delivered_after(2s) == lab.tickets);
  CHECK(lab.results.empty());
  CHECK(lab.syncs(0, 1));
}

TEST_CASE("a node keeps calling 200 members, and they keep calling another, without new connections") {
  constexpr std::size_t kNodes = 202;
  CallLab lab(0);
  sim::start_formed(lab.world, kNodes);
  const auto call_all = [&] {
    for (Site::Index i = 2; i < kNodes; ++i) lab.call(0, i);
    for (Site::Index i = 2; i < kNodes; ++i) lab.call(i, 1);  // far more than the handshakes that it accepts at once
    return lab.answers_all(3s);
  };
  const auto connections = [&] {
    std::vector<StreamId> ids;
    for (Site::Index i = 2; i < kNodes; ++i) {
      for (const Site::Index hub : {0U, 1U}) {
        const Connection* const connection = lab.state(hub).services.channels().connection_to(lab.world.id(i));
        REQUIRE(connection != nullptr);
        ids.push_back(connection->id);
      }
    }
    return ids;
  };
  REQUIRE(call_all());
  const std::vector<StreamId> first = connections();
  for (int round = 0; round < 3; ++round) {
    CHECK(lab.stays_calm(2 * Channels::kIdleCrowded));
    CHECK(call_all());
  }
  CHECK(connections() == first);
  CHECK(lab.syncs(0, 1));
}

TEST_CASE("calls that fill a relay make nobody suspect") {
  CallLab lab(2);
  const Site::Index first = lab.hide(sim::NatKind::symmetric), second = lab.hide(sim::NatKind::symmetric);
  lab.settle(15s);
  const std::uint64_t accusations = lab.total(&Counters::accusations_signed);
  lab.call(first, second, 2 * kMiB);
  for (int i = 0; i < 200; ++i) lab.call(second, first, 4'000);
  CHECK(lab.answers_all(40s));
  CHECK(lab.total(&Counters::accusations_signed) == accusations);
}
