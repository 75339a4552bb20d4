// A fast sender is slowed, and every member gets its events singly and in order.
#include "services/events/outbox_lab.h"

#include "services/events/inbox_commands.h"
#include "support/counter.h"

#include <algorithm>
#include <map>

using namespace quorumor;
using namespace quorumor::test;

namespace {

// Sends events of 64 bytes that begin with their number, and checks each delivery as it happens.
struct SenderLab : OutboxLab {
  explicit SenderLab(std::size_t members) : OutboxLab(members), next(members), last_sequence(members) {
    world.set_recording(false);
    world.set_operation_listener({});
    world.set_listener([this](const sim::Recorded& record) { on_report(record); });
  }

  void on_report(const sim::Recorded& record) {
    if (record.event.kind != Event::Kind::user_event) return;
    const Delivery& event = record.delivery;
    const std::size_t number = next[record.node]++;
    const bool is_right = as_text(event.payload) == payload_of(number) && event.topic == names[number % names.size()] &&
                          event.sequence > std::exchange(last_sequence[record.node], event.sequence);
    if (!is_right) ++wrong;
    if (is_right) longest = std::max(longest, world.now() - sent_at[number]);
  }
  static std::string payload_of(std::size_t number) {
    std::string out = std::to_string(number);
    out.resize(64, '.');
    return out;
  }
  void send_next(std::size_t node) {
    const std::size_t number = sent_at.size();
    sent_at.push_back(world.now());
    REQUIRE(send(node, names[number % names.size()], payload_of(number), ttl));
  }
  void stream(std::size_t node, std::size_t each_second, Duration time) {
    for (; time > 0s; time -= 10ms) {
      for (std::size_t i = 0; i < each_second / 100; ++i) send_next(node);
      world.run_for(10ms);
    }
  }
  bool all_get_all(Duration limit) {
    const auto has_all = [this](std::size_t count) { return count == sent_at.size(); };
    return world.run_until([&] { return std::ranges::all_of(next, has_all); }, limit) && wrong == 0;
  }
  std::uint64_t counted(std::size_t node, const char* name) {
    return counter_named(world.peek(node).stats().counters, name);
  }

  std::vector<std::string> names{"cache"};
  std::chrono::milliseconds ttl = kEventTtlDefault;
  std::vector<Instant> sent_at;
  std::vector<std::size_t> next;
  std::vector<Sequence> last_sequence;
  std::size_t wrong = 0;
  Duration longest{};
};

const Outbox& outbox_of(const OutboxLab& lab, std::size_t node) {
  return lab.world.peek(node).services().get<Outbox>();
}

void spend_own_burst(OutboxLab& lab, std::size_t node) {
  while (!lab.world.broadcast(node, "quorumor.burst", "")) {
  }
}

bool is_busy_with(const Fallible<void>& result, const std::string& part) {
  return !result && result.error().code == ErrorCode::busy && result.error().message.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("stream: 1,000 events a second reach 10 members for longer than their TTL") {
  SenderLab lab(10);
  lab.ttl = 1s;
  lab.stream(0, 1000, 10s);
  CHECK(lab.all_get_all(1s));
  CHECK(lab.longest < 420ms);
  CHECK(lab.world.peek(0).services().get<Events>().store.size() < 60);
  CHECK(lab.world.all_alive());
}

TEST_CASE("stream: 300 events a second of three names in turn reach 100 members") {
  SenderLab lab(100);
  lab.names = {"a", "b", "c"};
  lab.stream(0, 300, 2s);
  CHECK(lab.all_get_all(1s));
  CHECK(lab.longest < 620ms);
}

TEST_CASE("stream: a burst of 500 reaches 100 members within 1 s, or within 4 s from a member without a role") {
  for (const auto& [sender, limit] : std::map<std::size_t, Duration>{{0, 1s}, {7, 4s}}) {
    SenderLab lab(100);
    for (int i = 0; i < 500; ++i) lab.send_next(sender);
    CHECK(lab.all_get_all(limit));
    CHECK(lab.counted(sender, "events_packed") == 450);
  }
}

TEST_CASE("stream: lost packs are recovered in order") {
  SenderLab lab(6);
  lab.world.set_loss(200'000);
  lab.stream(0, 200, 10s);
  CHECK(lab.all_get_all(45s));
}

TEST_CASE("stream: within the burst and the equal share, nothing is packed or delayed") {
  SenderLab lab(10);
  for (int i = 0; i < 50 + 40; ++i) {
    if (i >= 50) lab.world.run_for(250ms);
    lab.send_next(3);
    CHECK(outbox_of(lab, 3).is_idle());
  }
  CHECK(lab.all_get_all(1s));
  CHECK(lab.counted(3, "events_packed") == 0);
}

TEST_CASE("stream: a sender can still ask a query while its outbox takes every signature") {
  OutboxLab lab(20);
  for (int i = 0; i < 60; ++i) REQUIRE(lab.send(3, "cache", ""));
  Question question;
  question.name = "load";
  CHECK(lab.world.core(3).call(lab.world.now_of(3), SendQuery::of(question)).has_value());
}

TEST_CASE("stream: large events and those with another TTL keep their place among packed ones") {
  OutboxLab lab(4);
  spend_own_burst(lab, 1);
  const std::vector<std::string> payloads{"1", "2", std::string(2000, '3'), "4", "5", "6", "7"};
  for (const std::string& payload : payloads) REQUIRE(lab.send(1, "deploy", payload, payload == "5" ? 30s : 60s));
  CHECK(lab.results.at(2).as<api::EventSent>().value().size == 2000U);
  lab.world.run_for(2s);
  for (std::size_t node = 0; node < 4; ++node) CHECK(lab.got(node) == payloads);
}

TEST_CASE("stream: the rules apply to each event of a pack, also those that need two signers") {
  OutboxLab lab(4, {}, /*keymasters=*/2);
  EventGate& gate = CoreAccess::impl(lab.world.core(3)).events.gate;
  gate.rules.refused = {"noise"};
  const std::vector<AllowText> rules{{{"user:reboot"}, {"role:keymaster"}, /*signers=*/2}};
  gate.access.set_rules(AllowRules::parse(rules).value());
  for (const std::size_t sender : {0U, 1U}) {
    spend_own_burst(lab, sender);
    for (const char* name : {"noise", "reboot", "deploy"}) REQUIRE(lab.send(sender, name, name));
    lab.world.run_for(2s);
    if (sender == 0) CHECK(lab.got(3) == std::vector<std::string>{"deploy"});
  }
  CHECK(lab.got(3) == std::vector<std::string>{"deploy", "deploy", "reboot"});
}

TEST_CASE("stream: a packed event still waits for its second signer after the receiver's restart") {
  const auto needs_two = [](sim::World::Index node, CoreOptions& options) {
    const std::vector<AllowText> rules{{{"user:reboot"}, {"role:keymaster"}, /*signers=*/2}};
    if (node == 3) options.allow_rules = AllowRules::parse(rules).value();
  };
  OutboxLab lab(4, needs_two, /*keymasters=*/2);
  spend_own_burst(lab, 0);
  for (const char* name : {"deploy", "reboot"}) REQUIRE(lab.send(0, name, name));
  lab.world.run_for(3s);
  lab.world.restart(3);
  lab.world.run_for(10s);
  REQUIRE(lab.send(1, "reboot", "reboot"));
  lab.world.run_for(5s);
  CHECK(lab.got(3) == std::vector<std::string>{"deploy", "reboot"});
}

TEST_CASE("stream: a program that ends gets exactly the untaken part of a pack again") {
  OutboxLab lab(3, [](sim::World::Index node, CoreOptions& options) {
    if (node == 2) options.service_options.emplace_back(InboxOptions{.awaits_take = true, .items_of_sender_max = 4});
  });
  spend_own_burst(lab, 0);
  for (const char* payload : {"1", "2", "3", "4", "5", "6", "7", "8"}) {
    REQUIRE(lab.send(0, "deploy", payload));
    if (*payload == '5') lab.world.run_for(130ms);
  }
  lab.world.run_for(1s);
  const auto take_first = [&lab](std::size_t count) {
    TakeDeliveries first;
    for (const auto& record : lab.world.events()) {
      if (record.node == 2 && record.delivery.inbox_number != 0 && first.taken.size() < count)
        first.taken.push_back(record.delivery.inbox_number);
    }
    lab.world.act(2, [&](NodeCore& core) { return core.call(lab.world.now_of(2), first); });
    lab.world.run_for(2s);
  };
  take_first(1);
  CHECK(lab.got(2) == std::vector<std::string>{"1", "2", "3", "4", "5"});  // the second pack waits for room

  lab.world.restart(2);
  lab.world.clear_events();
  lab.world.run_for(10s);
  take_first(4);
  CHECK(lab.got(2) == std::vector<std::string>{"2", "3", "4", "5", "6", "7", "8"});
}

TEST_CASE("stream: waiting events survive a crash at any write, and none is sent twice") {
  for (const auto where : {sim::Fall::Where::before, sim::Fall::Where::torn, sim::Fall::Where::after}) {
    OutboxLab lab(3);
    spend_own_burst(lab, 1);
    const std::vector<std::string> payloads{"1", std::string(400, '2'), std::string(400, '3'), std::string(900, '4')};
    for (const std::string& payload : payloads) REQUIRE(lab.send(1, "deploy", payload));
    lab.world.set_fall(1, sim::Fall{sim::Fall::During::write, where});
    REQUIRE(lab.world.run_until([&] { return !lab.world.is_running(1); }, 1s));
    CHECK(lab.got(0).empty());
    lab.world.start(1);
    lab.world.run_for(30s);
    CHECK(lab.got(0) == payloads);
  }
}

TEST_CASE("stream: a leave sends what it can, and the next start sends or reports the rest") {
  for (const Duration absence : {Duration{1s}, Duration{2min}}) {
    OutboxLab lab(40);
    spend_own_burst(lab, 1);
    std::vector<std::string> payloads;
    for (int i = 0; i < 20; ++i) {
      payloads.push_back(std::to_string(i));
      REQUIRE(lab.send(1, "deploy", payloads.back(), 60s + i * 1ms));  // each needs a signature
    }
    lab.world.leave(1);
    lab.world.run_for(10s);
    const std::size_t sent = lab.got(0).size();
    CHECK(sent >= EventRates::kReserve);
    CHECK(sent < payloads.size());
    lab.world.crash(1);
    lab.world.run_for(absence);
    lab.world.start(1);
    lab.world.run_for(30s);
    const bool is_in_time = absence < 1min;
    if (!is_in_time) payloads.resize(sent);
    CHECK(lab.got(0) == payloads);
    CHECK(counter_named(lab.world.peek(1).stats().counters, "events_unsent") == (is_in_time ? 0 : 20 - sent));
  }
}

TEST_CASE("stream: a refusal names the limit and when to try again, and the status reports it") {
  OutboxLab lab(20);
  spend_own_burst(lab, 1);
  CHECK_FALSE(outbox_of(lab, 1).problem());
  CHECK(is_busy_with(lab.send(1, "deploy", "", 100ms), "may sign 50 at once and 2 a second; try again in 400ms"));
  CHECK(outbox_of(lab, 1).problem());
  lab.world.run_for(400ms);
  CHECK(lab.send(1, "deploy", "", 100ms));
  lab.world.run_for(Outbox::kRefusalShown);
  CHECK_FALSE(outbox_of(lab, 1).problem());

  Fallible<void> last = success();
  for (std::size_t i = 0; last; ++i) last = lab.send(0, "deploy", "", 1h - i % 2 * 1ms);
  CHECK(is_busy_with(last, "room for 4096 live events or packs, and holds 4096 events; try again in 3606s"));

  lab.world.set_operation_listener({});
  for (last = success(); last;) last = lab.send(2, "deploy", "", 1h);
  CHECK(is_busy_with(last, "the outbox is full (65536 events); try again in 500ms"));
}
