// Which events a node takes, rumor by rumor, from an authenticated peer that lies; which it holds, asks for and
// answers.
#include "services/events/budgets.h"
#include "support/counter.h"
#include "support/labs/event_lab.h"
#include "support/open_frame.h"

#include <algorithm>
#include <set>

using namespace quorumor;
using namespace quorumor::test;
using Lab = EventLab;

static IntakeResult offer_event(Events& events, const Rumor& rumor) {
  RumorOffer offer{rumor, nullptr, {}};
  return events.on_rumor(offer);
}

TEST_CASE("a genuine event is told once, whoever brings it however often") {
  Lab lab;
  const EventHeader e = lab.header(3, 1, "hello");
  CHECK(lab.say(3, e, "hello"));
  const auto checks = lab.counters().signature_checks;
  for (int i = 0; i < 5; ++i) CHECK(!lab.say(3, e, "hello"));
  CHECK(lab.counters().signature_checks == checks);  // what is known is not verified again
  CHECK(counter_named(lab.counters(), "events_delivered") == 1);
}

TEST_CASE("a sequence is taken only by what its origin signed") {
  Lab lab;
  EventHeader e = lab.header(3, 1, "hello");
  CHECK(!lab.tell(lab.sign(e, lab.f.person(2)), "hello"));  // somebody else's signature
  CHECK(lab.counters().rumors_bad_signature == 1);
  ByteVector bent = lab.sign(e, lab.f.person(3));
  bent[60] ^= std::byte{1};
  CHECK(!lab.tell(bent, "hello"));
  CHECK(lab.say(3, e, "hello"));  // none of it has used the sequence up
}

TEST_CASE("the payload is the one that was signed") {
  Lab lab;
  const EventHeader e = lab.header(3, 1, "hello");
  const auto checks = lab.counters().signature_checks;
  CHECK(!lab.say(3, e, "hellO"));
  CHECK(!lab.say(3, e, "hello!"));
  CHECK(!lab.say(3, e, ""));
  CHECK(lab.counters().signature_checks == checks);
  CHECK(lab.counters().rumors_refused == 3);
  CHECK(lab.say(3, e, "hello"));
  EventHeader odd = lab.header(3, 2, "hello");
  odd.payload_size = 4;  // what its origin signed contradicts itself
  CHECK(!lab.say(3, odd, "hello"));
  CHECK(lab.counters().rumors_refused == 4);
}

TEST_CASE("of itself a node takes no event from others, whoever signed it") {
  Lab lab;
  EventHeader e = lab.header(0, 1);
  e.generation = lab.f.node().stats().generation;
  const auto checks = lab.counters().signature_checks;
  CHECK(!lab.say(0, e));
  CHECK(lab.counters().signature_checks == checks);
}

TEST_CASE("after an older snapshot, only events that its writer cannot have delivered are news") {
  Lab lab;
  lab.move_to_generation(3, 2, 10);
  lab.move_to_generation(4, 2, 1);
  Snapshot snapshot;
  snapshot.windows.push_back({lab.id(4), Generation{2}, {Sequence{1}, Sequence{7}, {1U << 7}}});
  snapshot.windows.push_back({NodeId{}, Generation{1}, {}});  // of an unknown member
  CoreAccess::impl(lab.f.node()).events.restore(snapshot);
  const auto say = [&](std::size_t origin, std::uint64_t generation, std::uint64_t sequence) {
    EventHeader e = lab.header(origin, sequence);
    e.generation = Generation{generation};
    return lab.say(origin, e);
  };
  CHECK(!say(3, 1, 20));
  CHECK(!say(3, 2, 9));
  CHECK(counter_named(lab.counters(), "events_too_old") == 2);
  CHECK(say(3, 2, 10));
  CHECK(!say(4, 2, 7));
  CHECK(say(4, 2, 6));
  CHECK(say(4, 2, 8));
}

TEST_CASE("an event is for its time, and five seconds for clocks that differ") {
  Lab lab;
  lab.pass(100s);
  struct Case {
    std::chrono::milliseconds age;  // against our clock; its TTL is 10 s
    bool told;
  };
  static constexpr Case kCases[] = {{0ms, true},       {9'999ms, true},  {15'000ms, true},  {15'001ms, false},
                                    {99'000ms, false}, {-5'000ms, true}, {-5'001ms, false}, {-3'600'000ms, false}};
  std::uint64_t sequence = 1, out_of_time = 0;
  for (const Case& c : kCases) {
    CAPTURE(c.age.count());
    EventHeader e = lab.header(3, sequence++);
    e.at = lab.wall() - c.age;
    CHECK(lab.say(3, e) == c.told);
    out_of_time += c.told ? 0 : 1;
  }
  CHECK(counter_named(lab.counters(), "events_out_of_time") == out_of_time);
  CHECK(lab.counters().rumors_refused == 0);  // whoever passed it on may have another clock
}

TEST_CASE("an event of an earlier generation counts; a fresh one of a later generation or serial waits for that") {
  Lab lab;
  lab.move_to_generation(3, 5, 1);
  lab.run(2s);  // the wait after a restart (event_cursors.h)
  EventHeader e = lab.header(3, 1);
  e.generation = Generation{4};
  CHECK(lab.say(3, e));
  CHECK(!lab.say(3, e));
  lab.heard.clear();
  e.generation = Generation{6};  // a claim that we have not seen
  CHECK(!lab.say(3, e));
  CHECK(lab.counters().rumors_orphaned == 1);
  e.generation = Generation{5};
  e.serial = Serial{2};
  CHECK(!lab.say(3, e));
  CHECK(lab.counters().rumors_orphaned == 2);
  e.serial = Serial{0};  // an older one of the same key counts
  CHECK(lab.say(3, e));
  REQUIRE(lab.heard.size() == 1);
  lab.move_to_generation(3, 6, 1);  // the same sequence in the next life is another event: it has waited for this
  lab.run(2s);
  CHECK(lab.heard.size() == 2);
  CHECK(lab.heard.back().sequence == Sequence{1});
  e.generation = Generation{6};
  CHECK(!lab.say(3, e));  // once
}

TEST_CASE("a live event counts although its origin's claim names a later sequence") {
  Lab lab;
  lab.move_to_generation(3, 2, 100);
  const auto say = [&](std::uint64_t sequence) {
    EventHeader e = lab.header(3, sequence);
    e.generation = Generation{2};
    return lab.say(3, e);
  };
  CHECK(say(99));
  CHECK(!say(99));
  CHECK(say(100));
  CHECK(say(300));
  lab.tell(lab.f.person(3).core_record, {}, RumorKind::core);  // an older core changes nothing
  CHECK(say(200));
}

TEST_CASE("a newer core of the same process does not make live events history") {
  Lab lab;
  CHECK(lab.say(3, lab.header(3, 5)));
  Core core = decode_core(Bytes(lab.f.person(3).core_record).first(limits::kCoreContent)).value();
  core.at.incarnation = Incarnation{2};
  core.next_event = Sequence{257};
  const auto content = encode_core(core);
  const Signature s = lab.f.person(3).identity.sign(SignDomain::core, lab.f.cluster(), content);
  lab.tell(join_record(content, s), {}, RumorKind::core);
  CHECK(!lab.say(3, lab.header(3, 5)));
  CHECK(lab.say(3, lab.header(3, 256)));
}

TEST_CASE("an event that needs a quorum is taken, and not delivered on one member's word") {
  Lab lab;
  EventHeader e = lab.header(3, 1);
  e.policy = EventPolicy::corroborated;
  CHECK(!lab.say(3, e));
  CHECK(lab.counters().rumors_refused == 0);
  CHECK(lab.say(3, lab.header(3, 2)));  // the next one does not wait for it
}

TEST_CASE("an origin has its rate; what is over is dropped, counted, and costs nobody else") {
  Lab lab;
  std::uint64_t sequence = 0;
  std::size_t heard = 0;
  for (int i = 0; i < 150; ++i) heard += lab.say(3, lab.header(3, ++sequence)) ? 1 : 0;
  CHECK(heard == budgets::events({}).burst());
  CHECK(counter_named(lab.counters(), "events_over_quota") == 50);
  CHECK(lab.counters().rumors_refused == 0);
  CHECK(lab.say(4, lab.header(4, 1)));
  lab.pass(1000ms);
  heard = 0;
  for (int i = 0; i < 50; ++i) heard += lab.say(3, lab.header(3, ++sequence)) ? 1 : 0;
  CHECK(heard == 10);
  lab.pass(100ms);
  CHECK(lab.say(3, lab.header(3, budgets::events({}).burst() + 1)));  // dropped is not taken: it may come again
}

TEST_CASE("a forger cannot use up an origin's rate") {
  Lab lab;
  for (std::uint64_t i = 1; i <= 500; ++i) lab.tell(lab.sign(lab.header(3, i), lab.f.person(2)));
  CHECK(counter_named(lab.counters(), "events_over_quota") == 0);
  lab.pass(10s);  // the peer that told them is believed again
  for (std::uint64_t i = 1; i <= budgets::events({}).burst(); ++i) CHECK(lab.say(3, lab.header(3, i)));
}

TEST_CASE("two events under one sequence are a conflict; what was told first stays") {
  Lab lab;
  EventHeader e = lab.header(3, 1, "one");
  CHECK(lab.say(3, e, "one"));
  e = lab.header(3, 1, "two");
  CHECK(!lab.tell(lab.sign(e, lab.f.person(2)), "two"));  // forged: no conflict of the origin's
  CHECK(lab.counters().conflicts == 0);
  CHECK(!lab.say(3, e, "two"));
  CHECK(lab.counters().conflicts == 1);
}

// --- what is missing, wanted and held ---

namespace {

// The peer's side of the wire: what the node sent to it in answer to one message.
std::vector<Message> answers(Lab& lab, const Message& message, std::vector<ByteVector>& storage) {
  const Person& peer = lab.f.peer();
  Links links(lab.f.cluster(), peer.credential.credential.id, SessionKey::from_bytes(peer.session_secret));
  const auto own = lab.f.node().snapshot().members.front().core;
  const Core core = decode_core(Bytes(own).first(limits::kCoreContent)).value();
  links.put(core.id, core.session_key);
  std::vector<Message> out;
  for (const Output& o : lab.f.node().on_datagram(lab.f.now(), peer.endpoint, lab.f.frame(message))) {
    const auto* t = std::get_if<Transmit>(&o);
    if (t == nullptr) continue;
    storage.emplace_back(limits::kDatagram);
    const auto opened = test::open_frame(links, lab.f.ring(), t->datagram, storage.back());
    REQUIRE(opened.has_value());
    out.emplace_back();
    REQUIRE(decode_message(opened.value().plain, out.back()).has_value());
  }
  return out;
}

}  // namespace

TEST_CASE("an event of somebody unknown is asked for again, after who it is") {
  Lab lab;
  EventHeader e = lab.header(3, 77);
  e.origin[5] ^= std::byte{1};
  const ByteVector record = lab.sign(e, lab.f.person(3));
  Message m = lab.f.blank(MessageKind::want);
  m.rumors.push_back({RumorKind::event, record, {}});
  std::vector<ByteVector> storage;
  const auto out = answers(lab, m, storage);
  REQUIRE(out.size() == 1);
  REQUIRE(out[0].wants.size() == 3);
  const RumorKind kinds[] = {RumorKind::credential, RumorKind::core, RumorKind::event};
  const std::uint64_t coordinates[] = {0, 0, 77};
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(out[0].wants[i].kind == kinds[i]);
    CHECK(out[0].wants[i].id == e.origin);
    CHECK(out[0].wants[i].coordinate == coordinates[i]);
  }
}

TEST_CASE("a wanted event is answered with itself while it is held") {
  Lab lab;
  const EventHeader e = lab.header(3, 5, "hello");
  REQUIRE(lab.say(3, e, "hello"));
  std::vector<ByteVector> storage;
  Message want = lab.f.blank(MessageKind::want);
  want.wants.push_back({RumorKind::event, lab.id(3), 5});
  const auto out = answers(lab, want, storage);
  REQUIRE(out.size() == 1);
  REQUIRE(out[0].rumors.size() == 1);
  CHECK(out[0].rumors[0].kind == RumorKind::event);
  CHECK(equal(out[0].rumors[0].record, lab.sign(e, lab.f.person(3))));
  CHECK(as_text(out[0].rumors[0].payload) == "hello");
  want.wants.front().coordinate = 6;
  CHECK(answers(lab, want, storage).empty());
}

TEST_CASE("live events: an origin that exceeds its share has new events deferred, and nothing held is dropped") {
  Lab lab;
  Events& events = CoreAccess::impl(lab.f.node()).events;
  const auto offer = [&](std::size_t origin, std::uint64_t sequence, std::chrono::milliseconds ttl) {
    EventHeader e = lab.header(origin, sequence);
    e.at -= 6s;
    e.ttl = ttl;
    return offer_event(events, {RumorKind::event, lab.sign(e, lab.f.person(origin)), {}}) == IntakeResult::accepted;
  };
  REQUIRE(offer(3, 1, 60s));
  for (std::uint64_t i = 2; i <= EventStore::kOfOrigin; ++i) REQUIRE(offer(3, i, 1h));
  lab.pass(10s);
  lab.f.node().on_timer(lab.f.now());
  CHECK(!offer(3, 5000, 1h));
  CHECK(!events.find(lab.id(3), Sequence{1}).record.empty());
  CHECK(offer(4, 1, 1h));
  lab.pass(60s);
  lab.f.node().on_timer(lab.f.now());
  CHECK(offer(3, 5000, 1h));
}

TEST_CASE("a backlog is allowed once: events with short TTLs do not renew the allowance") {
  Lab lab;
  Events& events = CoreAccess::impl(lab.f.node()).events;
  std::uint64_t sequence = 0;
  const auto flood = [&] {
    for (std::size_t taken = 0;; ++taken) {
      EventHeader e = lab.header(3, ++sequence);
      e.at -= 6s;
      if (offer_event(events, {RumorKind::event, lab.sign(e, lab.f.person(3)), {}}) != IntakeResult::accepted)
        return taken;
    }
  };
  CHECK(flood() == EventStore::kOfOrigin);
  lab.pass(70s);
  lab.f.node().on_timer(lab.f.now());
  REQUIRE(events.store.size() == 0);
  CHECK(flood() == 700);  // ten a second
}

TEST_CASE("live events: one that was signed while clocks were ahead ends with its TTL, not with the jump") {
  Lab lab;
  Events& events = CoreAccess::impl(lab.f.node()).events;
  lab.f.node().set_wall_clock(lab.f.now(), lab.wall() + 1h);
  EventHeader e = lab.header(3, 1);
  e.at = lab.wall() + 1h;
  REQUIRE(lab.say(3, e));
  lab.f.node().set_wall_clock(lab.f.now(), lab.wall());
  lab.pass(9s);
  CHECK(events.store.size() == 1);
  lab.pass(7s);
  lab.f.node().on_timer(lab.f.now());
  CHECK(events.store.size() == 0);
}

TEST_CASE("an event in flight survives a step back of the clock, for 30 s") {
  Lab lab;
  const WallTime ahead = lab.wall() + 1h;
  const auto say = [&](std::size_t origin, WallTime at, std::chrono::milliseconds ttl = 60s) {
    EventHeader e = lab.header(origin, 1);
    e.at = at;
    e.ttl = ttl;
    return lab.say(origin, e);
  };
  lab.f.node().set_wall_clock(lab.f.now(), ahead);
  lab.f.node().on_timer(lab.f.now());
  lab.f.node().set_wall_clock(lab.f.now(), lab.wall());
  lab.pass(2s);
  CHECK_FALSE(say(3, ahead + 6s));
  CHECK_FALSE(say(3, ahead - 6s));
  CHECK(say(3, ahead));
  lab.pass(14s);
  CHECK_FALSE(say(2, ahead, 10s));
  lab.pass(15s);
  CHECK_FALSE(say(2, ahead));
  CHECK(say(2, lab.wall()));
}

TEST_CASE("live events: in a full store the largest origin makes room, and this node's own share shrinks") {
  Lab lab;
  EventStore& store = CoreAccess::impl(lab.f.node()).event_store;
  const NodeParts& state = CoreAccess::impl(lab.f.node()).state;
  const ByteVector record = lab.sign(lab.header(3, 1), lab.f.person(3));
  const auto id = [&](unsigned origin) { return origin == 0 ? state.id() : NodeId{static_cast<std::byte>(origin)}; };
  const auto fill = [&](unsigned origin, std::uint64_t count) {
    HeldCredential held(state.self->credential->whole(), state.self->credential->record);
    held.credential.id = id(origin);
    const Shared<HeldCredential> credential(std::move(held));
    EventHeader e = lab.header(3, 0);
    e.origin = id(origin);
    for (e.sequence.value = 1; e.sequence.value <= count; ++e.sequence.value) {
      if (!store.has_room(e.origin)) return false;
      store.add(*store.open(credential), e, {RumorKind::event, record, {}});
    }
    return true;
  };
  CoreAccess::impl(lab.f.node()).state.live = 512;
  REQUIRE(fill(0, EventStore::kMost / 2 / 512));
  CHECK(!store.is_share_full(EventPolicy::origin_signed));
  unsigned origin = 1;
  while (store.size() < EventStore::kMost / 2) REQUIRE(fill(origin++, EventStore::kOfOrigin));
  CHECK(store.is_share_full(EventPolicy::origin_signed));
  while (fill(origin, EventStore::kOfOrigin)) ++origin;
  CHECK(fill(200, 100));
  CHECK(store.size() == EventStore::kMost);
  CHECK(store.origin(id(200))->events.size() == 100);
  CHECK(store.origin(id(0))->events.size() == EventStore::kMost / 2 / 512);
  CHECK(store.find({id(1), {Generation{1}, Sequence{1}}}) == nullptr);
}

// --- the record of deliveries ---

namespace {

struct RecordLab : EventLab {
  Deliveries record{CoreAccess::impl(f.node()).state};  // apart from the node's own

  static EventPosition at(std::uint64_t generation, std::uint64_t sequence) {
    return {Generation{generation}, Sequence{sequence}};
  }
  void wait(Duration span) {
    pass(std::chrono::duration_cast<std::chrono::milliseconds>(span));
    CoreAccess::impl(f.node()).begin(f.now());
    record.on_timer();
    CoreAccess::impl(f.node()).deliveries.on_timer();
  }
};

}  // namespace

TEST_CASE("deliveries: any order of positions is recorded exactly, in as few ranges as possible") {
  RecordLab lab;
  std::set<EventPosition> model;
  for (std::uint64_t step = 0; step < 202; ++step) {
    const EventPosition next = lab.at(1 + step % 2, 1 + step * 37 % 101);
    lab.record.add(lab.id(3), next);
    model.insert(next);
    for (std::uint64_t i = 0; i < 208; ++i) {
      const EventPosition each = lab.at(1 + i % 2, i / 2);
      REQUIRE(lab.record.has(lab.id(3), each) == model.contains(each));
    }
  }
  CHECK(lab.record.ranges() == 2);
}

TEST_CASE("deliveries: beyond its bound an origin loses its oldest gaps, and nothing is forgotten") {
  RecordLab lab;
  constexpr std::uint64_t kCount = EventSnapshot::kRangesOfOrigin + 10;
  for (std::uint64_t i = 1; i <= kCount; ++i) lab.record.add(lab.id(3), lab.at(1, 2 * i));
  CHECK(lab.record.ranges() == EventSnapshot::kRangesOfOrigin);
  for (std::uint64_t i = 1; i <= kCount; ++i) REQUIRE(lab.record.has(lab.id(3), lab.at(1, 2 * i)));
  CHECK(lab.record.has(lab.id(3), lab.at(1, 21)));
  CHECK(!lab.record.has(lab.id(3), lab.at(1, 23)));
}

TEST_CASE("deliveries: the record outlives the longest TTL; then one range stays for a member, none for others") {
  RecordLab lab;
  const NodeId forgotten{};
  for (const NodeId& origin : {lab.id(3), forgotten}) {
    for (const std::uint64_t sequence : {2U, 4U}) lab.record.add(origin, lab.at(1, sequence));
  }
  lab.record.add(lab.id(3), lab.at(999, 1));  // a generation that its claim never reaches
  lab.wait(kEventTtlMax + 2 * Events::kSkew);
  CHECK(lab.record.ranges() == 5);
  lab.wait(10min);
  CHECK(lab.record.ranges() == 1);
  CHECK(lab.record.origins() == 1);
  CHECK(lab.record.has(lab.id(3), lab.at(1, 4)));
  CHECK(!lab.record.has(lab.id(3), lab.at(1, 5)));
}

TEST_CASE("deliveries: setting the wall clock back does not repeat an event") {
  RecordLab lab;
  const EventHeader e = lab.header(3, 1);
  REQUIRE(lab.say(3, e));
  lab.wait(3h);
  lab.f.node().set_wall_clock(lab.f.now(), e.at);
  const ByteVector record = lab.sign(e, lab.f.person(3));
  CHECK(offer_event(CoreAccess::impl(lab.f.node()).events, {RumorKind::event, record, {}}) == IntakeResult::accepted);
  CHECK(counter_named(lab.counters(), "events_delivered") == 1);
}

TEST_CASE("an event of a forgotten member is taken only with a credential that the authority has signed") {
  Lab lab;
  auto& impl = CoreAccess::impl(lab.f.node());
  REQUIRE(lab.say(4, lab.header(4, 1)));
  impl.forget(*impl.state.table.find(lab.id(3)));
  CHECK(!lab.say(3, lab.header(3, 1)));
  ByteVector forged = lab.f.person(3).credential_record;
  forged.back() ^= std::byte{1};
  lab.tell(forged, {}, RumorKind::credential);
  CHECK(!lab.say(3, lab.header(3, 1)));
  lab.tell(lab.f.person(3).credential_record, {}, RumorKind::credential);
  CHECK(lab.say(3, lab.header(3, 1)));
  CHECK(!lab.tell(lab.sign(lab.header(3, 2), lab.f.person(2))));
  CHECK(impl.state.table.find(lab.id(3)) == nullptr);
}
