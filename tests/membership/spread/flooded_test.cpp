// What a node does otherwise while a member floods it, or about that member: acks, questions for events, syncs.
#include "services/events/budgets.h"
#include "support/counter.h"
#include "support/labs/detector_lab.h"
#include "support/labs/event_lab.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// Refuses the member something three times, as a flood of accusations would.
void refuse(NodeCore& node, Instant now, const NodeId& member) {
  NodeParts& s = CoreAccess::impl(node).state;
  for (int i = 0; i < 3; ++i) {
    s.quotas.admits(now, *s.table.find(member), Channel::accusations, budgets::kAccusations.burst() + 1, true);
  }
}

std::size_t count_acks(bool floods) {
  Fixture f{4};
  f.prove();
  const Message ping = f.blank(MessageKind::ping);
  if (floods) refuse(f.node(), f.now(), f.peer().credential.credential.id);
  const auto acks = [&] { return f.node().stats().counters.messages_out[static_cast<std::size_t>(MessageKind::ack)]; };
  const auto before = acks();
  for (int i = 0; i < 250; ++i) f.node().on_datagram(f.now(), f.peer().endpoint, f.frame(ping));
  return acks() - before;
}

// From when this node knows what nobody else knows until it begins a sync.
Duration time_to_sync(bool is_flooded) {
  sim::World world(62);
  form_cluster(world, 5);
  auto& node = CoreAccess::impl(world.core(0)).state;
  node.verdicts.add({NodeId{std::byte{1}}, Serial{1}, WallTime{}, ""}, Digest{std::byte{7}}, ByteVector(200));
  for (sim::World::Index i = 1; i < 5; ++i) CoreAccess::impl(world.core(i)).state.config.sync_patience = 10min;
  const Instant began = world.now();
  const auto before = node.counters.streams_out;
  while (node.counters.streams_out == before && world.now() < began + 1min) {
    if (is_flooded) refuse(world.core(0), world.now(), world.id(1));
    world.run_for(100ms);
  }
  return world.now() - began;
}

}  // namespace

TEST_CASE("a flooder's pings are answered from the first part of its budget, enough for two last probes") {
  CHECK(count_acks(false) == budgets::pings({1s, 6}).burst() + 1);  // an observer gets some beyond it
  CHECK(count_acks(true) < budgets::pings({1s, 6}).burst() * 2 / 3);
  CHECK(count_acks(true) > 2 * 18);
}

TEST_CASE("of a flooder's missing events the newest four are asked for, twice") {
  EventLab lab;
  NodeParts& s = CoreAccess::impl(lab.f.node()).state;
  s.joined = true;
  s.table.find(lab.id(3))->own_events().begin(Sequence{1});
  refuse(lab.f.node(), lab.f.now(), lab.id(3));
  CHECK(lab.say(3, lab.header(3, 40)));
  CHECK(CoreAccess::impl(lab.f.node()).gaps.size() == 4);
  for (int i = 0; i < 100; ++i) {
    lab.pass(100ms);
    if (i % 10 == 0) refuse(lab.f.node(), lab.f.now(), lab.id(3));
    lab.f.node().on_timer(lab.f.now());
  }
  CHECK(counter_named(lab.counters(), "events_wanted") == 4 * EventGaps::kFloodTries);
  CHECK(CoreAccess::impl(lab.f.node()).gaps.size() == 0);
}

TEST_CASE(
    "an origin that brings too many new events is a flooder, and few of them are kept; nobody else can make it one") {
  constexpr std::size_t kPeer = 1;  // it tells all events
  struct {
    std::size_t origin;
    bool is_old, is_forged, floods;
  } const cases[] = {{kPeer, false, false, true},
                     {kPeer, true, false, false},
                     {3, false, false, false},
                     {3, false, true, false}};
  for (const auto& c : cases) {
    CAPTURE(c.origin);
    CAPTURE(c.is_old);
    EventLab lab;
    const auto& impl = CoreAccess::impl(lab.f.node());
    const auto event = [&](std::uint64_t sequence) {
      EventHeader e = lab.header(c.origin, sequence);
      if (c.is_old) e.at -= 7s;
      return e;
    };
    const std::uint64_t burst = budgets::events({}).burst();
    for (std::uint64_t i = 1; i <= burst; ++i) REQUIRE(lab.say(c.origin, event(i)));
    CHECK(lab.say(4, lab.header(4, 1)));
    CHECK(impl.event_store.size() == burst + 1);
    // An old event belongs to a backlog: it is taken, and not passed on.
    CHECK(lab.tell(lab.sign(event(burst + 1), lab.f.person(c.is_forged ? 2 : c.origin))) == c.is_old);
    CHECK(impl.state.quotas.floods(lab.f.now(), *impl.state.table.find(lab.id(c.origin))) == c.floods);
    CHECK(impl.event_store.size() == (c.floods ? EventGaps::kDoubted + 1 : burst + (c.is_old ? 2 : 1)));
    CHECK_FALSE(impl.events.find(lab.id(c.origin), Sequence{burst}).record.empty());
  }
}

TEST_CASE("a flooder's accusation counts, and is not passed on") {
  for (const bool floods : {false, true}) {
    CAPTURE(floods);
    DetectorLab lab(8);
    const std::size_t subject = 3, accuser = lab.observers_of(subject).front();
    if (floods) refuse(lab.f.node(), lab.f.now(), lab.id(accuser));
    const std::size_t queued = lab.impl.state.queue.size();
    lab.accuse(accuser, subject);
    CHECK(lab.member(subject).evidence().witnesses().size() == 1);
    CHECK(lab.impl.state.queue.size() - queued == (floods ? 0 : 1));
  }
}

TEST_CASE("digests that differ lead to a sync soon, and later while members flood this node") {
  CHECK(time_to_sync(false) < 5s);
  CHECK(time_to_sync(true) > 8s);
}

TEST_CASE("a flooder's old events and those of its other generations are deferred until it stops") {
  EventLab lab;
  lab.move_to_generation(3, 3, 1);
  EventHeader fresh = lab.header(3, 1), former = fresh;
  fresh.generation = Generation{3};
  former.generation = Generation{2};
  former.ttl = 60s;
  EventHeader old = former;
  old.generation = Generation{3};
  old.sequence = Sequence{2};
  old.at -= 6s;
  refuse(lab.f.node(), lab.f.now(), lab.id(3));
  CHECK(lab.say(3, fresh));
  CHECK_FALSE(lab.say(3, former));
  CHECK_FALSE(lab.say(3, old));
  lab.pass(11s);
  CHECK(lab.say(3, former));
  CHECK(lab.say(3, old));
}
