// Application data in the simulator: the uplink, the figures, and that each checker reports a broken promise.
#include "services/broadcast/broadcast.h"
#include "services/messages/operations.h"
#include "services/state/member_state.h"
#include "services/state/operations.h"
#include "sim/adversary/adversary.h"
#include "sim/broken.h"
#include "sim/cast/application.h"
#include "sim/check/memory_bound.h"
#include "sim/run/runner.h"
#include "sim/scenario/scenario_file.h"
#include "sim/world/process.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

sim::RunResult run_text(const std::string& text) {
  const auto parsed = sim::parse_scenario("warm_up = \"2s\"\ncheck.liveness = false\n" + text, "s.toml");
  if (!parsed) FAIL(parsed.error().front());
  return sim::run_scenario(parsed.value(), 1);
}

void output(Watched& w, std::size_t node, const Output& made_up) {
  w.world.act(node, [&](NodeCore&) { return std::span(&made_up, 1); });
}

Delivery message_from(Watched& w, std::size_t sender, const sim::TestData& data) {
  Delivery event;
  event.kind = kMessageNotice;
  event.id = w.world.id(sender);
  event.topic = data.name();
  event.large = make_payload(data.bytes());
  return event;
}

// n1 signs two states every second for this time.
void equivocate(Watched& w, Duration time) {
  sim::AdversaryPart part;
  part.behaviour = "state-equivocator";
  const auto liar = sim::make_adversary(part, {w.world, w.cast, Drbg(ByteArray<32>{}, "liar"), {1}, {}, {1}});
  liar->start();
  w.run(time);
}

}  // namespace

TEST_CASE("the streams of one machine share its uplink") {
  const auto slowest = [](const std::string& network, const std::string& peers) {
    const sim::RunResult result =
        run_text("duration = \"4s\"\ncluster.nodes = 3\n" + network +
                 "\n[[action]]\ndo = \"message\"\nwho = \"n0\"\nsize = 125000\npeers = " + peers);
    CHECK(result.violation_count == 0);
    CHECK(result.figures.at("messages_unacknowledged") == 0);
    CHECK(result.figures.at("payload_received_ratio.max") == doctest::Approx(1.03).epsilon(0.015));
    return result.figures.at("message_acknowledged_s.max");
  };
  CHECK(slowest("", "\"n1\"") < 0.3);
  CHECK(slowest("network.uplink_kbit = 1000", "\"n1\"") == doctest::Approx(1.1).epsilon(0.05));
  CHECK(slowest("network.uplink_kbit = 1000", "\"n1, n2\"") == doctest::Approx(2.15).epsilon(0.05));
}

TEST_CASE("a datagram that arrives twice is an extra copy") {
  const std::string events = "\n[[action]]\ndo = \"event\"\nwho = \"n0\"\nevery = \"500ms\"\nuntil = \"2s\"";
  const std::string pair = "duration = \"3s\"\ncluster.nodes = 2\n";
  CHECK(run_text(pair + events).figures.at("event_extra_copies") == 0);
  CHECK(run_text(pair + "network.duplication = \"100%\"" + events).figures.at("event_extra_copies") == 1);
}

TEST_CASE("a change of state is everywhere when the last member has it") {
  const std::string cut =
      "cluster.nodes = 3\n[[action]]\ndo = \"cut\"\nwho = \"n2\"\nfor = \"2s\"\n"
      "[[action]]\ndo = \"state\"\nwho = \"n0\"\n";
  const sim::RunResult early = run_text("duration = \"1s\"\n" + cut);
  CHECK(early.figures.at("state_missed_share") == 0.5);
  CHECK(early.figures.at("states_split") == 1);
  const sim::RunResult late = run_text("duration = \"12s\"\n" + cut);
  CHECK(late.figures.at("states_split") == 0);
  CHECK(late.figures.at("state_delivery_s.max") >= 2);
}

TEST_CASE("data-intact: a wrong byte, a missing byte and another payload are reported") {
  Watched w(1, 2);
  const sim::TestData data{1, 600};
  Delivery event = message_from(w, 0, data);
  output(w, 1, event);
  CHECK(w.count("data-intact") == 0);
  std::string wrong = data.bytes();
  wrong.back() ^= 1;
  for (const std::string& bytes : {wrong, wrong.substr(0, 599), sim::TestData{2, 600}.bytes()}) {
    event.large = make_payload(bytes);
    output(w, 1, event);
  }
  CHECK(w.count("data-intact") == 3);
}

TEST_CASE("messages-once reports each way to break it") {
  Watched w(1, 3);
  const sim::TestData data{1, 8};
  w.audience.tell_message({0, 1, data.serial, 1s});
  std::string expected;
  SUBCASE("twice") {
    for (int i = 0; i < 2; ++i) output(w, 1, message_from(w, 0, data));
    expected = "is delivered a second time";
  }
  SUBCASE("elsewhere") {
    output(w, 2, message_from(w, 0, data));
    expected = "is delivered at n2";
  }
  SUBCASE("of another sender") {
    output(w, 1, message_from(w, 2, data));
    expected = "another sender";
  }
  SUBCASE("only acknowledged") {
    output(w, 0, OperationNews{data.serial, NoResult{}});
    expected = "was not delivered";
  }
  SUBCASE("without an end") {
    w.audience.tell_phase(sim::Phase::healed);
    w.run(62s);
    expected = "never ends";
  }
  CHECK(w.count("messages-once") == 1);
  CHECK(first(w, "messages-once").what.ends_with(expected));
}

TEST_CASE("states-signed: a state that its honest owner never had is reported") {
  Watched w(1, 4);
  w.run(2s);
  equivocate(w, 500ms);
  CHECK(first(w, "states-signed").what.ends_with("never got from n1"));
}

TEST_CASE("states-signed: a member that goes back to an older version is reported") {
  Watched w(1, 2);
  w.cast.corrupt(1);
  w.run(2s);
  equivocate(w, 1500ms);
  CHECK(w.count("states-signed") == 0);
  w.world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(w.world.now());
    const_cast<StateStore&>(impl.state.services.get<MemberStates>().store()).drop(held(w, 0, 1));
    return impl.end();
  });
  equivocate(w, 500ms);
  CHECK(first(w, "states-signed").what == "n0 goes back to an older state of n1");
}

TEST_CASE("states-agree: two states of one liar are reported, unless the tie-break settles them") {
  for (const bool has_tie_break : {true, false}) {
    CAPTURE(has_tie_break);
    Watched w(1, 3);
    w.cast.corrupt(1);
    for (std::size_t i = 0; i < 3; ++i) inside(w, i).state.without.state_tie_break = !has_tie_break;
    w.run(2s);
    equivocate(w, 500ms);
    REQUIRE(w.settle());
    while (checker(w, "states-agree").is_waiting(w.stage)) w.run(1s);
    CHECK(w.count("states-agree") == (has_tie_break ? 0 : 1));
  }
}

TEST_CASE("honest-readable: a message of the tree that does not decode is reported") {
  Watched w(1, 2);
  w.run(2s);
  const std::size_t reader = 1;
  sim::tell(w.world, 0, std::span(&reader, 1), [](NodeParts&, const Member&, Message& message) {
    message.kind = kTreeMessage;
    message.payload = as_bytes("no");
    return true;
  });
  w.run(100ms);
  CHECK(w.count("honest-readable") == 1);
}

TEST_CASE("memory-bound: payloads count, and a state above its limit is reported") {
  Watched w(1, 2);
  w.run(2s);
  const std::size_t before = sim::memory_of(w.world, 1);
  REQUIRE_FALSE(w.world.broadcast(0, "large", std::string(100'000, 'x')));
  const StateChange change{"key", make_payload(std::string(2'000, 'x'))};
  w.world.act(0, [&](NodeCore& core) { return core.call(w.world.now(), ChangeState{{change}}).value(); });
  w.run(2s);
  CHECK(sim::memory_of(w.world, 1) > before + 102'000);
  CHECK(w.count("memory-bound") == 0);
  kStateSettings[0].write(inside(w, 1).state.config, 1024);
  w.run(1s);
  CHECK(first(w, "memory-bound").what.starts_with("n1's bytes of one state"));
}
