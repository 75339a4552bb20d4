// Members that send more than anybody should have to take. Where a limit stands against it, it is seen; where none
// does, the work that it makes is.
#include "membership/parts/limits/budgets.h"
#include "sim/adversary_lab.h"
#include "support/counter.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

std::uint64_t in(const Counters& c, MessageKind kind) { return c.messages_in[static_cast<std::size_t>(kind)]; }
std::uint64_t drops(const Counters& c, DropReason reason) { return c.dropped[static_cast<std::size_t>(reason)]; }

// What ten seconds of it, at a hundred acts a second, make the target count.
struct Flood {
  Counters before, after;
  std::size_t deaths = 0, suspicions = 0;
};
Flood flood(const char* name) {
  AdversaryLab lab(8);
  Flood out;
  out.before = lab.counters(0);
  const auto liar = lab.begin(name, by({1}, {0}, 100));
  lab.world.run_for(10s);
  out.after = lab.counters(0);
  CHECK(liar->acts() >= 990);
  liar->stop();
  const auto acts = liar->acts();
  CHECK(lab.world.run_until([&] { return lab.world.all_alive(); }, 30s));
  lab.world.run_for(1s);
  CHECK(liar->acts() == acts);
  out.deaths = lab.world.count(Event::Kind::member_dead);
  out.suspicions = lab.world.count(Event::Kind::member_suspect);
  return out;
}

}  // namespace

TEST_CASE("frame-flooder: a hundred pings a second are heard, and few are answered") {
  const Flood f = flood("frame-flooder");
  CHECK(in(f.after, MessageKind::ping) - in(f.before, MessageKind::ping) >= 990);
  const std::size_t ack = static_cast<std::size_t>(MessageKind::ack);
  CHECK(f.after.messages_out[ack] - f.before.messages_out[ack] <= budgets::pings({1s, 8}).burst() + 25);
  CHECK(f.suspicions == 0);
}

TEST_CASE("rumor-flooder: five forged signatures are verified, and then one in ten seconds") {
  const Flood f = flood("rumor-flooder");
  const auto bad = f.after.rumors_bad_signature - f.before.rumors_bad_signature;
  CHECK(bad >= budgets::kForgeries.burst());
  CHECK(bad <= budgets::kForgeries.burst() + 2);
  CHECK(f.after.signature_checks - f.before.signature_checks < bad + 100);
  CHECK(f.suspicions == 0);
}

TEST_CASE("accusation-flooder: few accusations of one accuser are verified, and nobody dies of them") {
  const Flood f = flood("accusation-flooder");
  CHECK(f.after.signature_checks - f.before.signature_checks <= budgets::kAccusations.burst() + 10);
  CHECK(f.suspicions > 0);
  CHECK(f.deaths == 0);
}

TEST_CASE("hint-flooder: few hints are obeyed") {
  const Flood f = flood("hint-flooder");
  CHECK(drops(f.after, DropReason::over_limit) - drops(f.before, DropReason::over_limit) >= 900);
  CHECK(f.after.hints_in - f.before.hints_in <= budgets::hints({1s, 8}).burst() + 6);
  CHECK(f.after.verifications - f.before.verifications <= budgets::hints({1s, 8}).burst() + 6);
  CHECK(f.suspicions == 0);
}

// By six relays, of which each carries two a second of one asker to one target, and a burst of four (relay_budget.h):
// so a few a second do get through; at the target they do not open.
TEST_CASE("relay-flooder: what relays carry does not open") {
  const Flood f = flood("relay-flooder");
  const std::uint64_t carried = in(f.after, MessageKind::relayed) - in(f.before, MessageKind::relayed);
  CHECK(carried >= 50);
  CHECK(carried <= 6 * (budgets::kRelayedPings.burst() + 2 * 11));
  CHECK(drops(f.after, DropReason::unexpected) - drops(f.before, DropReason::unexpected) >= 50);
  CHECK(f.suspicions == 0);
}

TEST_CASE("relay-flooder: a relay carries twenty a second to one member, whoever asks") {
  AdversaryLab lab(3);
  const auto before = lab.counters(0);
  const auto liar = lab.begin("relay-flooder", by({1}, {0}, 500));
  lab.world.run_for(10s);
  CHECK(liar->acts() >= 4900);
  CHECK(in(lab.counters(0), MessageKind::relayed) - in(before, MessageKind::relayed) <= 11 * 20);
  CHECK(drops(lab.counters(2), DropReason::over_limit) > 4000);
}

TEST_CASE("event-flooder: of one origin, a burst of a hundred events is delivered, and its share of fifty a second") {
  const Flood f = flood("event-flooder");
  CHECK(counter_named(f.after, "events_over_quota") - counter_named(f.before, "events_over_quota") >= 700);
  CHECK(counter_named(f.after, "events_delivered") - counter_named(f.before, "events_delivered") >= 150);
  CHECK(counter_named(f.after, "events_delivered") - counter_named(f.before, "events_delivered") <= 170);
}

// 64 places, 30 s each: without shares, ten streams a second would fill them, and a joiner that knows only this member
// would be refused.
TEST_CASE("stream-flooder: a joiner finds a place all the same") {
  AdversaryLab lab(8);
  const auto liar = lab.begin("stream-flooder", by({1}, {0}, 10));
  lab.world.run_for(10s);
  const auto joiner = lab.world.add(spec("j", {0}));
  lab.world.start(joiner);
  lab.world.run_for(10s);
  CHECK(lab.world.peek(joiner).stats().joined);
  CHECK(lab.world.count(Event::Kind::member_dead) == 0);
  liar->stop();
  CHECK(lab.world.run_until([&] { return lab.world.all_alive(); }, 120s));
}
