#include "membership/spread/pacer.h"

#include "membership/paths/site.h"
#include "services/lease/lease_message.h"
#include "services/messages/messages.h"

namespace quorumor {
namespace {

// A pacer beside node 0, for messages to node 1. The world stands still, and the test moves the node's clock.
struct PacerLab : test::Site {
  PacerLab() : Site(2) { settle(2s); }

  // Sends until a message is held back, and returns how many went.
  std::uint32_t drain(MessageKind kind, SendPriority priority = SendPriority::normal) {
    message.kind = kind;
    std::uint32_t sent = 0;
    for (; sent < kEndless && !pacer.holds_back(member(1, 0), message, priority); ++sent)
      pacer.on_sent(member(1, 0), message, priority);
    return sent;
  }

  static constexpr std::uint32_t kEndless = 1000;
  Instant& now = state(0).now;
  Pacer pacer{state(0)};
  Message message;
};

TEST_CASE("pacer: a sender with a fast clock stays within the receiver's budget, also if its datagrams bunch") {
  PacerLab lab;
  const Instant start = lab.now;
  Gcra receiver;
  std::uint32_t total = 0;
  for (; lab.now < start + 60s; lab.now = lab.pacer.ready_at(lab.member(1, 0), kLetterMessage)) {
    const std::uint32_t sent = lab.drain(kLetterMessage);
    REQUIRE(sent > 0);
    total += sent;
    const Duration on_slow_clock = (lab.now - start) * 5 / 6;
    REQUIRE(receiver.take(start + on_slow_clock / 500ms * 500ms, Messages::kBudget, sent));
  }
  CHECK(total > 60 * 80);
}

TEST_CASE("pacer: two processes of one node stay within one burst") {
  PacerLab lab;
  const std::uint32_t first = lab.drain(MessageKind::hint);
  lab.pacer.assume_earlier_process();
  CHECK(first + lab.drain(MessageKind::hint) == budgets::hints({}).burst());
}

TEST_CASE("pacer: each priority leaves room for the next, and a probe always goes") {
  PacerLab lab;
  CHECK(lab.drain(kLetterMessage, SendPriority::bulk) == 120);
  CHECK(lab.drain(kLetterMessage, SendPriority::low) == 60);
  CHECK(lab.drain(kLetterMessage, SendPriority::normal) == 60);
  CHECK(lab.drain(kLetterMessage, SendPriority::probe) == PacerLab::kEndless);
  lab.now += 2s;
  CHECK(lab.drain(kLetterMessage) == 80);  // the probes have overdrawn it by a quarter of the burst
}

TEST_CASE("pacer: low-priority messages of another kind do not hold back a reply") {
  PacerLab lab;
  lab.drain(MessageKind{100}, SendPriority::low);
  CHECK(lab.drain(kLeaseMessage, SendPriority::low) == 0);
  CHECK(lab.drain(kLeaseMessage, SendPriority::reply) > 0);
}

TEST_CASE("pacer: all services share the budget of frames, which holds back nothing of the failure detector") {
  PacerLab lab;
  constexpr MessageKind kWithoutBudget{100};
  std::uint32_t sent = 0;
  for (const MessageKind kind : {kLeaseMessage, MessageKind::answer, kLetterMessage, kWithoutBudget})
    sent += lab.drain(kind);
  CHECK(sent == budgets::kFrames.burst() * 3 / 4);
  CHECK(lab.drain(MessageKind::hint) > 0);
  // Without items or a sequence, the last two are gossip and a relayed answer.
  for (const MessageKind kind : {MessageKind::ping, MessageKind::ack, MessageKind::want, MessageKind::relay})
    CHECK(lab.drain(kind) == PacerLab::kEndless);
}

TEST_CASE("pacer: a mirror follows a growing cluster at once, and keeps its content") {
  PacerLab lab;
  lab.drain(MessageKind::hint);
  lab.state(0).live = 100;
  CHECK(lab.drain(MessageKind::hint) == 0);
  lab.now += 5 * budgets::hints(lab.state(0).quotas.crowd()).time_of(1);
  CHECK(lab.drain(MessageKind::hint) == 4);
}

TEST_CASE("pacer: a burst that shrinks leaves no debt beyond it") {
  PacerLab lab;
  lab.message.wants.push_back({RumorKind::core, {}, 0});
  SUBCASE("the first process") {}
  SUBCASE("after a restart") { lab.pacer.assume_earlier_process(); }
  lab.drain(MessageKind::want);
  lab.state(0).live = 100;
  const Duration refill = budgets::wants(lab.state(0).quotas.crowd()).time_of(1);
  CHECK(lab.pacer.ready_at(lab.member(1, 0), MessageKind::want) < lab.now + 2 * refill);
}

}  // namespace
}  // namespace quorumor
