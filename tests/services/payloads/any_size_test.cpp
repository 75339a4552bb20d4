// Events with large payloads keep the promises of small ones: arrival, order, and an orderly stop.
#include "membership/spread/zone_lab.h"
#include "membership/table/member_log.h"
#include "services/events/commands.h"
#include "services/events/events.h"
#include "services/payloads/payload_lab.h"

#include <algorithm>
#include <string>
#include <vector>

namespace quorumor::test {
namespace {

struct SizeLab : PayloadLab {
  using PayloadLab::PayloadLab;
  std::vector<std::string> sent;

  // The event's name is its number. Waits while the rate limit refuses.
  void send_event(Index from, std::size_t size, std::chrono::milliseconds ttl = 10min) {
    const std::string name = std::to_string(sent.size());
    std::string payload = *sample_payload(size);
    payload.replace(0, name.size(), name);
    while (const auto error = world.broadcast(from, name, payload, ttl)) {
      REQUIRE(error == BroadcastError::too_fast);
      world.run_for(100ms);
    }
    sent.push_back(name);
  }
  std::vector<std::string> delivered(Index node) const {
    std::vector<std::string> names;
    for (const sim::Recorded& r : world.events()) {
      if (r.node == node && r.event.kind == Event::Kind::user_event) names.push_back(r.delivery.topic);
    }
    return names;
  }
  bool gets(Index node, std::size_t events, Duration limit) {
    return world.run_until([&] { return delivered(node).size() >= events; }, limit);
  }
  void stop(Index node) {
    const std::size_t before = world.count(Event::Kind::left);
    world.leave(node);
    REQUIRE(world.run_until([&] { return world.count(Event::Kind::left) > before; }, 6s));
    // The daemon writes its whole snapshot when it ends in order.
    const Output write =
        Persist{Persist::What::members, false, encode_members(world.cluster(), world.peek(node).snapshot())};
    world.act(node, [&](NodeCore&) { return std::span(&write, 1); });
    world.crash(node);
  }
  void start_again(Index node) {
    const std::size_t before = world.count(Event::Kind::joined);
    world.start(node);
    REQUIRE(world.run_until([&] { return world.count(Event::Kind::joined) > before; }, 20s));
  }
  std::size_t losses() const { return world.count(Event::Kind::undeliverable); }
};

TEST_CASE("a payload survives a rolling restart that does not wait for its transfers") {
  SizeLab lab(4);
  lab.world.set_uplink(20'000'000);
  lab.stop(3);
  lab.send_event(0, 1000);
  lab.send_event(0, kMiB);
  for (Site::Index i = 0; i < 3; ++i) REQUIRE(lab.gets(i, 2, 5s));
  for (Site::Index i = 0; i < 3; ++i) {
    lab.stop(i);
    lab.start_again(i);
  }
  lab.start_again(3);
  CHECK(lab.gets(3, 2, 10s));
  for (Site::Index i = 0; i < 4; ++i) CHECK(lab.delivered(i) == lab.sent);
  CHECK(lab.world.run_until([&] { return lab.swarm(0).views().size() == 2; }, 5s));
  CHECK(lab.losses() == 0);
}

TEST_CASE("a small payload costs each member one connection, and a large one a connection to each neighbour") {
  constexpr std::size_t kMembers = 30;
  for (const std::size_t size : {PayloadSwarm::kSmallMax, PayloadSwarm::kSmallMax + 1}) {
    SizeLab lab(kMembers);
    const auto dials_before = lab.total(&Counters::streams_out);
    lab.send_event(0, size);
    REQUIRE(lab.world.run_until([&] { return lab.sum("payloads_fetched") == kMembers - 1; }, 900ms));
    const auto dials = lab.total(&Counters::streams_out) - dials_before;
    CHECK((dials < 2 * kMembers) == (size == PayloadSwarm::kSmallMax));
  }
}

TEST_CASE("a forwarder that offers nothing delays one small payload by one retry pause") {
  SizeLab lab(12);
  const auto first_unchosen_by = [&lab](Site::Index chooser) {
    const auto chosen = lab.state(chooser).services.get<Broadcast>().chosen();
    Site::Index out = 1;
    while (out == chooser || std::ranges::contains(chosen, &lab.member(out, chooser))) ++out;
    return out;
  };
  const Site::Index reader = first_unchosen_by(0), silent = first_unchosen_by(reader);
  for (const bool is_first : {true, false}) {
    const Manifest manifest = lab.publish(0, sample_payload(2000, is_first ? 'a' : 'b'), lab.lease(0));
    for (Site::Index i = 1; i < lab.world.size(); ++i) {
      lab.swarm(i).note_forwarder(lab.member(0, i), lab.world.id(i == reader ? silent : 0));
      if (i != silent) lab.fetch(i, manifest, lab.lease(0));
    }
    const auto has_it = [&] { return lab.has(reader, manifest); };
    CHECK(lab.world.run_until(has_it, 500ms) != is_first);
    CHECK(lab.world.run_until(has_it, 1200ms));
  }
}

TEST_CASE("large events reach a zone of one member from all senders") {
  ZoneLab lab({7, 1}, 2ms);
  const std::string zone(lab.state(7).self->credential->credential.zone);
  for (Site::Index from = 0; from < 7; ++from) {
    for (std::size_t i = 0; i < 20; ++i) {
      const Payload payload = sample_payload(1000 + 20 * from + i);
      lab.world.act(from, [&](NodeCore& core) {
        return core.call(lab.world.now(), BroadcastEvent{"news", payload, 30s, EventPolicy::origin_signed, zone})
            .value();
      });
    }
  }
  CHECK(lab.world.run_until([&] { return lab.delivered() == 140; }, 10s));
}

TEST_CASE("a late joiner gets a backlog of mixed sizes in order, also from a sender that has restarted") {
  for (const bool restarts : {false, true}) {
    CAPTURE(restarts);
    SizeLab lab(3);
    lab.world.set_latency(200us, 2ms);
    for (std::size_t i = 0; i < 600; ++i) lab.send_event(0, i % 100 == 0 ? 100'000 : i % 2 == 0 ? 1000 : 100);
    if (restarts) {
      lab.stop(0);
      lab.start_again(0);
    }
    lab.world.run_for(10s);
    const Site::Index late = lab.add(std::nullopt);
    lab.world.run_for(10s);
    CHECK(lab.delivered(late) == lab.sent);
  }
}

TEST_CASE("payloads that nobody holds use no memory, delay later events once, and are reported") {
  SizeLab lab(1);
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  for (int i = 0; i < 150; ++i) lab.send_event(0, 1000, 10min);
  // Up to release 0.7, the snapshot had a node's own events, without their payloads.
  Snapshot snapshot = lab.world.peek(0).snapshot();
  for (const auto& [at, held] : CoreAccess::impl(lab.world.peek(0)).event_store.origin(lab.world.id(0))->events) {
    snapshot.events->own.push_back({held.record, held.payload});
  }
  lab.world.crash(0);
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  lab.world.put_file(0, Persist::What::members, encode_members(lab.world.cluster(), snapshot));
  lab.start_again(0);
  lab.add(std::nullopt);
  lab.world.run_for(3s);
  CHECK(lab.swarm(1).memory().used() == 0);
  lab.send_event(0, 1000);
  CHECK_FALSE(lab.gets(1, 1, 20s));
  CHECK(lab.gets(1, 1, 20s));
  lab.send_event(0, 1000);
  CHECK(lab.gets(1, 2, 500ms));
  CHECK(lab.count(1, "events_without_payload") == 150);
  CHECK(lab.world.count(kMissedNotice) == 1);
  CHECK(lab.losses() > 1);
  CHECK(lab.losses() < 10);
}

TEST_CASE("a sender that leaves at once stays until its events are at another member") {
  for (const std::size_t size : {std::size_t{100}, 2 * kMiB}) {
    CAPTURE(size);
    SizeLab lab(2);
    lab.world.set_uplink(20'000'000);
    lab.world.set_loss(0, 1, sim::World::kAll);  // the first push
    lab.send_event(0, size);
    lab.world.clear_link_losses();
    lab.stop(0);
    CHECK(lab.gets(1, 1, 1s));
    CHECK(lab.losses() == 0);
  }
}

TEST_CASE("two holders that leave together do not confirm each other's payload") {
  SizeLab lab(3);
  lab.world.set_pause(2, true);
  lab.send_event(0, 2000);
  REQUIRE(lab.gets(1, 1, 2s));
  lab.world.leave(0);
  lab.world.leave(1);
  lab.world.run_for(1s);
  CHECK(lab.swarm(1).delays_leave(
      LeaveStep::claim));  // the last offer that it sent before its leave may have released the other
  lab.world.set_pause(2, false);
  CHECK(lab.gets(2, 1, 2s));
  CHECK(lab.world.run_until([&] { return lab.world.count(Event::Kind::left) == 2; }, 4s));
  CHECK(lab.losses() == 0);
}

TEST_CASE("a node that has announced its leave takes nothing that it could not hand over") {
  SizeLab lab(3);
  lab.world.set_uplink(10'000'000);
  lab.world.set_reachable([](Site::Index from, Site::Index to) { return from + to != 2; });
  lab.send_event(0, 200'000);
  REQUIRE(lab.world.run_until([&] { return lab.count(1, "chunks_received") > 0; }, 1s));
  lab.world.set_loss(1, 0, sim::World::kAll);  // so the sender does not hear of the leave
  lab.world.set_loss(1, 2, sim::World::kAll);
  lab.world.leave(1);
  lab.send_event(0, 10);
  lab.world.run_for(2s);
  CHECK(lab.delivered(1).empty());
}

TEST_CASE("a leaver hands over the events of an origin that is gone") {
  SizeLab lab(3);
  lab.world.set_reachable([](Site::Index from, Site::Index to) { return from != 2 && to != 2; });
  lab.send_event(0, 10);
  lab.stop(0);
  REQUIRE(lab.delivered(1) == lab.sent);
  REQUIRE(lab.member(2, 1).is_live());
  lab.world.set_reachable([](Site::Index, Site::Index) { return true; });
  lab.world.set_loss(1, 2, sim::World::kAll);  // only a stream can bring it
  lab.world.leave(1);
  CHECK(lab.gets(2, 1, 1s));
}

TEST_CASE("two holders of an event that leave together hand it to the member that stays") {
  SizeLab lab(3);
  lab.world.set_reachable([](Site::Index from, Site::Index to) { return from != 2 && to != 2; });
  lab.send_event(0, 10);
  lab.send_event(1, 10);
  lab.world.run_for(100ms);
  lab.world.leave(0);
  lab.world.leave(1);
  lab.world.run_for(800ms);
  // One may have synced with the other, which has left since.
  for (const Site::Index i : {0U, 1U}) {
    if (lab.member(1 - i, i).state == MemberState::left)
      CHECK(lab.state(i).services.get<Events>().delays_leave(LeaveStep::claim));
  }
  lab.world.set_reachable([](Site::Index, Site::Index) { return true; });
  CHECK(lab.gets(2, 2, 2s));
}

TEST_CASE("only a sync that began after a leaver's last event confirms it") {
  SizeLab lab(2);
  lab.world.set_pause(1, true);
  const Instant before = lab.world.now();
  lab.world.run_for(10ms);
  lab.send_event(0, 10);
  lab.world.leave(0);
  lab.world.run_for(10ms);
  Events& events = lab.state(0).services.get<Events>();
  StreamEnded ended;
  ended.purpose = StreamPurpose::sync;
  ended.succeeded = true;
  ended.peer = lab.world.id(1);
  ended.began = before;
  events.on_effect(ended);
  CHECK(events.delays_leave(LeaveStep::claim));
  ended.began = lab.world.now();
  events.on_effect(ended);
  CHECK(!events.delays_leave(LeaveStep::claim));
}

TEST_CASE("a node refutes accusations while it hands over") {
  SizeLab lab(3);
  lab.state(0).config.leave_linger = 60s;
  lab.world.set_uplink(500'000);
  lab.send_event(0, 2 * kMiB);
  lab.world.leave(0);
  lab.world.set_pause(0, true);
  REQUIRE(lab.world.run_until([&] { return lab.total(&Counters::accusations_signed) > 0; }, 10s));
  lab.world.set_pause(0, false);
  CHECK(lab.world.run_until([&] { return lab.state(0).counters.refutations > 0; }, 2s));
  CHECK(lab.swarm(0).delays_leave(LeaveStep::claim));
}

TEST_CASE("a handover that takes too long is reported, and the leave is still announced") {
  SizeLab lab(3);
  lab.world.set_uplink(10'000'000);
  lab.send_event(0, 12 * kMiB);
  lab.stop(0);
  CHECK(lab.losses() == 1);
  CHECK(lab.world.run_until([&] { return lab.world.all_see(MemberState::left, 0); }, 1s));
}

TEST_CASE("a transfer goes on within 5 s after either end has a new address") {
  enum class Change : std::uint8_t { sender, receiver, router };
  for (const Change change : {Change::sender, Change::receiver, Change::router}) {
    for (const bool is_private : {false, true}) {
      CAPTURE(static_cast<int>(change));
      CAPTURE(is_private);
      PayloadLab lab(3);
      const Site::Index to = change == Change::router ? lab.hide() : 1;
      lab.settle();
      lab.world.set_uplink(10'000'000);
      const auto only = [&](Site::Index peer) { return is_private ? std::optional(peer) : std::nullopt; };
      const Manifest manifest = lab.publish(0, sample_payload(2 * kMiB), lab.lease(0, only(to)));
      lab.fetch(to, manifest, lab.lease(0, only(0)));
      REQUIRE(lab.world.run_until([&] { return lab.count(to, "chunks_received") >= 32; }, 5s));
      if (change == Change::router) {
        lab.world.renumber(lab.world.router_of(to).value_or(0));
      } else {
        lab.world.roam(change == Change::sender ? 0 : to);
      }
      CHECK(lab.world.run_until([&] { return lab.count(to, "chunks_received") >= 48; }, 5s));
      CHECK(lab.world.run_until([&] { return lab.has(to, manifest); }, 10s));
    }
  }
}

TEST_CASE("a node's own writes do not hide a silent connection, but an open call keeps it") {
  bool has_call = false;
  SUBCASE("without a call") {}
  SUBCASE("with a call") { has_call = true; }
  PayloadLab lab(2);
  lab.world.set_uplink(10'000'000);
  const Manifest manifest = lab.spread(sample_payload(2 * kMiB));
  REQUIRE(lab.world.run_until([&] { return lab.count(1, "chunks_received") >= 32; }, 5s));
  lab.world.set_pause(0, true);
  for (int i = 0; i < 8; ++i) {
    lab.say(1, 0, {PayloadMessage::Type::have, manifest});
    if (has_call) lab.state(1).services.channels().keep_for_calls(lab.world.id(0));
    lab.world.run_for(400ms);
  }
  CHECK(lab.count(1, "payload_reconnects") == (has_call ? 0 : 1));
}

TEST_CASE("a restart does not give a sender a new burst") {
  SizeLab lab(3);
  for (int round = 0; round < 4; ++round) {
    for (int i = 0; i < 50; ++i) lab.send_event(0, 100);
    lab.stop(0);
    lab.start_again(0);
    lab.world.run_for(100ms);
  }
  CHECK(lab.gets(1, 200, 10s));
  CHECK(lab.sum("events_over_quota") == 0);
}

}  // namespace
}  // namespace quorumor::test
