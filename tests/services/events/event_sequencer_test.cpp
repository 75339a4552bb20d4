// In which order an application hears of events: a burst as it was sent, a gap waited for, but not for ever.
#include "services/events/commands.h"
#include "services/events/gateway_names.h"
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
    if (is_event && r.event.id == world.id(origin)) out.push_back(r.delivery.sequence.value);
  }
  return out;
}

struct OrderLab : EventLab {
  static constexpr std::chrono::milliseconds kPatience = 45s;
  // What gossip and the first request have to bring a missing event.
  static constexpr std::chrono::milliseconds kWait = EventGaps::kGrace * 200ms + std::chrono::seconds{2};  // preset lan

  OrderLab() {
    NodeParts& s = CoreAccess::impl(f.node()).state;
    s.joined = true;
    for (std::size_t i = 1; i < 6; ++i) cursors().on_stated(*s.table.find(id(i)), 1);
  }
  EventCursors& cursors() { return CoreAccess::impl(f.node()).events.cursors; }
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
          CHECK(std::is_sorted(told.begin(), told.end()));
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

TEST_CASE("a node that catches up delivers by sending time, also behind another origin's gap") {
  for (const bool has_gap : {false, true}) {
    OrderLab lab;
    lab.is_in_touch = false;
    lab.syncs().on_resume();
    const auto say = [&lab](std::size_t origin, std::uint64_t sequence, const char* name, std::chrono::seconds age) {
      EventHeader event = lab.header(origin, sequence);
      event.name = name;
      event.at -= age;
      CHECK(lab.say(origin, event));
    };
    say(4, 1, "b", 7s);
    say(4, 2, "d", 0s);
    say(3, has_gap ? 2 : 1, "a", 8s);
    say(3, has_gap ? 3 : 2, "c", 6s);
    lab.is_in_touch = true;
    lab.run(has_gap ? OrderLab::kPatience + 1s : OrderLab::kWait + 1s);
    std::string names;
    for (const Told& told : lab.heard) names += told.topic;
    CHECK(names == "abcd");
    CHECK(lab.missed.size() == (has_gap ? 1 : 0));
  }
}

TEST_CASE("the statements of a backlog do not end while they wait behind another origin's download") {
  sim::World world(58);
  form_cluster(world, 6);
  constexpr std::size_t kReader = 5, kSender = 4;
  const auto heard = [&world](std::string_view name) {
    return std::ranges::count_if(world.events(), [name](const auto& r) {
      return r.node == kReader && r.event.kind == Event::Kind::user_event && r.delivery.topic == name;
    });
  };
  REQUIRE(!world.broadcast(kSender, "first", "", 600s));
  world.run_for(5s);
  world.crash(kReader);
  REQUIRE(!world.broadcast(kSender, "large", std::string(1'000'000, 'x'), 600s));
  world.run_for(20s);
  for (std::size_t signer = 0; signer < kSender; ++signer) {
    world.act(signer, [&world](NodeCore& core) {
      return core
          .call(world.now(), BroadcastEvent{"deploy", make_payload(as_bytes("v2")), 20s, EventPolicy::corroborated})
          .value();
    });
  }
  world.run_for(5s);
  world.set_uplink(40'000);
  world.start(kReader);
  world.run_for(35s);
  REQUIRE(heard("large") == 0);
  CHECK(heard("deploy") == 1);
}

TEST_CASE("a stored cursor does not pass the first event after a lost disk if the program has not taken it") {
  OrderLab lab;
  const auto at = [](std::uint64_t generation, std::uint64_t sequence) {
    return EventPosition{Generation{generation}, Sequence{sequence}};
  };
  constexpr std::uint64_t kHolePassed = 2;
  const EventPosition flags = at(0, Deliveries::kBeforeAll.sequence.value + kHolePassed);
  for (const std::uint64_t first_recorded : {1U, 2U}) {
    const NodeId& origin = lab.id(2 + first_recorded);
    lab.cursors().restore({origin, {{flags, at(1, 5)}, {at(2, first_recorded), at(2, 2)}}});
    const bool is_in_time = lab.cursors().lateness_of(origin, at(2, 1)) == EventCursors::Lateness::in_time;
    CHECK(is_in_time == (first_recorded == 2));
  }
}

TEST_CASE("catching up ends after syncs with three different peers, or one wait after the first sync") {
  OrderLab lab;
  for (std::size_t i = 1; i < 6; ++i) lab.tell(lab.f.person(i).core_record, {}, RumorKind::core);
  lab.is_in_touch = false;
  lab.syncs().on_resume();
  lab.run(1s);
  for (const std::size_t peer : {1U, 2U, 2U, 1U}) lab.syncs().on_synced(lab.id(peer));
  lab.run(OrderLab::kWait - 50ms);
  CHECK(lab.syncs().is_catching_up());
  SUBCASE("a third peer") { lab.syncs().on_synced(lab.id(3)); }
  SUBCASE("the time") { lab.run(50ms); }
  CHECK_FALSE(lab.syncs().is_catching_up());
}

TEST_CASE("a newcomer whose seed knew nobody catches up again when another member appears") {
  sim::World world(57);
  form_cluster(world, 1);
  world.start(world.add(spec("first", {0})));
  const NodeParts& state = CoreAccess::impl(world.core(1)).state;
  const SyncProgress& syncs = state.services.get<SyncProgress>();
  REQUIRE(world.run_until([&] { return !syncs.is_catching_up(); }, 1s));
  world.start(world.add(spec("second", {0})));
  CHECK(world.run_until([&] { return syncs.is_catching_up(); }, 1s));
  CHECK(world.run_until([&] { return !syncs.is_catching_up(); }, 1s));
}

TEST_CASE("a long pause makes a node catch up, and a short stall does not") {
  for (const auto pause : {2s, 10s}) {
    sim::World world(56);
    form_cluster(world, 3);
    world.run_for(5s);
    NodeCore& node = world.core(1);
    node.on_timer(CoreAccess::impl(node).state.now + pause);
    CHECK(node.services().get<SyncProgress>().is_catching_up() == (pause == 10s));
  }
}

TEST_CASE("an incomplete order is awaited until its loss is reported, or another event takes its position") {
  for (const bool is_replaced : {false, true}) {
    OrderLab lab;
    EventSequencer& order = CoreAccess::impl(lab.f.node()).order;
    const EventKey key = key_in_store(lab.header(3, 1));
    Delivery orders{{Delivery::Kind::user_event, key.origin, "p3", key.at.generation}, std::string(kRevokedName)};
    orders.sequence = key.at.sequence;
    order.await(orders);
    order.on_drop(key);
    EventHeader statement = lab.header(3, 1);
    statement.policy = EventPolicy::corroborated;
    if (is_replaced) lab.say(3, statement);
    CHECK(order.give_up(key) == !is_replaced);
  }
}

TEST_CASE("the store keeps a waiting event beyond its TTL") {
  OrderLab lab;
  EventHeader ending = lab.header(3, 2);
  ending.at -= ending.ttl + Events::kSkew;
  CHECK(lab.say(3, ending));
  lab.run(OrderLab::kPatience + 2s);
  CHECK(lab.sequences() == OrderLab::Numbers{2});
  CHECK(CoreAccess::impl(lab.f.node()).event_store.size() == 0);
}

TEST_CASE("an old event of a former process waits for its predecessor") {
  OrderLab lab;
  const EventHeader first = lab.header(3, 1), second = lab.header(3, 2);
  lab.move_to_generation(3, 2, 1);
  lab.run(5s);
  CHECK(lab.say(3, second));
  lab.run(OrderLab::kWait - 100ms);
  CHECK(lab.say(3, first));
  lab.run(OrderLab::kWait + 1s);  // the node's sync is still under way
  CHECK(lab.sequences() == OrderLab::Numbers{1, 2});
}

TEST_CASE("a bulletin takes effect at once, and does not hide a gap from its successor") {
  OrderLab lab;
  EventHeader bulletin = lab.header(3, 2);
  bulletin.name = kBulletinName;
  CHECK(lab.say(3, bulletin));
  CHECK(counter_named(lab.counters(), "forwarded_refused") == 1);  // it is empty
  CHECK(lab.say(3, lab.header(3, 3)));
  CHECK(lab.say(3, lab.header(3, 1)));
  CHECK(lab.sequences() == OrderLab::Numbers{1, 3});
  CHECK(counter_named(lab.counters(), "forwarded_refused") == 1);
}

TEST_CASE("a joiner keeps the order although its seed lacks earlier events") {
  sim::World world(52);
  form_cluster(world, 3);
  world.set_reachable([](std::size_t a, std::size_t b) { return a != 2 && b != 2; });
  for (int i = 0; i < 3; ++i) REQUIRE(!world.broadcast(1, "step", "", 600s));
  world.run_for(1s);
  const Rumor last = CoreAccess::impl(world.core(1)).events.find(world.id(1), Sequence{3});
  REQUIRE(offer(world, 2, RumorKind::event, to_vector(last.record)) == IntakeResult::accepted);
  const auto late = world.add(spec("late", {2}));
  world.set_reachable([late](std::size_t a, std::size_t b) { return (a != 2 && b != 2) || a == late || b == late; });
  world.start(late);
  REQUIRE(world.run_until([&] { return told_of(world, late, 1).size() == 3; }, 10s));
  CHECK(told_of(world, late, 1) == OrderLab::Numbers{1, 2, 3});
}

TEST_CASE("a joiner keeps the order although the peers of its first two syncs lack earlier events") {
  sim::World world(54);
  form_cluster(world, 4);
  world.set_reachable([](std::size_t a, std::size_t b) { return a != 1 && b != 1; });
  std::vector<ByteVector> records;
  for (std::uint64_t sequence = 1; sequence <= 2; ++sequence) {
    REQUIRE(!world.broadcast(1, "step", "", 600s));
    records.push_back(to_vector(CoreAccess::impl(world.core(1)).events.find(world.id(1), Sequence{sequence}).record));
  }
  world.crash(1);
  REQUIRE(offer(world, 2, RumorKind::event, records[1]) == IntakeResult::accepted);
  world.run_for(30s);
  const auto late = world.add(spec("late", {0, 2}));
  world.start(late);
  const NodeParts& state = CoreAccess::impl(world.core(late)).state;
  REQUIRE(world.run_until([&] { return state.synced_with.size() == 2; }, 2s));
  REQUIRE(offer(world, late, RumorKind::event, records[0]) == IntakeResult::accepted);
  world.run_for(OrderLab::kWait);
  CHECK(told_of(world, late, 1) == OrderLab::Numbers{1, 2});
}

TEST_CASE("a joiner keeps the order although its seed lacks the events of a former process") {
  sim::World world(55);
  form_cluster(world, 3);
  world.set_reachable([](std::size_t a, std::size_t b) { return a != 1 && b != 1; });
  REQUIRE(!world.broadcast(1, "expired", "", 1s));
  REQUIRE(!world.broadcast(1, "former", "", 600s));
  const ByteVector former = to_vector(CoreAccess::impl(world.core(1)).events.find(world.id(1), Sequence{2}).record);
  world.crash(1);
  world.wipe_disk(1);
  world.set_reachable([](std::size_t, std::size_t) { return true; });
  world.run_for(5s);
  world.start(1);
  world.run_for(5s);
  REQUIRE(!world.broadcast(1, "running", "", 600s));
  world.run_for(30s);
  REQUIRE(told_of(world, 2, 1) == OrderLab::Numbers{1});

  const auto late = world.add(spec("late", {2}));
  world.start(late);
  REQUIRE(world.run_until([&] { return CoreAccess::impl(world.peek(late)).state.synced_with.size() == 2; }, 2s));
  REQUIRE(offer(world, late, RumorKind::event, former) == IntakeResult::accepted);
  REQUIRE(world.run_until([&] { return told_of(world, late, 1).size() == 2; }, 10s));
  CHECK(told_of(world, late, 1) == OrderLab::Numbers{2, 1});
}

TEST_CASE("a joiner waits for expired events only while it catches up") {
  sim::World world(53);
  form_cluster(world, 3);
  REQUIRE(!world.broadcast(1, "step", "", 1s));
  REQUIRE(!world.broadcast(1, "step", "", 600s));
  world.run_for(30s);
  const auto late = world.add(spec("late", {2}));
  world.start(late);
  const NodeParts& state = CoreAccess::impl(world.core(late)).state;
  REQUIRE(world.run_until([&] { return state.synced_with.size() == 2; }, 2s));
  CHECK(told_of(world, late, 1).empty());
  REQUIRE(world.run_until([&] { return state.synced_with.size() == 3; }, 2s));
  CHECK(told_of(world, late, 1) == OrderLab::Numbers{2});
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

TEST_CASE("the first event of a new process waits for the last events of the former one") {
  for (const bool leaves : {true, false}) {
    CAPTURE(leaves);
    OrderLab lab;
    CHECK(lab.say(3, lab.header(3, 1)));
    if (leaves) {
      Core core = decode_core(Bytes(lab.f.person(3).core_record).first(limits::kCoreContent)).value();
      ++core.at.incarnation.value;
      core.leaving = true;
      core.next_event = Sequence{4};
      const auto content = encode_core(core);
      const Signature signature = lab.f.person(3).identity.sign(SignDomain::core, lab.f.cluster(), content);
      lab.tell(join_record(content, signature), {}, RumorKind::core);
    }
    lab.move_to_generation(3, 2, 1);
    EventHeader first = lab.header(3, 1);
    first.generation = Generation{2};
    CHECK(lab.say(3, first));
    CHECK(lab.say(3, lab.header(3, 3)));
    CHECK(lab.say(3, lab.header(3, 2)));
    if (!leaves) {  // only a leave names the last event
      CHECK(lab.sequences() == OrderLab::Numbers{1, 2, 3});
      lab.run(std::chrono::duration_cast<std::chrono::milliseconds>(EventCursors::kRestartWait) + 250ms);
    }
    CHECK(lab.sequences() == OrderLab::Numbers{1, 2, 3, 1});
  }
}

TEST_CASE("a gap is waited for until recovery gives up, and its event is not delivered afterwards") {
  OrderLab lab;
  EventHeader first = lab.header(3, 1);
  first.ttl = 1h;
  CHECK(lab.say(3, lab.header(3, 2)));
  lab.run(OrderLab::kPatience - 100ms);
  CHECK(lab.heard.empty());
  CHECK(lab.missed.empty());
  lab.run(500ms);
  CHECK(lab.sequences() == OrderLab::Numbers{2});
  CHECK(lab.say(3, lab.header(3, 3)));
  CHECK_FALSE(lab.say(3, first));
  lab.run(20s);
  CHECK(lab.sequences() == OrderLab::Numbers{2, 3});
  CHECK(lab.missed.size() == 1);
}

TEST_CASE("a node that is cut off does not give up a gap while the waiting event lives") {
  OrderLab lab;
  EventHeader first = lab.header(3, 1), second = lab.header(3, 2);
  first.ttl = second.ttl = 1h;
  CHECK(lab.say(3, second));
  lab.is_in_touch = false;
  lab.run(2 * OrderLab::kPatience);
  CHECK(lab.say(3, first));
  lab.run(OrderLab::kWait + 1s);
  CHECK(lab.sequences() == OrderLab::Numbers{1, 2});
  CHECK(lab.missed.empty());
}

TEST_CASE("a thief's later generation does not block the owner's events") {
  OrderLab lab;
  EventHeader stolen = lab.header(3, 1);
  stolen.generation = Generation{1'000};
  stolen.at -= 6s;
  CHECK(lab.say(3, stolen));
  CHECK(lab.say(3, lab.header(3, 1)));
  CHECK(lab.heard.size() == 2);
}

TEST_CASE("attack: an origin that skips numbers is named at a limited rate, and nobody else is") {
  OrderLab lab;
  for (std::uint64_t i = 1; i <= 40; ++i) {
    CHECK(lab.say(3, lab.header(3, 2 * i)));
    lab.run(500ms);
  }
  lab.run(OrderLab::kPatience + 15s);
  CHECK(lab.heard.size() == 40);
  CHECK(lab.missed.size() == 3);  // at the first loss, and 10 and 20 s later
  for (const std::string& reason : lab.missed) CHECK(reason.starts_with("missed events of p3"));
}

TEST_CASE("a query waits for half of its timeout at most, and makes no event late") {
  OrderLab lab;
  CHECK(lab.say(3, lab.header(3, 2)));
  EventHeader query = lab.header(3, 3);
  query.policy = EventPolicy::question;
  query.ttl = 2s;
  CHECK(lab.say(3, query));
  const auto is_passed = [&] {
    return CoreAccess::impl(lab.f.node()).deliveries.has(lab.id(3), key_in_store(query).at);
  };
  lab.run(900ms);
  CHECK_FALSE(is_passed());
  lab.run(100ms);
  CHECK(is_passed());
  CHECK(lab.say(3, lab.header(3, 1)));
  CHECK(lab.sequences() == OrderLab::Numbers{1, 2});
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

TEST_CASE("no event is delivered out of turn, however many wait") {
  OrderLab lab;
  for (const std::size_t origin : {2U, 3U, 4U, 5U}) {
    for (std::uint64_t sequence = 2; sequence <= 90; ++sequence) CHECK(lab.say(origin, lab.header(origin, sequence)));
  }
  CHECK(lab.heard.empty());
  CHECK(lab.say(4, lab.header(4, 1)));
  CHECK(lab.heard.size() == 90);
  CHECK(std::ranges::is_sorted(lab.sequences()));
}

TEST_CASE("a live event in a hole of a record without a cursor is reported as missed") {
  OrderLab lab;
  const EventPosition second = key_in_store(lab.header(3, 2)).at;
  lab.cursors().restore({lab.id(3), {{second, second}}});
  CHECK_FALSE(lab.say(3, lab.header(3, 1)));
  CHECK(lab.missed.size() == 1);
}
