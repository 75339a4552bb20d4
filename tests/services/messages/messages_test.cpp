// Direct messages in simulated clusters.
#include "services/messages/messages.h"
#include "services/events/events.h"
#include "services/messages/operations.h"
#include "services/payloads/payload_lab.h"

#include <set>

using namespace quorumor;
using namespace quorumor::test;

namespace {

enum class MessageEnding { delivered, refused, timed_out, gone, outlived };

MessageEnding ending_of(const OperationNews& news) {
  if (!news.failure) return MessageEnding::delivered;
  const auto says = [&news](const char* words) { return news.failure->message.find(words) != std::string::npos; };
  if (says("refuses this message")) return MessageEnding::refused;
  if (says("has not acknowledged the message in time")) return MessageEnding::timed_out;
  if (says("a new generation")) return MessageEnding::outlived;
  REQUIRE(says("has stopped or restarted"));
  return MessageEnding::gone;
}

struct MessageLab : PayloadLab {
  std::map<std::uint64_t, MessageEnding> results;
  std::uint64_t tickets = 0;

  explicit MessageLab(std::size_t members, std::uint64_t seed = 1) : PayloadLab(members, seed) {
    world.set_operation_listener(
        [this](Index, const OperationNews& news) { CHECK(results.emplace(news.ticket, ending_of(news)).second); });
  }
  // The failure's text; empty if the message was sent.
  std::string post(Index from, std::string to, const Payload& payload, std::string name = "note",
                   std::chrono::milliseconds timeout = 10s) {
    std::string problem;
    world.act(from, [&](NodeCore& core) -> std::span<const Output> {
      const auto sent =
          core.call(world.now(), DirectMessage{std::move(to), std::move(name), payload, timeout}, tickets + 1);
      if (sent) return ++tickets, sent.value();
      problem = sent.error().message;
      return {};
    });
    return problem;
  }
  // True if all messages end in time, and the last one with this result.
  bool ends(MessageEnding result, Duration limit) {
    return world.run_until([&] { return results.size() == tickets; }, limit) && results.at(tickets) == result;
  }
  std::multiset<std::string> inbox(Index node) const {
    std::multiset<std::string> all;
    for (const sim::Recorded& r : world.events()) {
      if (r.node == node && r.event.kind == kMessageNotice) all.emplace(as_text(r.delivery.data()));
    }
    return all;
  }
  void begin_generation(Index node) {
    sim::with_core(world, node, [](auto& core) { core.self.outlive(core.state.generation); });
  }
  void forge(Index from, Index to, const Letter& letter) {
    sim::with_core(world, from, [&](auto& core) {
      const ByteVector bytes = encode_letter(letter);
      Message& message = core.sender.blank(kLetterMessage);
      message.payload = bytes;
      CHECK(core.sender.send(member(to, from), message, Sender::bare()));
    });
    world.run_for(50ms);
  }
};

Payload text(std::string bytes) { return make_payload(std::move(bytes)); }
bool mentions(const std::string& line, const char* words) { return line.find(words) != std::string::npos; }

}  // namespace

TEST_CASE("a message of each size reaches one member, or this node itself") {
  MessageLab lab(3);
  for (const std::size_t size : {0U, 512U, 513U, 100'000U}) {
    for (const Site::Index to : {1U, 0U}) {
      CAPTURE(size);
      CAPTURE(to);
      lab.world.clear_events();
      const Payload payload = sample_payload(size);
      REQUIRE(lab.post(0, size == 0 ? to_hex(lab.world.id(to)) : "n" + std::to_string(to), payload) == "");
      REQUIRE(lab.ends(MessageEnding::delivered, 1s));
      REQUIRE(lab.world.events().size() == 1);
      const Delivery& event = lab.world.events().front().delivery;
      CHECK(lab.inbox(to).count(*payload) == 1);
      CHECK(event.name == "n0");
      CHECK(event.topic == "note");
      CHECK((event.large != nullptr) == (size > 512));
      CHECK(lab.has(to, event.manifest) == (size > 512));
    }
  }
  CHECK(lab.swarm(2).views().empty());
  CHECK(lab.swarm(0).has_room(limits::kLargePayload));  // its leases have ended
}

TEST_CASE("each message is delivered once under loss and duplication, in both directions at full pace") {
  MessageLab lab(3);
  lab.world.set_loss(200'000);
  lab.world.set_duplication(200'000);
  std::multiset<std::string> sent;
  for (int round = 0; round < 2; ++round) {
    for (std::size_t i = 0; i < Messages::kSlots; ++i) {
      const Payload payload = text(std::to_string(lab.tickets) + std::string(i % 16 == 0 ? 600 : 0, '.'));
      sent.insert(*payload);
      REQUIRE(lab.post(0, "n1", payload, "note", 60s) == "");
      REQUIRE(lab.post(1, "n0", payload, "note", 60s) == "");
    }
    CHECK(mentions(lab.post(0, "n1", {}), "wait until"));
    REQUIRE(lab.ends(MessageEnding::delivered, 60s));
  }
  CHECK(lab.inbox(0) == sent);
  CHECK(lab.inbox(1) == sent);
  CHECK(lab.sum("direct_messages_failed") == 0);
  for (const Site::Index i : {0U, 1U}) CHECK(dropped(lab.world.peek(i).stats(), DropReason::over_limit) == 0);
}

TEST_CASE("two members that send each other large messages stay within their rate limits, and neither starves") {
  MessageLab lab(2);
  lab.world.set_latency(200us, 2ms);  // so that the pace is the limit, and not the downloads
  for (int step = 0; step < 600; ++step) {
    REQUIRE(lab.post(0, "n1", text(std::to_string(step) + std::string(600, 'a'))) == "");
    REQUIRE(lab.post(1, "n0", text(std::to_string(step) + std::string(600, 'b'))) == "");
    lab.world.run_for(15ms);
  }
  CHECK(lab.ends(MessageEnding::delivered, 8s));
  CHECK(lab.sum("direct_messages_failed") == 0);
  for (const Site::Index i : {0U, 1U}) CHECK(dropped(lab.world.peek(i).stats(), DropReason::over_limit) == 0);
}

TEST_CASE("a delayed copy is not delivered after its slot is used again") {
  MessageLab lab(2);
  Letter first{.id = {lab.state(0).generation, 1}, .receiver = lab.state(1).generation, .name = "note"};
  Letter second = first;
  second.id.number = 2;
  for (const Letter& letter : {first, first, second, first, second}) lab.forge(0, 1, letter);
  CHECK(lab.inbox(1).size() == 2);
}

TEST_CASE("a letter with a reserved name, or of or for another generation, is not delivered") {
  MessageLab lab(2);
  const Generation own = lab.state(0).generation, theirs = lab.state(1).generation;
  lab.forge(0, 1, {.id = {own, 1}, .receiver = theirs, .name = kClonedName});
  lab.forge(0, 1, {.id = {own, 2}, .receiver = Generation{theirs.value - 1}, .name = "note"});
  lab.forge(0, 1, {.id = {Generation{own.value + 1}, 3}, .receiver = theirs, .name = "note"});
  CHECK(lab.world.events().empty());
}

TEST_CASE("a restart of the receiver ends an open message, and a restart of the sender loses no later one") {
  MessageLab lab(3);
  lab.world.set_loss(1, 0, sim::World::kAll);
  REQUIRE(lab.post(0, "n1", text("once"), "note", 60s) == "");
  lab.world.run_for(1s);
  lab.world.restart(1);
  lab.world.clear_link_losses();
  CHECK(lab.ends(MessageEnding::gone, 10s));
  CHECK(lab.inbox(1).size() == 1);

  for (std::size_t i = 1; i <= 2; ++i) {
    REQUIRE(lab.post(2, "n0", text("again")) == "");
    CHECK(lab.ends(MessageEnding::delivered, 5s));
    CHECK(lab.inbox(0).size() == i);
    lab.world.restart(2);
    lab.world.run_for(3s);
  }
}

TEST_CASE("an open message ends with its sender's generation, and the next one arrives") {
  MessageLab lab(3);
  lab.world.set_loss(1, 0, sim::World::kAll);
  REQUIRE(lab.post(0, "n1", text("once"), "note", 60s) == "");
  lab.world.run_for(100ms);
  lab.begin_generation(0);
  CHECK(lab.ends(MessageEnding::outlived, 1s));
  lab.world.clear_link_losses();
  REQUIRE(lab.post(0, "n1", text("next")) == "");
  CHECK(lab.ends(MessageEnding::delivered, 5s));
  CHECK(lab.inbox(1) == std::multiset<std::string>{"once", "next"});
}

TEST_CASE("a transfer that is under way outlasts its sender's generation") {
  MessageLab lab(3);
  lab.world.set_uplink(2'000'000);
  REQUIRE(lab.post(0, "n1", sample_payload(kMiB)) == "");
  lab.world.run_for(100ms);
  lab.begin_generation(0);
  CHECK(lab.ends(MessageEnding::delivered, 10s));
}

TEST_CASE("a letter of another generation is dropped, and not counted against its sender") {
  MessageLab lab(3);
  const auto dropped = lab.state(1).counters.dropped;
  const ByteVector payload = to_vector(as_bytes("early"));
  lab.forge(0, 1,
            {.id = {Generation{lab.state(0).generation.value + 1}, 1},
             .receiver = lab.state(1).generation,
             .name = "note",
             .payload = payload});
  CHECK(lab.inbox(1).empty());
  CHECK(lab.state(1).counters.dropped == dropped);
}

TEST_CASE("a message times out without receipts, but not while its transfer makes progress") {
  MessageLab lab(3);
  lab.world.set_uplink(2'000'000);
  const Instant began = lab.world.now();
  REQUIRE(lab.post(0, "n1", sample_payload(kMiB), "note", 1s) == "");
  CHECK(lab.ends(MessageEnding::delivered, 10s));
  CHECK(lab.world.now() - began > 4s);
  lab.world.set_pause(1, true);
  REQUIRE(lab.post(0, "n1", sample_payload(kMiB, 'b'), "note", 1s) == "");
  CHECK_FALSE(lab.ends(MessageEnding::timed_out, 999ms));
  CHECK(lab.ends(MessageEnding::timed_out, 2ms));
  CHECK(lab.swarm(0).views().empty());
}

TEST_CASE("one file goes to several members, and several times to one, and is held once") {
  MessageLab lab(4);
  const Payload payload = sample_payload(9 * kMiB);
  for (const char* to : {"n1", "n2", "n3", "n3"}) REQUIRE(lab.post(0, to, payload) == "");
  CHECK(lab.swarm(0).views().size() == 1);
  CHECK(mentions(lab.post(0, "n1", sample_payload(9 * kMiB, 'b')), "payload_memory"));
  CHECK(lab.ends(MessageEnding::delivered, 60s));
  CHECK(lab.sum("direct_messages_delivered") == 4);
}

TEST_CASE("a member that knows only the manifest of another's message cannot send it as its own") {
  MessageLab lab(3);
  const Payload payload = sample_payload(50'000);
  lab.forge(2, 1,
            {.type = Letter::Type::large,
             .id = {lab.state(2).generation, 1},
             .receiver = lab.state(1).generation,
             .name = "note",
             .manifest = PayloadContent(payload).manifest()});
  REQUIRE(lab.post(0, "n1", payload) == "");
  CHECK(lab.ends(MessageEnding::delivered, 1s));
  CHECK(lab.inbox(1).size() == 1);
}

TEST_CASE("a long message waits for the proof of its receiver's address") {
  MessageLab lab(3);
  lab.state(0).contacts.own(lab.member(1, 0)).proven.reset();
  lab.world.set_latency(1ms, 1ms);
  REQUIRE(lab.post(0, "n1", sample_payload(512)) == "");
  CHECK(lab.ends(MessageEnding::delivered, 20ms));
}

TEST_CASE("hidden members exchange messages") {
  MessageLab lab(3);
  lab.hide(sim::NatKind::symmetric);
  lab.hide(sim::NatKind::symmetric);
  lab.settle();
  for (const std::size_t size : {512U, 100'000U}) {
    for (const auto& [from, to] : {std::pair(3U, "n4"), {0U, "n3"}, {4U, "n0"}}) {
      REQUIRE(lab.post(from, to, sample_payload(size), std::string(64, 'n')) == "");
      CHECK(lab.ends(MessageEnding::delivered, 10s));
    }
  }
}

TEST_CASE("the receiver's rules refuse a message before its payload is fetched") {
  MessageLab lab(2);
  CoreAccess::impl(lab.world.core(1)).events.gate.rules = {{"deploy"}, {"spam*"}};
  for (const char* name : {"Deploy", "spam.1"}) {
    for (const std::size_t size : {10U, 50'000U}) {
      REQUIRE(lab.post(0, "n1", sample_payload(size), name) == "");
      CHECK(lab.ends(MessageEnding::refused, 1s));
    }
  }
  CHECK(lab.inbox(1).empty());
  CHECK(lab.count(1, "chunks_received") == 0);
  CHECK(lab.world.peek(1).services().get<Events>().gate.refused() == 4);
}

TEST_CASE("a message that cannot be sent fails at once, and says what to do") {
  MessageLab lab(4);
  lab.world.leave(3);
  lab.world.add(spec("n1", {0}));
  lab.world.start(4);
  lab.world.run_for(3s);

  CHECK(mentions(lab.post(0, "n9", {}), "no member 'n9'"));
  CHECK(mentions(lab.post(0, "n\n", {}), "name or id"));
  CHECK(mentions(lab.post(0, "n3", {}), "not running"));
  CHECK(mentions(lab.post(0, "n0", {}, "a b"), "letters"));
  CHECK(mentions(lab.post(0, "n0", {}, "quorumor.x"), "another name"));
  CHECK(mentions(lab.post(0, "n0", {}, "note", 0ms), "timeout"));
  CHECK(mentions(lab.post(0, "n0", sample_payload(limits::kLargePayload + 1)), "16 MiB"));
  CHECK(lab.tickets == 0);
  CHECK(lab.results.empty());
  CHECK(lab.post(0, "n1", {}) == "");  // one of the two members holds the name
}

TEST_CASE("large messages do not time out while they wait for each other") {
  MessageLab lab(2);
  lab.world.set_uplink(2'000'000);
  for (char fill = 'a'; fill < 'k'; ++fill) REQUIRE(lab.post(0, "n1", sample_payload(100'000, fill), "note", 2s) == "");
  CHECK(lab.ends(MessageEnding::delivered, 10s));
  CHECK(lab.inbox(1).size() == 10);
}

TEST_CASE("a small message does not wait for the sender's large transfers") {
  MessageLab lab(2);
  lab.world.set_uplink(2'000'000);
  for (char fill = 'a'; fill < 'k'; ++fill) REQUIRE(lab.post(0, "n1", sample_payload(kMiB, fill)) == "");
  lab.world.run_for(1s);
  REQUIRE(lab.post(0, "n1", sample_payload(1000)) == "");
  CHECK(lab.world.run_until([&] { return lab.results.contains(lab.tickets); }, 2s));
  CHECK(lab.inbox(1).size() == 1);
}

TEST_CASE("liars that hold all of the sender's accepted connections do not block its message") {
  constexpr Site::Index kMembers = 18;
  MessageLab lab(kMembers);
  const auto occupy = [&] {
    for (Site::Index liar = 2; liar < kMembers; ++liar) lab.say(liar, 0, {PayloadMessage::Type::have, {1000, {}}});
    lab.world.run_for(500ms);
  };
  occupy();
  REQUIRE(lab.state(0).services.channels().size() == lab.config.streams_max / 4);
  REQUIRE(lab.post(0, "n1", sample_payload(100'000)) == "");
  for (int i = 0; i < 6; ++i) occupy();
  CHECK(lab.ends(MessageEnding::delivered, 1ms));
}

TEST_CASE("a leave waits for open messages, and reports those that take too long") {
  for (const bool fits : {true, false}) {
    CAPTURE(fits);
    MessageLab lab(3);
    lab.world.set_uplink(10'000'000);
    REQUIRE(lab.post(0, "n1", sample_payload(fits ? kMiB : 12 * kMiB)) == "");
    lab.world.leave(0);
    CHECK(lab.ends(fits ? MessageEnding::delivered : MessageEnding::timed_out, 5s));
    CHECK(lab.world.count(Event::Kind::undeliverable) == (fits ? 0 : 1));
  }
}
