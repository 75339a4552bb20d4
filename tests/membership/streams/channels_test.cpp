// Channels in simulated clusters, and against a peer that the test plays.
#include "services/revocation/commands.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"
#include "sim/world/process.h"
#include "sim/world/signing.h"
#include "support/labs/channel_service.h"
#include "support/labs/stream_lab.h"
#include "support/labs/support.h"

#include <deque>

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr ChannelId kBulk = 201, kChat = 202;
constexpr std::size_t kChunkSize = 16 * 1024;

// A formed cluster in which each node has a service on each of the two channels.
struct ChannelCluster {
  std::deque<ChannelService> bulk, chat;
  sim::World world;

  explicit ChannelCluster(std::size_t size, std::uint64_t seed = 1, const Config& config = {})
      : world(seed, sim::kChainLinksShort) {
    sim::start_formed(world, size, config);
    for (std::size_t i = 0; i < size; ++i) {
      bulk.emplace_back(world.core(i), kBulk);
      chat.emplace_back(world.core(i), kChat);
    }
  }
  using Side = std::deque<ChannelService>;
  ChannelService::Peer& at(Side& side, std::size_t node, std::size_t peer) { return side[node].peers[world.id(peer)]; }
  SendResult send(Side& side, std::size_t from, std::size_t to, std::size_t count = 1, std::size_t size = 100) {
    side[from].plan(world.id(to), count, size);
    sim::with_core(world, from, [&](auto&) { side[from].on_timer(); });
    return at(side, from, to).result.value();
  }
  bool receives(Side& side, std::size_t node, std::size_t from, std::size_t count, Duration limit = 1s) {
    return world.run_until([&] { return at(side, node, from).received == count; }, limit);
  }
  std::size_t links(std::size_t node) { return sim::state_of(world, node).services.channels().size(); }
  const Counters& counters(std::size_t node) { return sim::state_of(world, node).counters; }
  void connect(std::size_t from, std::size_t to) {
    REQUIRE(send(chat, from, to) == SendResult::queued);
    REQUIRE(receives(chat, to, from, 1));
  }
};

// The node has a service on kChat, and the test plays its peer.
struct ChannelPeer : StreamLab {
  ChannelService service{f.node(), kChat};
  explicit ChannelPeer(std::size_t members = 4) : StreamLab(members) {}

  ChannelService::Peer& peer() { return service.peers[DetectorLab::id(kPeer)]; }
  void open() {
    accept();
    greet(Greeting::channels);
    REQUIRE(told == std::vector{StreamKind::hello});
  }
  void dial_to_send() {
    dial([&](Impl&) {
      service.plan(DetectorLab::id(speaker), 1, 4);
      service.on_timer();
    });
  }
  void say_frame(const ChannelFrame& frame) {
    ByteVector bytes;
    append_channel_frame(frame, bytes);
    feed(StreamEvent::Kind::data, bytes);
  }
};

}  // namespace

TEST_CASE("one connection carries bulk data in both directions, and lasts while it is used") {
  ChannelCluster c(3);
  c.world.run_for(5s);
  CHECK(c.counters(0).streams_out + c.counters(0).streams_in == 0);
  c.connect(0, 1);
  CHECK(c.send(c.bulk, 0, 1, 100, kChunkSize) == SendResult::full);
  CHECK(c.send(c.bulk, 1, 0, 100, kChunkSize) == SendResult::full);
  CHECK(c.world.run_until([&] { return c.at(c.bulk, 1, 0).received >= 50; }, 5s));
  CHECK(c.at(c.bulk, 0, 1).received >= 25);
  CHECK(c.receives(c.bulk, 1, 0, 100, 5s));
  CHECK(c.receives(c.bulk, 0, 1, 100, 5s));
  for (std::size_t sent = 2; sent < 6; ++sent) {
    c.world.run_for(Channels::kIdle - 5s);
    c.send(c.chat, 0, 1);
    CHECK(c.receives(c.chat, 1, 0, sent));
  }
  CHECK(c.counters(0).streams_out + c.counters(0).streams_in == 1);
  CHECK(c.counters(0).sync_bytes_out == 0);
  CHECK(c.at(c.chat, 0, 1).closed == 0);

  c.world.run_for(Channels::kIdle + 1s);
  CHECK(c.links(0) + c.links(1) == 0);
  CHECK(c.at(c.chat, 0, 1).closed == 1);
  CHECK(c.at(c.bulk, 1, 0).closed == 1);
  c.send(c.chat, 0, 1);
  CHECK(c.receives(c.chat, 1, 0, 6));
}

TEST_CASE("a reopened connection loses no message, and no service hears of it") {
  ChannelCluster c(2);
  c.world.set_latency(10ms, 30ms);
  c.connect(0, 1);
  c.chat[1].is_paused = true;
  c.send(c.chat, 0, 1, 20, kChunkSize);  // more than a window
  c.send(c.bulk, 0, 1, 1000, kChunkSize);
  c.send(c.bulk, 1, 0, 1000, kChunkSize);
  const auto reopen = [&](std::size_t node) {
    sim::with_core(c.world, node, [](auto& impl) { impl.channels.reopen_all(); });
  };
  SUBCASE("by the client") { reopen(0); }
  SUBCASE("by the server") { reopen(1); }
  SUBCASE("by both") { reopen(0), reopen(1); }
  REQUIRE(c.world.run_until([&] { return c.counters(0).streams_out == 2; }, 3s));
  CHECK(c.at(c.bulk, 1, 0).received < 1000);
  CHECK(c.receives(c.bulk, 1, 0, 1000, 60s));
  CHECK(c.receives(c.bulk, 0, 1, 1000, 20s));
  sim::with_core(c.world, 1, [&](auto&) { c.chat[1].resume(c.world.id(0)); });
  CHECK(c.receives(c.chat, 1, 0, 21, 5s));
  for (const std::size_t node : {0U, 1U}) {
    CHECK(c.at(c.bulk, node, 1 - node).closed == 0);
    CHECK(CoreAccess::impl(c.world.peek(node)).connections.size() == 1);
  }
}

TEST_CASE("a connection closes if its peer does not reopen it") {
  ChannelCluster c(2);
  c.connect(0, 1);
  c.world.add_meddler(0, [kept = std::vector<Output>()](NodeCore&, std::span<const Output> outputs) mutable {
    kept.assign(outputs.begin(), outputs.end());
    std::erase_if(kept, [](const Output& output) { return std::holds_alternative<StreamRequest>(output); });
    return std::span<const Output>(kept);
  });
  sim::with_core(c.world, 1, [](auto& impl) { impl.channels.reopen_all(); });
  CHECK(c.world.run_until([&] { return c.at(c.chat, 1, 0).closed == 1; }, 2 * Config{}.stream_deadline + 3s));
}

TEST_CASE("a bulk channel does not starve a small one") {
  ChannelCluster c(2);
  c.world.set_latency(10ms, 10ms);
  c.connect(0, 1);
  c.send(c.bulk, 0, 1, 1000, kChunkSize);
  for (std::size_t sent = 2; sent < 10; ++sent) {
    c.world.run_for(33ms);
    c.send(c.chat, 0, 1);
    CHECK(c.receives(c.chat, 1, 0, sent, 20ms));  // one batch ahead of it, and the network
  }
  CHECK(c.at(c.bulk, 1, 0).received > 50);
  CHECK(c.at(c.bulk, 0, 1).to_send > 0);
}

TEST_CASE("a stalled reader blocks only its own channel, and loses nothing") {
  ChannelCluster c(2);
  c.bulk[1].is_paused = true;
  c.send(c.bulk, 0, 1, 100, kChunkSize);
  c.world.run_for(5s);
  CHECK(c.at(c.bulk, 0, 1).result == SendResult::full);
  CHECK(c.at(c.bulk, 0, 1).sent * kChunkSize > kChannelWindow);
  CHECK(c.at(c.bulk, 0, 1).sent * kChunkSize < kChannelWindow + Multiplexer::kQueueMax);
  c.send(c.chat, 0, 1, 40, kChunkSize);
  c.send(c.bulk, 1, 0);
  CHECK(c.receives(c.chat, 1, 0, 40));
  CHECK(c.receives(c.bulk, 0, 1, 1));
  sim::with_core(c.world, 1, [&](auto&) { c.bulk[1].resume(c.world.id(0)); });
  CHECK(c.at(c.bulk, 1, 0).received == 0);
  CHECK(c.receives(c.bulk, 1, 0, 100, 500ms));
}

TEST_CASE("when both sides dial at once, one connection remains and no message is lost") {
  std::size_t both_dialled = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    ChannelCluster c(2, seed);
    c.world.set_latency(1ms, 40ms);
    c.send(c.chat, 0, 1, 3);
    c.world.run_for(std::chrono::milliseconds(seed * 2));
    c.send(c.chat, 1, 0, 3);
    c.world.run_for(1s);
    for (const std::size_t node : {0U, 1U}) {
      CHECK(c.at(c.chat, node, 1 - node).received == 3);
      CHECK(c.at(c.chat, node, 1 - node).closed == 0);
      CHECK(CoreAccess::impl(c.world.peek(node)).connections.size() == 1);
    }
    both_dialled += c.counters(0).streams_out * c.counters(1).streams_out;
  }
  CHECK(both_dialled > 30);
}

TEST_CASE("a member that accepts no connections gets its messages over the connection that it dials") {
  for (const std::size_t hidden : {0U, 1U}) {
    ChannelCluster c(2);
    c.world.network().set_listening(hidden, false);
    c.send(c.chat, 1 - hidden, hidden);
    c.connect(hidden, 1 - hidden);
    CHECK(c.receives(c.chat, hidden, 1 - hidden, 1));
  }
}

TEST_CASE("a connection closes when its peer is evicted, forgotten or dead") {
  ChannelCluster c(4);
  c.connect(0, 1);
  SUBCASE("evicted") {
    const ByteVector record = sim::sign_revocation(c.world, 1);
    REQUIRE_FALSE(sim::bring(c.world, 0, [&](NodeCore& core) {
      return core.call(c.world.now(), PublishOrder{RumorKind::revocation, record});
    }));
    CHECK(c.send(c.chat, 0, 1) == SendResult::unreachable);
  }
  SUBCASE("forgotten") {
    sim::with_core(c.world, 0, [&](auto& impl) { impl.forget(*impl.state.table.find(c.world.id(1))); });
  }
  SUBCASE("dead, without a reset of the connection") {
    c.world.set_pause(1, true);
    REQUIRE(c.world.run_until([&] { return c.world.state_of(1, 0) == MemberState::dead; }, Channels::kIdle - 5s));
    c.world.run_for(Channels::kCheckInterval);
  }
  CHECK(c.links(0) == 0);
  CHECK(c.at(c.chat, 0, 1).closed == 1);
}

TEST_CASE("a connection closes when its peer restarts, even if no reset arrives") {
  ChannelCluster c(3);
  c.connect(0, 1);
  c.world.set_reachable([](std::size_t, std::size_t) { return false; });
  c.world.crash(1);
  c.world.run_for(100ms);
  REQUIRE(c.links(0) == 1);
  c.world.set_reachable({});
  c.world.restart(1);
  CHECK(c.world.run_until([&] { return c.at(c.chat, 0, 1).closed == 1; }, 5s));
}

TEST_CASE("a connection closes when the peer's credential expires") {
  ChannelCluster c(2);
  c.connect(0, 1);
  c.world.core(0).set_wall_clock(c.world.now(), c.world.credential(1).credential.not_after + 2 * kClockTolerance);
  c.world.run_for(Channels::kCheckInterval + 1ms);
  CHECK(c.links(0) == 0);
}

TEST_CASE("a connection outlasts a credential that was renewed") {
  ChannelCluster c(2);
  c.connect(0, 1);
  const WallTime expired = c.world.credential(1).credential.not_after + 2 * kClockTolerance;
  for (const std::size_t node : {0U, 1U}) {
    Credential renewed = sim::next_credential(c.world, node).credential;
    renewed.not_after += 24h;
    sim::install(c.world, node, issue_credential(c.world.authority(), c.world.cluster(), renewed));
  }
  c.world.run_for(2s);
  c.world.core(0).set_wall_clock(c.world.now(), expired);
  c.world.run_for(Channels::kCheckInterval + 1ms);
  CHECK(c.at(c.chat, 0, 1).closed == 0);
}

TEST_CASE("dialled and accepted connections have separate limits, and syncs still have room") {
  Config config;
  config.streams_max = 8;  // two dialled connections, two accepted ones
  ChannelCluster c(7, 1, config);
  c.connect(1, 0);
  c.connect(2, 0);
  c.send(c.chat, 3, 0);
  CHECK(c.world.run_until([&] { return c.at(c.chat, 3, 0).closed == 1; }, 1s));
  c.connect(0, 4);
  c.connect(0, 6);
  CHECK(c.send(c.chat, 0, 5) == SendResult::no_connection);
  CHECK(c.links(0) == 4);
  sim::with_core(c.world, 0, [&](auto& impl) { impl.sessions.dial(c.world.endpoint(1), StreamPurpose::sync); });
  sim::with_core(c.world, 2, [&](auto& impl) { impl.sessions.dial(c.world.endpoint(0), StreamPurpose::sync); });
  CHECK(c.world.run_until([&] { return c.counters(0).syncs == 2; }, 1s));

  c.world.run_for(Channels::kIdleCrowded);  // each refusal has freed the longest idle connection of its share
  CHECK(c.at(c.chat, 0, 1).closed == 1);
  CHECK(c.at(c.chat, 0, 2).closed == 0);
  CHECK(c.send(c.chat, 0, 5, 0) == SendResult::queued);
}

TEST_CASE("a busy connection gives way after its turn, and its peer cannot take the place back") {
  for (const bool is_dialled : {false, true}) {
    CAPTURE(is_dialled);
    Config config;
    config.streams_max = 8;  // two connections of each kind
    ChannelCluster c(4, 1, config);
    const auto keep_busy = [&](std::size_t peers, Duration time) {
      for (const Instant end = c.world.now() + time; c.world.now() < end; c.world.run_for(500ms)) {
        for (std::size_t peer = peers; peer > 0; --peer) is_dialled ? c.send(c.chat, 0, peer) : c.send(c.chat, peer, 0);
      }
    };
    keep_busy(2, (is_dialled ? Channels::kDialledTurn : Channels::kTurn) + 1s);
    keep_busy(3, Channels::kTurn);
    CHECK((is_dialled ? c.at(c.chat, 3, 0) : c.at(c.chat, 0, 3)).received > 0);
    CHECK(c.at(c.chat, 0, 3).closed == 0);
    CHECK(c.links(0) == 2);
  }
}

TEST_CASE("send refuses a large message and the node itself, and limits dials to a member that does not answer") {
  ChannelCluster c(2);
  CHECK(c.send(c.bulk, 0, 1, 1, kChannelMessageMax + 1) == SendResult::too_large);
  CHECK(c.send(c.bulk, 0, 0) == SendResult::unreachable);
  c.world.crash(1);
  // Without a proven path, no tunnel takes over from a failed dial.
  sim::with_core(c.world, 0,
                 [&](auto& impl) { impl.state.contacts.own(*impl.state.table.find(c.world.id(1))).proven.reset(); });
  for (std::size_t failed = 1; failed <= Channels::kDials.burst(); ++failed) {
    CHECK(c.send(c.chat, 0, 1) == SendResult::queued);
    REQUIRE(c.world.run_until([&] { return c.at(c.chat, 0, 1).closed == failed; }, 1s));
  }
  CHECK(c.send(c.chat, 0, 1) == SendResult::no_connection);
}

TEST_CASE("unknown channels and frame types are skipped and counted") {
  ChannelPeer lab;
  lab.open();
  const ByteVector first(4);
  lab.say_frame({ChannelFrame::Type::message, kBulk, first});
  lab.say_frame({static_cast<ChannelFrame::Type>(255), kChat, first});
  lab.say_frame({ChannelFrame::Type::message, kChat, first});
  CHECK_FALSE(lab.closed);
  CHECK(lab.counters().unknown_stream_frames == 2);
  CHECK(lab.peer().received == 1);
}

TEST_CASE("a peer that exceeds its window is refused") {
  ChannelPeer lab;
  lab.open();
  lab.service.is_paused = true;
  const ByteVector message(kChunkSize);
  for (std::size_t i = 0; i <= kChannelWindow / channel_frame_size(kChunkSize); ++i) {
    CHECK_FALSE(lab.closed);
    lab.say_frame({ChannelFrame::Type::message, kChat, message});
  }
  CHECK(lab.refusal == Refusal::malformed);
  CHECK(lab.closed);
  CHECK(lab.peer().closed == 1);
}

TEST_CASE("a member's new connection replaces its old one") {
  ChannelPeer lab;
  lab.open();
  const StreamId first = lab.id;
  lab.open();
  CHECK(lab.ended == std::vector{first});
  CHECK(lab.peer().closed == 1);
  lab.say_frame({ChannelFrame::Type::message, kChat, ByteVector(4)});
  CHECK(lab.peer().received == 1);
}

TEST_CASE("a connection with channels is not one of a member's two sessions, and a sync does not displace it") {
  ChannelPeer lab;
  std::vector<StreamId> syncs;
  const auto sync = [&] {
    lab.accept();
    lab.greet();
    syncs.push_back(lab.id);
  };
  sync();
  sync();
  lab.open();
  sync();
  sync();
  syncs.resize(syncs.size() - Connections::kSessionsPerPeerMax);
  CHECK(lab.ended == syncs);
  CHECK(lab.peer().closed == 0);
}

TEST_CASE("liars whose dials lose against this node's own leave room for a new node's greeting") {
  ChannelPeer lab(20);
  lab.impl.state.config.streams_max = 8;
  std::vector<std::size_t> liars;  // their dials lose, because they have the greater ids
  for (std::size_t i = 1; i < 20; ++i) {
    if (lab.DetectorLab::id(i) > lab.DetectorLab::id(0)) liars.push_back(i);
  }
  REQUIRE(liars.size() >= 6);
  const auto connect = [&](std::size_t liar, StreamLab::Greeting greeting) {
    lab.speaker = liars[liar];
    lab.accept();
    lab.greet(greeting);
  };
  for (const std::size_t liar : {0U, 1U}) connect(liar, StreamLab::Greeting::sync);
  for (const std::size_t liar : {2U, 3U}) connect(liar, StreamLab::Greeting::channels);
  for (const std::size_t liar : {4U, 5U}) {
    lab.speaker = liars[liar];
    lab.dial_to_send();
    connect(liar, StreamLab::Greeting::channels);
  }
  lab.accept();
  CHECK_FALSE(lab.closed);
}

TEST_CASE("a connection whose address is lost closes soon, although both ends keep sending") {
  ChannelCluster cluster(3);
  cluster.connect(0, 1);
  cluster.world.roam(1, std::nullopt, 9);
  const auto has_closed = [&](std::size_t at, std::size_t peer) {
    return cluster.at(cluster.chat, at, peer).closed > 0;
  };
  for (Duration passed{}; passed < kUnacknowledgedMost + 2s; passed += 1s) {
    if (!has_closed(0, 1)) cluster.send(cluster.chat, 0, 1);
    if (!has_closed(1, 0)) cluster.send(cluster.chat, 1, 0);
    cluster.world.run_for(1s);
  }
  CHECK(has_closed(0, 1));
  CHECK(has_closed(1, 0));
}

TEST_CASE("an idle connection stays, until its address is lost") {
  ChannelCluster cluster(3);
  cluster.connect(0, 1);
  cluster.world.run_for(3 * kUnacknowledgedMost);
  CHECK(cluster.at(cluster.chat, 0, 1).closed == 0);
  cluster.world.roam(1, std::nullopt, 9);
  cluster.world.run_for(kUnacknowledgedMost + 1s);
  CHECK(cluster.at(cluster.chat, 0, 1).closed == 1);
  CHECK(cluster.at(cluster.chat, 1, 0).closed == 1);
}

TEST_CASE("two refused dials free two idle connections") {
  Config config;
  config.streams_max = 8;  // two dialled connections
  ChannelCluster c(5, 1, config);
  c.connect(0, 1);
  c.connect(0, 2);
  for (const std::size_t to : {3U, 4U}) CHECK(c.send(c.chat, 0, to) == SendResult::no_connection);
  c.world.run_for(Channels::kIdleCrowded + 1ms);
  CHECK(c.links(0) == 0);
}
