// What one member, or all trusted ones together, can make the others download and verify.
#include "services/events/event_rates.h"

#include "services/events/outbox_lab.h"
#include "services/payloads/payload_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// Signs and sends an event without the sender's own limits.
void send_unpaced(sim::World& world, std::size_t node, const Payload& payload, std::chrono::milliseconds ttl) {
  sim::with_core(world, node, [&](auto& core) {
    core.events.send(core.events.sign_payload("flood", payload, ttl, EventPolicy::origin_signed, {}).value());
  });
}

std::size_t bytes_got(const OutboxLab& lab, std::size_t node) {
  std::size_t bytes = 0;
  for (const auto& record : lab.world.events()) {
    if (record.node == node && record.event.kind == Event::Kind::user_event) bytes += record.delivery.data().size();
  }
  return bytes;
}

}  // namespace

TEST_CASE("event rates: after its burst, a liar among 100 costs a member at most 4 KB/s") {
  OutboxLab lab(100);
  constexpr std::size_t kLiar = 5, kVictim = 9;
  // The liar has announced 64 MiB that it never serves, so its burst is spent without the cost of that transfer.
  sim::with_core(lab.world, kLiar, [](auto& core) {
    for (std::uint8_t i = 0; i < 4; ++i) {
      const auto manifest = encode_manifest({limits::kLargePayload, {std::byte{i}}});
      core.events.send(core.events.sign("flood", manifest, /*is_large=*/true, 1s, EventPolicy::origin_signed));
    }
  });
  lab.world.run_for(1s + Events::kSkew);  // until the downloads of that burst have ended
  std::size_t received = 0;
  lab.world.set_delivery(
      [&](std::size_t, std::size_t to, Bytes bytes) { received += to == kVictim ? bytes.size() : 0; });
  lab.world.set_stream_tap(
      [&](std::size_t to, const StreamEvent& event) { received += to == kVictim ? event.data.size() : 0; });
  constexpr int kSeconds = 20;
  for (int i = 0; i < kSeconds / 2; ++i) {
    send_unpaced(lab.world, kLiar, sample_payload(20'000, static_cast<char>(i)), 10s);
    lab.world.run_for(2s);
  }
  CHECK(bytes_got(lab, kVictim) > 0);
  CHECK(received / kSeconds < 4000);
}

TEST_CASE("event rates: a member without a role paces its payloads, and a trusted one need not") {
  for (const std::size_t sender : {0U, 1U}) {
    OutboxLab lab(2);
    sim::with_core(lab.world, sender, [](auto& core) { core.events.rates.on_offered(64 * kMiB); });
    REQUIRE(lab.send(sender, "file", *sample_payload(320 * 1024)));
    const auto refused = lab.send(sender, "file", *sample_payload(2 * kMiB));
    CHECK(refused.has_value() == (sender == 0));
    if (!refused) CHECK(refused.error().message.find("64 MiB at once and 32 KiB a second") != std::string::npos);
    lab.world.run_for(9s);
    CHECK(lab.got(1 - sender).size() == (sender == 0 ? 2 : 0));
    lab.world.run_for(2s);
    CHECK_FALSE(lab.got(1 - sender).empty());
  }
}

TEST_CASE("event rates: trusted senders divide the cluster's rate, and receivers cap it without calling it a flood") {
  constexpr std::size_t kTrusted = 16, kMembers = 20;
  OutboxLab lab(kMembers, {}, kTrusted);
  const auto events_of = [&lab](std::size_t node) -> const Events& {
    return lab.world.peek(node).services().get<Events>();
  };
  CHECK(events_of(0).rates.own_limit_text() == "50 at once and 8 a second");
  CHECK(events_of(kTrusted).rates.own_limit_text() == "50 at once and 2 a second");
  for (std::size_t sender = 0; sender < 10; ++sender) REQUIRE(lab.send(sender, "deploy", ""));
  lab.world.run_for(1s);
  CHECK(events_of(0).rates.own_limit_text() == "50 at once and 4 a second");
  for (int i = 0; i < 40; ++i) REQUIRE(lab.send(0, "deploy", ""));
  lab.world.run_for(1500ms);
  for (int i = 0; i < 10; ++i) REQUIRE(lab.send(0, "deploy", ""));
  lab.world.run_for(4500ms);
  CHECK(events_of(0).rates.own_limit_text() == "50 at once and 8 a second");
  CHECK(events_of(0).rates.signatures_ready_at(20) <= lab.world.now_of(0));

  // Other trusted senders have used up the room for excess events, and one more is above its equal share.
  const auto deferred = [&lab] {
    return counter_named(lab.world.peek(kTrusted).stats().counters, "events_over_quota");
  };
  for (int i = 0; i < 90; ++i) send_unpaced(lab.world, 11, nullptr, 60s);
  for (int step = 0; step < 50 && deferred() == 0; ++step) {
    sim::with_core(lab.world, kTrusted, [](auto& core) {
      while (core.events.rates.allows_excess(/*is_fresh=*/true)) core.events.rates.take_excess(/*is_fresh=*/true);
    });
    send_unpaced(lab.world, 11, nullptr, 60s);
    lab.world.run_for(105ms);
  }
  CHECK(deferred() > 0);
  const NodeParts& victim = CoreAccess::impl(lab.world.core(kTrusted)).state;
  for (const Member* const member : victim.table.all()) CHECK_FALSE(victim.quotas.floods(victim.now, *member));
}

TEST_CASE("event rates: a backlog of small payloads on a slow link does not count as stalled") {
  OutboxLab lab(2);
  lab.world.crash(1);
  constexpr std::size_t kPayloads = 150;  // of one chunk each, and about a minute together
  for (std::size_t i = 0; i < kPayloads; ++i) {
    REQUIRE(lab.send(0, "file", std::to_string(i) + std::string(12'000, '.'), 1h));
  }
  REQUIRE(lab.send(0, "done", "", 1h));
  lab.world.run_for(20s);
  lab.world.set_uplink(256'000);
  lab.world.start(1);
  lab.world.run_for(4min);
  CHECK(lab.got(1).size() == kPayloads + 1);
}

TEST_CASE("event rates: a payload that waits for its sender's share of bytes does not count as stalled") {
  OutboxLab lab(4);
  constexpr std::size_t kSender = 2, kBytes = 2'000'000;  // about a minute of that share
  sim::with_core(lab.world, kSender, [](auto& core) {
    for (std::uint8_t i = 0; i < 4; ++i) {
      const auto manifest = encode_manifest({limits::kLargePayload, {std::byte{i}}});
      core.events.send(core.events.sign("burst", manifest, /*is_large=*/true, 1s, EventPolicy::origin_signed));
    }
  });
  lab.world.run_for(1s);
  send_unpaced(lab.world, kSender, sample_payload(kBytes, 'a'), 10min);
  send_unpaced(lab.world, kSender, sample_payload(1, 'b'), 10min);
  lab.world.run_for(40s);
  CHECK(bytes_got(lab, 0) == 0);
  CHECK(lab.world.run_until([&] { return bytes_got(lab, 0) == kBytes + 1; }, 2min));
}
