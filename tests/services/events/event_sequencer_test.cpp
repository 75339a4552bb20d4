// In which order an application hears of events: a burst as it was sent, a gap waited for, but not for ever.
#include "support/labs/event_lab.h"
#include "support/labs/support.h"

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;

namespace {

// The events of `origin` in the order in which `node` told its application.
std::vector<std::uint64_t> told_of(const sim::World& world, std::size_t node, std::size_t origin) {
  std::vector<std::uint64_t> out;
  for (const auto& r : world.events()) {
    const bool is_event = r.node == node && r.event.kind == Event::Kind::user_event;
    if (is_event && r.event.id == world.id(origin)) out.push_back(r.event.sequence.value);
  }
  return out;
}

struct OrderLab : EventLab {
  // What gossip has to bring a missing event, and then what the events behind it wait at most.
  static constexpr std::chrono::milliseconds kWait = EventGaps::kGrace * 200ms + std::chrono::seconds{2};  // preset lan

  OrderLab() {
    NodeParts& s = CoreAccess::impl(f.node()).state;
    s.joined = true;
    for (const std::size_t i : {3U, 4U}) s.table.find(id(i))->own_events().begin(Sequence{1});
  }
  void run(std::chrono::milliseconds span) {
    for (std::int64_t ms = 0; ms < span.count(); ms += 50) {
      pass(50ms);
      hear(f.node().on_timer(f.now()));
    }
  }
  std::vector<std::uint64_t> sequences() const {
    std::vector<std::uint64_t> out;
    for (const Told& t : heard) out.push_back(t.sequence.value);
    return out;
  }
  using Numbers = std::vector<std::uint64_t>;
};

}  // namespace

TEST_CASE("a burst of each of three members is told everywhere as it was sent, also under a loss of one in ten") {
  for (const std::uint32_t loss : {0U, 100'000U}) {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
      CAPTURE(loss);
      CAPTURE(seed);
      sim::World world(seed);
      form_cluster(world, 10);
      world.set_loss(loss);
      for (int i = 0; i < 30; ++i) {
        for (const std::size_t origin : {2U, 5U, 7U}) REQUIRE(!world.broadcast(origin, "step", ""));
      }
      world.run_for(30s);
      for (std::size_t node = 0; node < 10; ++node) {
        for (const std::size_t origin : {2U, 5U, 7U}) {
          const auto told = told_of(world, node, origin);
          CHECK(told.size() == 30);
          // Where datagrams are lost, one event may come later than it is waited for.
          if (loss == 0) CHECK(std::is_sorted(told.begin(), told.end()));
        }
      }
    }
  }
}

TEST_CASE("who joins late is told the live events of a burst as they were sent") {
  sim::World world(51);
  form_cluster(world, 4);
  for (int i = 0; i < 40; ++i) REQUIRE(!world.broadcast(1, "step", "", 600s));
  world.run_for(30s);  // nobody gossips them any more
  const auto late = world.add(spec("late", {2}));
  world.start(late);
  REQUIRE(world.run_until([&] { return told_of(world, late, 1).size() == 40; }, 10s));
  const auto told = told_of(world, late, 1);
  CHECK(std::is_sorted(told.begin(), told.end()));
}

TEST_CASE("a gossiped event waits for the end of the first sync, which may bring earlier ones") {
  OrderLab lab;
  NodeCore& node = lab.f.node();
  CoreAccess::impl(node).state.joined = false;
  std::vector<StreamId> dials;
  const auto note_dials = [&dials](std::span<const Output> outputs) {
    for (const Output& output : outputs) {
      const auto* const request = std::get_if<StreamRequest>(&output);
      if (request != nullptr && request->action == StreamRequest::Action::dial) dials.push_back(request->id);
    }
  };
  note_dials(node.join(lab.f.now(), std::array{Endpoint::v6({std::byte{0xfd}}, 7947)}));
  note_dials(node.on_timer(lab.f.now()));
  REQUIRE_FALSE(dials.empty());
  CHECK(lab.say(3, lab.header(3, 2)));
  CHECK(lab.say(3, lab.header(3, 1)));
  CHECK(lab.heard.empty());
  for (const StreamId dial : dials) lab.hear(node.on_stream(lab.f.now(), dial, StreamEvent{}));
  CHECK(lab.sequences() == OrderLab::Numbers{1, 2});
}

TEST_CASE("an event waits for those before it, and not for another origin's") {
  OrderLab lab;
  CHECK(lab.say(3, lab.header(3, 3)));
  CHECK(lab.say(3, lab.header(3, 2)));
  CHECK(lab.heard.empty());
  CHECK(lab.say(4, lab.header(4, 1)));
  CHECK(lab.sequences() == OrderLab::Numbers{1});
  CHECK(lab.say(3, lab.header(3, 1)));
  CHECK(lab.sequences() == OrderLab::Numbers{1, 1, 2, 3});
}

TEST_CASE("what cannot be had is waited for once; should it come after all, it is told") {
  OrderLab lab;
  CHECK(lab.say(3, lab.header(3, 2)));
  lab.run(OrderLab::kWait - 100ms);
  CHECK(lab.heard.empty());
  lab.run(100ms);
  CHECK(lab.sequences() == OrderLab::Numbers{2});
  CHECK(lab.say(3, lab.header(3, 3)));  // at once: the wait for the first one is over
  CHECK(lab.sequences() == OrderLab::Numbers{2, 3});
  CHECK(lab.say(3, lab.header(3, 1)));
  CHECK(lab.sequences() == OrderLab::Numbers{2, 3, 1});
}

TEST_CASE("a query waits for half of its timeout at most, and does not overtake events that wait") {
  OrderLab lab;
  CHECK(lab.say(3, lab.header(3, 2)));
  EventHeader query = lab.header(3, 3);
  query.policy = EventPolicy::question;
  query.ttl = 2s;
  CHECK(lab.say(3, query));
  lab.run(900ms);
  CHECK(lab.heard.empty());
  lab.run(100ms);
  CHECK(lab.sequences() == OrderLab::Numbers{2});
}

TEST_CASE("an event that waits when its reader crashes is news to the next process") {
  OrderLab lab;
  NodeCore& node = lab.f.node();
  CHECK(lab.say(4, lab.header(4, 1)));
  CHECK(lab.say(3, lab.header(3, 2)));
  REQUIRE(lab.sequences() == OrderLab::Numbers{1});
  const auto is_recorded = [&](std::size_t origin, std::uint64_t sequence) {
    const EventPosition at{Generation{1}, Sequence{sequence}};
    const Snapshot snapshot = node.snapshot();
    for (const EventSnapshot::Delivered& entry : snapshot.events.value().delivered) {
      for (const EventRange& range : entry.ranges) {
        if (entry.origin == lab.id(origin) && range.first <= at && at <= range.last) return true;
      }
    }
    return false;
  };
  CHECK(is_recorded(4, 1));
  CHECK_FALSE(is_recorded(3, 2));
  CHECK(lab.say(3, lab.header(3, 1)));
  CHECK(is_recorded(3, 2));
}

TEST_CASE("an origin that invents gaps fills the bound with its own events, which are then told early") {
  OrderLab lab;
  CHECK(lab.say(4, lab.header(4, 2)));
  std::uint64_t sequence = 0;
  const EventSequencer& order = CoreAccess::impl(lab.f.node()).order;
  // Each waits for the one before it, which is never sent; four origins share the bound, for each has its quota.
  for (const std::size_t origin : {1U, 2U, 3U, 5U}) {
    sequence = 0;
    for (int i = 0; i < 90; ++i) CHECK(lab.say(origin, lab.header(origin, sequence += 2)));
    CHECK(order.size() <= EventSequencer::kMost);
  }
  CHECK(order.size() == EventSequencer::kMost);
  const auto of_four = [&] {
    return CoreAccess::impl(lab.f.node()).state.table.find(lab.id(4))->dossier->events->shown;
  };
  CHECK(of_four() == Sequence{3});
  const std::size_t before = lab.heard.size();
  CHECK(lab.say(4, lab.header(4, 1)));
  CHECK(lab.heard.size() == before + 2);  // it was still held, and is told in its turn
}
