#include "node/api/event_log.h"

#include "cli/client/admin_views.h"
#include "services/messages/operations.h"
#include "services/state/state_change.h"

#include <doctest/doctest.h>

#include <boost/json/parse.hpp>

using namespace quorumor;
namespace json = boost::json;

namespace {

const WallTime kAt = wall_from_millis(1'709'208'000'042);

Event member_event(Event::Kind kind, std::string reason = {}) {
  Event out;
  out.kind = kind;
  out.id.fill(std::byte{0xab});
  out.name = "n3";
  out.reason = std::move(reason);
  out.generation = Generation{~std::uint64_t{0}};
  out.incarnation = Incarnation{2};
  return out;
}

Event refusal(Refusal why) {
  Event out;
  out.kind = Event::Kind::join_refused;
  out.endpoint = Endpoint::v4(127, 0, 0, 1, 7001);
  out.refusal = why;
  return out;
}

const Subject kSelf{"/var/lib/q", "n1"};

}  // namespace

TEST_CASE("an event about a member") {
  const Event event = member_event(Event::Kind::member_dead, "no answer, accused by n1");
  CHECK(json::parse(event_json(7, kAt, event)) == json::parse(R"({
    "seq": "7", "time": "2024-02-29T12:00:00.042Z", "event": "dead", "member": "n3",
    "id": "abababababababababababababababab", "generation": "18446744073709551615", "incarnation": "2",
    "endpoint": null, "reason": "no answer, accused by n1", "cause": null, "user_event": null,
    "message": null, "state": null, "checks": null, "view": null})"));
}

TEST_CASE("a death names those that accused, in JSON, in the log and in a line") {
  Event event = member_event(Event::Kind::member_dead, "no refutation");
  event.cause = {Cause::Kind::accusations, {"n1", "n2"}, 2};
  const std::string line = event_json(7, kAt, event);
  CHECK(json::parse(line).at("cause") ==
        json::parse(R"({"kind": "accusations", "accusers": ["n1", "n2"], "needed": 2})"));
  CHECK(view_event(line).text.find("  (no refutation)  accused by n1, n2; 2 needed") != std::string::npos);
  CHECK(describe(event, kSelf).text == "member n3 is dead (no refutation); n1, n2 accuse it, 2 needed");
  event.cause.accusers = {"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"};
  CHECK(describe(event, kSelf).text.find("g, h and 2 more accuse it") != std::string::npos);
  event.cause = {Cause::Kind::silence, {}, 2};
  CHECK(describe(event, kSelf).text == "member n3 is dead (no refutation)");
}

TEST_CASE("an event's line is the text that the JSON library writes, whatever characters it has") {
  for (char c = 1; c < '\x7f'; ++c) {
    const std::string reason{'a', c, 'z'};
    const std::string line = event_json(7, kAt, member_event(Event::Kind::member_dead, reason));
    CHECK(json::serialize(json::parse(line)) == line);
    CHECK(json::parse(line).at("reason") == reason.c_str());
  }
}

TEST_CASE("an event about an address") {
  CHECK(json::parse(event_json(1, kAt, refusal(Refusal::expired))) == json::parse(R"({
    "seq": "1", "time": "2024-02-29T12:00:00.042Z", "event": "join_refused", "member": null, "id": null,
    "generation": null, "incarnation": null, "endpoint": "127.0.0.1:7001", "reason": "expired",
    "cause": null, "user_event": null,
    "message": null, "state": null, "checks": null, "view": null})"));
}

TEST_CASE("an application's event has its payload in JSON, and not in the log") {
  Delivery event{member_event(Event::Kind::user_event)};
  event.topic = "deploy";
  event.payload = to_vector(as_bytes("secret"));
  event.sequence = Sequence{9};
  event.sent_at = kAt;
  event.ttl = std::chrono::milliseconds{5000};
  CHECK(json::parse(event_json(3, kAt, event)) == json::parse(R"({
    "seq": "3", "time": "2024-02-29T12:00:00.042Z", "event": "user_event", "member": "n3",
    "id": "abababababababababababababababab", "generation": "18446744073709551615", "incarnation": "2",
    "endpoint": null, "reason": null, "cause": null,
    "message": null, "state": null, "checks": null, "view": null,
    "user_event": {"name": "deploy", "payload": "secret", "payload_encoding": "text", "sequence": "9",
    "sent": "2024-02-29T12:00:00.042Z", "ttl_ms": 5000, "mode": "signed"}})"));
  CHECK(describe(event, kSelf).text == "event deploy of member n3 (6 bytes)");
  event.payload.resize(1);
  CHECK(describe(event, kSelf).text == "event deploy of member n3 (1 byte)");
}

TEST_CASE("every kind has the name that the API promises, and one sentence") {
  struct Case {
    Event::Kind kind;
    const char* name;
    LogLevel level;
    const char* sentence;
  };
  using Kind = Event::Kind;
  static const Case kCases[] = {
      {Kind::member_alive, "alive", LogLevel::info, "member n3 is alive (why)"},
      {Kind::member_suspect, "suspect", LogLevel::info, "member n3 is suspected (why)"},
      {Kind::member_unreachable, "unreachable", LogLevel::warning, "member n3 is unreachable (why)"},
      {Kind::member_dead, "dead", LogLevel::warning, "member n3 is dead (why)"},
      {Kind::member_left, "left", LogLevel::info, "member n3 has left (why)"},
      {Kind::member_updated, "updated", LogLevel::debug, "member n3 changed its details (why)"},
      {Kind::member_evicted, "evicted", LogLevel::warning, "member n3 is evicted (why)"},
      {Kind::member_forgotten, "forgotten", LogLevel::info, "member n3 is no longer listed (why)"},
      {Kind::joined, "joined", LogLevel::info, "joined the cluster (why)"},
      {Kind::join_failed, "join_failed", LogLevel::warning,
       "cannot reach none:0 (why); trying again. Check the address, whether an agent runs there, and whether its "
       "port is open for TCP and UDP"},
      {Kind::refuted, "refuted", LogLevel::warning, "this node was suspected and answered with incarnation 2 (why)"},
      {Kind::renewed, "renewed", LogLevel::info,
       "another member passed on a newer credential of this node, which is in force now (why)"},
      {Kind::left, "leave_done", LogLevel::info, "left the cluster (why)"},
  };
  for (const Case& c : kCases) {
    CAPTURE(c.name);
    CHECK(std::string(event_name(c.kind)) == c.name);
    const Sentence out = describe(member_event(c.kind, "why"), kSelf);
    CHECK(out.level == c.level);
    CHECK(out.text == c.sentence);
  }
  const Sentence user = describe(Delivery{member_event(Kind::user_event)}, kSelf);
  CHECK(user.level == LogLevel::info);
  CHECK(user.text == "event  of member n3 (0 bytes)");
  CHECK(std::string(event_name(Kind::join_refused)) == "join_refused");
  CHECK(describe(member_event(Kind::member_alive, kKnownClaim), kSelf).text ==
        "member n3 is known from before, not heard yet");
  CHECK(std::string(event_name(Kind::revoked)) == "revoked");
  const Sentence revoked = describe(member_event(Kind::revoked), kSelf);
  CHECK(revoked.level == LogLevel::error);
  CHECK(revoked.text.find("credential is revoked") != std::string::npos);
  CHECK(revoked.text.find("authority") != std::string::npos);
  CHECK(std::string(event_name(Kind::clone_alarm)) == "clone_alarm");
  const Sentence clone = describe(member_event(Kind::clone_alarm), kSelf);
  CHECK(clone.level == LogLevel::error);
  CHECK(clone.text.find("/var/lib/q") != std::string::npos);
}

TEST_CASE("without a reason there are no brackets, without a name the id") {
  Event event = member_event(Event::Kind::member_dead);
  CHECK(describe(event, kSelf).text == "member n3 is dead");
  event.name.clear();
  CHECK(describe(event, kSelf).text == "member abababababababababababababababab is dead");
}

TEST_CASE("a seed that this node refuses is the one at fault: named, if it has proven its name") {
  Event event = refusal(Refusal::expired);
  event.kind = Event::Kind::seed_refused;
  event.name = "n9";
  event.reason = "both times";
  const Sentence out = describe(event, kSelf);
  CHECK(out.level == LogLevel::warning);
  CHECK(out.text ==
        "this node refused member n9 at 127.0.0.1:7001: its credential has expired by this machine's clock (both "
        "times); if the clock is wrong, set it; else renew that member's credential; trying others");
  CHECK(std::string(event_name(event.kind)) == "seed_refused");
  CHECK(json::parse(event_json(1, kAt, event)).at("reason") == "expired");
  for (unsigned i = 1; i <= 10; ++i) {
    event.refusal = static_cast<Refusal>(i);
    event.name.clear();
    CHECK(describe(event, kSelf).text.starts_with("this node refused 127.0.0.1:7001: "));
  }
}

TEST_CASE("whom this node refused: a member by name and as a warning, a stranger by address") {
  Event event = refusal(Refusal::revoked);
  event.kind = Event::Kind::peer_refused;
  event.name = "n9";
  CHECK(describe(event, kSelf).level == LogLevel::warning);
  CHECK(
      describe(event, kSelf).text ==
      "refused member n9 at 127.0.0.1:7001: its credential is revoked or replaced; if it belongs here, your authority "
      "can issue a new one");
  const json::value out = json::parse(event_json(1, kAt, event));
  CHECK(out.at("event") == "peer_refused");
  CHECK(out.at("member") == "n9");
  CHECK(out.at("reason") == "revoked");
  event.name.clear();
  event.refusal = Refusal::could_not_open;
  event.reason = "and 12 more since the last such line";
  CHECK(describe(event, kSelf).level == LogLevel::info);
  CHECK(
      describe(event, kSelf).text ==
      "refused 127.0.0.1:7001: its hello does not open: it is in another cluster, or not a quorumor node (and 12 more "
      "since the last such line)");
}

TEST_CASE("a member that changed says where it is now; one that restarted is news") {
  Event event = member_event(Event::Kind::member_updated, "new endpoints or metadata");
  event.endpoint = Endpoint::v4(127, 0, 0, 1, 7001);
  CHECK(json::parse(event_json(1, kAt, event)).at("endpoint") == "127.0.0.1:7001");
  CHECK(describe(event, kSelf).text ==
        "member n3 changed its details (new endpoints or metadata); it is at 127.0.0.1:7001");
  event.reason = kRestarted;
  CHECK(describe(event, kSelf).level == LogLevel::info);
  CHECK(describe(event, kSelf).text == "member n3 has restarted; it is at 127.0.0.1:7001");
}

TEST_CASE("a refusal says by whom, why, and what to do") {
  const Sentence out = describe(refusal(Refusal::expired), kSelf);
  CHECK(out.level == LogLevel::warning);
  CHECK(out.text ==
        "refused by 127.0.0.1:7001: it says that this node's credential expired; if the clocks are right, ask your "
        "authority "
        "to renew it: quorumor authority renew n1 --authority DIR --from EXPORT --out FILE");
  for (unsigned i = 1; i <= 10; ++i) {
    const std::string text = describe(static_cast<Refusal>(i), kSelf);
    CHECK(text.find(';') != std::string::npos);  // why; what to do
    CHECK(text.find('\n') == std::string::npos);
  }
}

TEST_CASE("the ring numbers from 1 and forgets the oldest") {
  EventRing ring(3);
  CHECK(ring.newest() == 0);
  CHECK(ring.oldest() == 1);
  for (std::uint64_t i = 1; i <= 8; ++i) {
    CHECK(ring.add(kAt, member_event(Event::Kind::member_alive)) == i);
    CHECK(ring.newest() == i);
    CHECK(ring.oldest() == (i <= 3 ? 1 : i - 2));
    for (std::uint64_t n = ring.oldest(); n <= i; ++n) {
      CHECK(json::parse(ring.line(n)).at("seq") == std::to_string(n).c_str());
    }
  }
}

TEST_CASE("numbers do not come again after a restart: a reader that goes on misses nothing") {
  EventRing before(3, numbers_from(kAt));
  for (int i = 0; i < 3; ++i) before.add(kAt, member_event(Event::Kind::member_alive));
  EventRing after(3, numbers_from(kAt + 1s));
  CHECK(after.next_after(before.newest()) == after.oldest());
  for (int i = 0; i < 5; ++i) {
    const std::uint64_t number = after.add(kAt, member_event(Event::Kind::member_alive));
    CHECK(number == after.newest());
    CHECK(after.next_after(before.newest()) == after.oldest());
    CHECK(json::parse(after.line(number)).at("seq") == std::to_string(number).c_str());
  }
  CHECK(after.next_after(after.newest() - 1) == after.newest());
}

TEST_CASE("where a reader goes on") {
  EventRing ring(3);
  CHECK(ring.next_after(0) == 1);
  CHECK(ring.next_after(99) == 1);  // from an earlier run of the agent
  for (int i = 0; i < 5; ++i) ring.add(kAt, member_event(Event::Kind::member_alive));
  struct Case {
    std::uint64_t since, next;
  };
  static constexpr Case kCases[] = {{0, 3}, {1, 3}, {2, 3}, {3, 4}, {4, 5}, {5, 6}, {6, 3}, {~std::uint64_t{0}, 3}};
  for (const Case& c : kCases) {
    CAPTURE(c.since);
    CHECK(ring.next_after(c.since) == c.next);
  }
}

TEST_CASE("a large payload appears as its size and root, and a change of state as its first keys") {
  Delivery event{member_event(kMessageNotice)};
  event.topic = "model";
  event.large = make_payload(std::string(100'000, 'x'));
  event.manifest.root.fill(std::byte{0xab});
  const std::string line = event_json(1, kAt, event), root = to_hex(event.manifest.root);
  CHECK(line.size() < 1000);
  CHECK(json::parse(line).at("user_event").is_null());
  CHECK(view_event(line).text.find("n3  model  ") != std::string::npos);
  const json::value user = json::parse(line).at("message");
  CHECK(user.at("mode") == "message");
  CHECK(user.at("payload_encoding") == "omitted");
  CHECK(user.at("size") == 100'000);
  CHECK(user.at("root") == root.c_str());
  CHECK(describe(event, {}).text == "message model from member n3 (100000 bytes, root " + root + ")");

  event = Delivery{member_event(kStateNotice)};
  auto& changes = event.detail.emplace<StateChangeList>();
  for (char key = 'a'; key <= 'j'; ++key) {
    changes.push_back({{key}, key == 'b' ? nullptr : make_payload(std::string("secret"))});
  }
  CHECK(event_json(1, kAt, event).find("secret") == std::string::npos);
  CHECK(json::parse(event_json(1, kAt, event)).at("state") ==
        json::parse(R"({"set": ["a", "c", "d", "e", "f", "g", "h"], "deleted": ["b"], "more": 2})"));
  CHECK(describe(event, {}).text == "member n3 has changed its state: set a, c, d, e, f, g, h; deleted b; 2 more");
}

TEST_CASE("a ring grows for a burst, up to its limit, and shrinks after it") {
  EventRing ring(3, 0, 10);
  for (int i = 0; i < 12; ++i) ring.add(kAt, member_event(Event::Kind::member_alive));
  CHECK(ring.oldest() == 3);
  CHECK(json::parse(ring.line(3)).at("seq") == "3");
  ring.add(kAt + 11s, member_event(Event::Kind::member_alive));
  CHECK(ring.oldest() == 11);
}
