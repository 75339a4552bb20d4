// The service interface, in a program whose list of services also has Greeting and Recorder (CMakeLists.txt).
#include "node/core/services.h"
#include "services/example/greeting/greeting.h"
#include "services/example/recorder.h"
#include "services/keys/keymaster/commands.h"
#include "support/counter.h"
#include "support/labs/support.h"

namespace quorumor {
namespace {

struct ServiceLab {
  ServiceLab() { test::form_cluster(world, 4); }
  // The member that has answered a greeting, or the failure's message. Empty for any other result.
  std::string run(std::size_t node, const AnyOperation& operation, Duration time = 50ms) {
    std::string answer = "no result";
    world.set_operation_listener([&](std::size_t, const OperationNews& news) {
      const auto* const greeted = std::any_cast<Greet::Result>(&news.result);
      answer = news.failure ? news.failure->message : greeted != nullptr ? greeted->greeted : "";
    });
    world.act(node, [&](NodeCore& core) -> std::span<const Output> {
      const auto outputs = core.call(world.now(), operation, 1);
      if (outputs) return outputs.value();
      answer = outputs.error().message;
      return {};
    });
    world.run_for(time);
    world.set_operation_listener(nullptr);
    return answer;
  }
  bool send(std::size_t from, std::size_t to, MessageKind kind, std::string_view payload, bool is_paced = false) {
    Sender::Options options;
    options.is_paced = is_paced;
    bool is_sent = false;
    world.act(from, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      Message& message = impl.sender.blank(kind);
      message.payload = as_bytes(payload);
      is_sent = impl.sender.send(*impl.state.table.find(world.id(to)), message, options);
      return impl.end();
    });
    world.run_for(50ms);
    REQUIRE((is_sent || is_paced));
    return is_sent;
  }
  std::uint64_t greetings(std::size_t node) { return counter_named(world.core(node).stats().counters, "greetings"); }
  Recorder& recorder(std::size_t node) { return CoreAccess::impl(world.core(node)).state.services.get<Recorder>(); }

  sim::World world{39};
};

TEST_CASE("example service: its operation ends when the member has answered, and that member gets a notice") {
  ServiceLab lab;
  CHECK(lab.run(0, Greet{"n2", "hello"}) == "n2");
  CHECK(lab.greetings(2) == 1);
  CHECK(lab.greetings(1) == 0);
  CHECK(lab.world.count(kGreetedNotice) == 1);
  CHECK(std::string(event_name(kGreetedNotice)) == "greeted");
  CHECK(lab.run(1, Greet{"nobody", "hello"}) == "no other member has that name");
  CHECK(lab.run(1, Greet{"n2", "hello"}, 0ms) == "no result");
}

TEST_CASE("example service: its setting has a default, and is among the node's settings") {
  ServiceLab lab;
  const auto key = std::ranges::find(declared_settings(), "greeting_timeout", &ConfigKey::name);
  REQUIRE(key != declared_settings().end());
  CHECK(key->range() == "1ms to 1h");
  lab.world.set_pause(2, true);
  CHECK(lab.run(0, Greet{"n2", "hello"}, 4s) == "no result");
  CHECK(lab.run(0, Greet{"n3", "hello"}, 0ms).starts_with("the last greeting"));
  key->write(CoreAccess::impl(lab.world.core(1)).state.config, Duration(100ms).count());
  CHECK(lab.run(1, Greet{"n2", "hello"}, 200ms) == "the member has not answered in time");
}

TEST_CASE("services: a kind that no service declares is skipped and counted") {
  ServiceLab lab;
  lab.send(0, 1, MessageKind{100}, "x");
  CHECK(test::offer(lab.world, 1, RumorKind{100}, ByteVector(70)) == IntakeResult::known);
  const Stats stats = lab.world.core(1).stats();
  CHECK(stats.counters.unknown_messages == 1);
  CHECK(stats.counters.unknown_rumors == 1);
  CHECK(test::dropped(stats, DropReason::malformed) == 0);
}

TEST_CASE("services: a declared budget limits each sender") {
  ServiceLab lab;
  for (const char* payload : {"a", "b", "c", "d"}) lab.send(0, 1, Recorder::kMessages[0].kind, payload);
  lab.send(2, 1, Recorder::kMessages[0].kind, "e");
  CHECK(lab.recorder(1).payloads == std::vector<std::string>{"a", "b", "c", "e"});
  CHECK(lab.world.core(1).stats().over_budget.back() == 1);
}

TEST_CASE("services: a sender keeps within a declared budget, without code in the service") {
  ServiceLab lab;
  for (int i = 0; i < 5; ++i) CHECK(lab.send(0, 1, Recorder::kMessages[0].kind, "a", true) == (i < 2));
  CHECK(lab.send(0, 2, Recorder::kMessages[0].kind, "b", true));
  CHECK(lab.world.core(1).stats().over_budget.back() == 0);
}

TEST_CASE("services: the last service in the list gets a budget channel and a file slot of its own") {
  CHECK(declared_budgets().back().name == "records");
  const Persist::What slot = slot_of(Recorder::kFile);
  CHECK(static_cast<std::size_t>(slot) == file_slots() - 1);
  ServiceLab lab;
  REQUIRE(lab.run(0, Recorder::Record{"hello"}).empty());
  for (std::size_t i = 0; i < file_slots(); ++i) {
    const auto other = static_cast<Persist::What>(i);
    CHECK(as_text(lab.world.disk(0).file(other)).starts_with("hello") == (other == slot));
  }
}

TEST_CASE("services: a rumor reaches all members, and the stored file survives a restart") {
  ServiceLab lab;
  REQUIRE(lab.run(0, Recorder::Record{"hello"}).empty());
  lab.world.run_for(2s);
  CHECK(lab.recorder(3).written == true);
  lab.world.restart(3);
  for (std::size_t node = 0; node < 4; ++node) CHECK(as_text(lab.recorder(node).record).starts_with("hello"));
}

TEST_CASE("services: hooks report members, round trips, keys and deadlines") {
  ServiceLab lab;
  Recorder& recorder = lab.recorder(1);
  const Instant alarm = lab.world.now() + 12'345ms;
  recorder.alarm = alarm;
  lab.world.crash(3);
  lab.world.run_for(90s);
  CHECK(recorder.rang_at == alarm);
  CHECK(recorder.seen.contains("n2 alive"));
  CHECK(recorder.seen.contains("n3 suspect"));
  CHECK(recorder.seen.contains("n3 failed"));
  CHECK(recorder.round_trip > Duration{});
  lab.world.act(0, [&](NodeCore& core) { return core.call(lab.world.now(), Rotate{}).value(); });
  lab.world.run_for(5s);
  CHECK(recorder.epoch == Epoch{2});
}

}  // namespace
}  // namespace quorumor
