// Which late acks show that a node's own link has a queue.
#include "membership/load/congestion.h"

#include "membership/detect/ping_times.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

// A node in a cluster of 12, whose last ping was answered in time.
struct Prober {
  Congestion congestion{60s, 15s};
  Instant now = Instant{} + 100s;

  Prober() { congestion.on_timely_ack(now); }
  void late_ack(int member, bool is_cycle, Duration round_trip = 1s) {
    NodeId id{};
    id[0] = static_cast<std::byte>(member);
    now += 2s;
    congestion.on_late_ack({id, now - round_trip, round_trip, is_cycle, /*was_prompt=*/true}, /*members=*/12);
  }
  // Five members are more than a third.
  void first_hand_acks(std::initializer_list<int> members = {1, 2, 3, 4, 5}, Duration round_trip = 1s) {
    for (const int member : members) {
      now += 1s;
      const NodeId id{static_cast<std::byte>(member)};
      congestion.on_first_hand_ack({id, now - round_trip, round_trip, /*is_cycle=*/false, /*was_prompt=*/true},
                                   /*members=*/12);
    }
  }
  // Waits for the end of the congestion, and returns how long that took.
  Duration hold() {
    const Instant start = now;
    while (delay() > 0s) now += 1s;
    return now - start;
  }
  Duration delay() const { return congestion.delay(now); }
};

}  // namespace

TEST_CASE("congestion: three targets of the cycle show it, and one ack in time ends it") {
  Prober node;
  for (const int member : {1, 2, 2, 1}) node.late_ack(member, /*is_cycle=*/true);
  CHECK(node.delay() == 0s);
  node.late_ack(3, /*is_cycle=*/true, 2s);
  CHECK(node.delay() == 1s);
  CHECK(node.congestion.seen_at() == node.now);
  node.congestion.on_timely_ack(node.now);
  CHECK(node.delay() == 0s);
}

TEST_CASE("congestion: other probes show it only with more than a third of the members") {
  Prober node;
  for (const int member : {1, 2, 3, 4}) node.late_ack(member, /*is_cycle=*/false);
  CHECK(node.delay() == 0s);
  node.late_ack(5, /*is_cycle=*/false);
  CHECK(node.delay() == 1s);
}

TEST_CASE("congestion: liars cannot hold back their acks and release them together") {
  Prober node;
  for (const int member : {1, 2, 3}) node.late_ack(member, /*is_cycle=*/true, 10s);
  CHECK(node.delay() == 0s);
}

TEST_CASE("congestion: first-hand acks of more than a third of the members outlast timely ones") {
  Prober node;
  node.first_hand_acks({1, 2, 3, 4, 4});
  CHECK(node.delay() == 0s);
  SUBCASE("within the span") {
    node.first_hand_acks({5});
    node.congestion.on_timely_ack(node.now);
    CHECK(node.congestion.seen_at() == node.now);
    CHECK_FALSE(node.congestion.confirmed_at().has_value());
    CHECK(node.hold() == 15s);
  }
  SUBCASE("too far apart") {
    node.now += 10s;
    node.first_hand_acks({5});
    CHECK(node.delay() == 0s);
  }
}

TEST_CASE("congestion: a liar cannot prolong it with the acks of honest members") {
  Prober node;
  node.first_hand_acks();
  const Instant shown_at = node.now;
  node.first_hand_acks({6, 6, 6});
  CHECK(node.congestion.seen_at() == shown_at);
  CHECK(node.hold() == 12s);
}

TEST_CASE("congestion: a relay cannot show it with acks that it has kept from an earlier outage") {
  Prober node;
  node.first_hand_acks({1, 2, 3, 4, 5}, 15s);
  CHECK(node.delay() == 0s);
}

TEST_CASE("congestion: the hold doubles while the queues keep returning") {
  Prober node;
  for (const Duration expected : {15s, 30s, 60s, 60s}) {
    node.first_hand_acks();
    CHECK(node.hold() == expected);
  }
  node.now += 60s;
  node.first_hand_acks();
  CHECK(node.hold() == 15s);
}

TEST_CASE("congestion: an ack counts once, and only from the target of its ping") {
  const NodeId target{std::byte{1}}, other{std::byte{2}};
  const Sequence sequence{7};
  PingTimes pings;
  pings.note({id_prefix(target), sequence, Instant{} + 1s});
  CHECK_FALSE(pings.take(other, sequence).has_value());
  CHECK(pings.take(target, sequence).value().sent_at == Instant{} + 1s);
  CHECK_FALSE(pings.take(target, sequence).has_value());
}
