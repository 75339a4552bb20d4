// Transfers in simulated clusters, with broken connections and lying members.
#include "payload_lab.h"
#include "sim/world/unauthenticated.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

using PayloadType = PayloadMessage::Type;

// Its holder then serves wrong bytes with the right proofs.
void corrupt(const Payload& payload, std::size_t from) {
  auto& bytes = const_cast<std::string&>(*payload);
  bytes.replace(from, bytes.size() - from, bytes.size() - from, '!');
}

}  // namespace

TEST_CASE("1 MiB reaches 30 members on 10 Mbit/s links in three times one copy's transfer, and each chunk about once") {
  PayloadLab lab(31);
  lab.world.set_latency(200us, 500us);
  lab.world.set_uplink(10'000'000);
  std::size_t told = 0, received = 0;
  lab.swarm(7).listen([&](const Manifest&, const Payload&) { ++told; });
  lab.world.set_stream_tap([&](auto, const StreamEvent& event) { received += event.data.size(); });
  const Payload payload = sample_payload(kMiB);
  const Instant began = lab.world.now();
  const Manifest manifest = lab.spread(payload);
  REQUIRE(lab.all_get(manifest, 10s));
  const double copies = std::chrono::duration<double>(lab.world.now() - began).count() / (8.0 * kMiB / 10e6);
  lab.world.run_for(1s);
  const double overhead = static_cast<double>(received) / (30.0 * kMiB);
  MESSAGE("time ", copies, " copies; bytes ", overhead, " payloads; late ", lab.sum("chunks_late"));
  CHECK(copies < 3);
  CHECK(overhead < 1.1);
  CHECK(equal(bytes_of(lab.swarm(7).find(manifest.root)), bytes_of(payload)));
  CHECK(told == 1);
  CHECK(lab.swarm(0).views().at(0).uploaded == kMiB);
  CHECK(lab.total(&Counters::accusations_signed) == 0);
}

TEST_CASE("the largest payload arrives, and is freed when its lease ends") {
  PayloadLab lab(3);
  const Payload payload = sample_payload(limits::kLargePayload);
  const Manifest manifest = lab.spread(payload);
  CHECK_FALSE(lab.swarm(0).has_room(1));
  REQUIRE(lab.all_get(manifest, 30s));
  CHECK(equal(bytes_of(lab.swarm(2).find(manifest.root)), bytes_of(payload)));
  CHECK(lab.sum("chunks_received") == 2 * ChunkSet::kChunksMax);
  lab.world.run_for(121s);
  CHECK(payload.use_count() == 1);
  for (Site::Index i = 0; i < 3; ++i) {
    CHECK(lab.swarm(i).views().empty());
    CHECK_FALSE(lab.swarm(i).next_deadline());
  }
}

TEST_CASE("an offer that comes before the event is remembered") {
  PayloadLab lab(2);
  const Manifest manifest = lab.publish(0, sample_payload(1000), lab.lease(0));
  lab.world.run_for(1s);
  lab.world.set_latency(10ms, 10ms);
  lab.fetch(1, manifest, lab.lease(0));
  CHECK(lab.all_get(manifest, 25ms));  // one round trip
}

TEST_CASE("a transfer resumes with the chunks that it has after a broken connection") {
  for (const bool is_private : {false, true}) {
    CAPTURE(is_private);
    PayloadLab lab(2);
    lab.world.set_uplink(10'000'000);
    const auto only = [&](Site::Index peer) { return is_private ? std::optional(peer) : std::nullopt; };
    const Manifest manifest = lab.publish(0, sample_payload(kMiB), lab.lease(0, only(1)));
    lab.fetch(1, manifest, lab.lease(0, only(0)));
    REQUIRE(lab.world.run_until([&] { return lab.count(1, "chunks_received") >= 32; }, 5s));
    sim::with_core(lab.world, 1, [&](auto& core) { core.connections.drop(lab.world.id(0)); });
    REQUIRE(lab.all_get(manifest, 1500ms));
    CHECK(lab.count(1, "chunks_received") == 64);
  }
}

TEST_CASE("a member that comes late gets the payload from others after the origin has crashed") {
  PayloadLab lab(8);
  const Manifest manifest = lab.spread(sample_payload(100'000), 2);
  REQUIRE(lab.all_get(manifest, 5s, 2));
  lab.world.crash(0);
  lab.world.run_for(70s);  // the connections have closed
  lab.fetch(1, manifest, lab.lease(0));
  CHECK(lab.all_get(manifest, 1s));
}

TEST_CASE("hidden members send and get a payload") {
  PayloadLab lab(3);
  const Site::Index origin = lab.hide(sim::NatKind::symmetric);
  lab.hide(sim::NatKind::symmetric);
  lab.settle();
  const Manifest manifest = lab.publish(origin, sample_payload(200'000), lab.lease(origin));
  for (Site::Index i = 0; i < lab.world.size(); ++i) lab.fetch(i, manifest, lab.lease(origin));
  CHECK(lab.all_get(manifest, 10s, 0));
}

TEST_CASE("offers of chunks that never come cost one timeout") {
  for (const bool has_timeouts : {true, false}) {
    PayloadLab lab(3);
    lab.state(2).without.chunk_timeouts = !has_timeouts;
    const Manifest manifest = lab.publish(0, sample_payload(kMiB / 4), lab.lease(0));
    lab.say(1, 2, {PayloadType::have, manifest, ChunkSet::first(16)});
    lab.world.run_for(500ms);
    lab.world.set_pause(1, true);
    lab.fetch(2, manifest, lab.lease(0));
    CHECK(lab.all_get(manifest, 600ms, 2) == has_timeouts);
    CHECK(lab.count(2, "chunks_late") == (has_timeouts ? 1 : 0));
  }
}

TEST_CASE("while one owner's chunks come slowly, all peers together have one open request") {
  PayloadLab lab(4);
  const Payload payload = sample_payload(8 * limits::kChunk);
  Manifest manifest;
  for (PayloadLab::Index holder = 0; holder < 3; ++holder) manifest = lab.publish(holder, payload, lab.lease(0));
  lab.world.run_for(500ms);
  lab.world.set_uplink(256'000);
  lab.fetch(3, manifest, lab.lease(0));
  REQUIRE(lab.world.run_until([&] { return lab.count(3, "chunks_received") == 4; }, 6s));  // the link is measured
  std::uint64_t open_max = 0;
  const auto is_done = [&] {
    open_max = std::max(open_max, lab.sum("chunks_sent") - lab.count(3, "chunks_received"));
    return lab.has(3, manifest);
  };
  CHECK(lab.world.run_until(is_done, 6s));
  CHECK(open_max == 1);
}

TEST_CASE("the payloads of several slow owners arrive in parallel") {
  PayloadLab lab(4);
  lab.world.set_uplink(256'000);  // 0.5 s for each chunk
  std::vector<Manifest> manifests;
  for (PayloadLab::Index owner = 0; owner < 3; ++owner) {
    const Payload payload = sample_payload(8 * limits::kChunk, static_cast<char>('a' + owner));
    manifests.push_back(lab.publish(owner, payload, lab.lease(owner)));
    lab.fetch(3, manifests.back(), lab.lease(owner));
  }
  lab.world.run_for(6s);
  for (const Manifest& manifest : manifests) CHECK(lab.has(3, manifest));
}

TEST_CASE("a long link without zones carries several chunks in each round trip") {
  PayloadLab lab(2);
  lab.world.set_latency(150ms, 150ms);
  lab.world.run_for(20s);
  CHECK(lab.all_get(lab.spread(sample_payload(kMiB)), 8s));  // one chunk at a time would take 19 s
}

TEST_CASE("a forwarder that sends a small payload slowly does not keep a node from dialling its neighbours") {
  PayloadLab lab(6);
  const Payload payload = sample_payload(PayloadSwarm::kSmallMax);
  const Manifest manifest = lab.publish(1, payload, lab.lease(0));
  lab.world.run_for(500ms);
  lab.world.set_uplink(200'000);  // 0.7 s for each chunk
  lab.swarm(2).note_forwarder(lab.member(0, 2), lab.world.id(1));
  lab.fetch(2, manifest, lab.lease(0));
  lab.world.run_for(900ms);
  CHECK(lab.state(2).services.channels().size() == 1);
  lab.world.run_for(900ms);
  CHECK_FALSE(lab.has(2, manifest));
  CHECK(lab.state(2).services.channels().size() > 1);
}

TEST_CASE("a wrong chunk is dropped, and its sender is not asked again") {
  for (const bool has_proofs : {true, false}) {
    PayloadLab lab(3);
    if (!has_proofs) sim::believe_any_chunk(lab.state(2).services);
    const Payload payload = sample_payload(kMiB / 4), forged = sample_payload(kMiB / 4);
    const Manifest manifest = lab.publish(0, payload, lab.lease(0));
    lab.publish(1, forged, lab.lease(1));
    corrupt(forged, 0);
    lab.world.run_for(500ms);
    lab.fetch(2, manifest, lab.lease(0));
    lab.world.run_for(60ms);
    lab.say(1, 2, {PayloadType::have, manifest, ChunkSet::first(16)});
    REQUIRE(lab.all_get(manifest, 2s, 2));
    CHECK(equal(bytes_of(lab.swarm(2).find(manifest.root)), bytes_of(payload)) == has_proofs);
    CHECK(lab.count(2, "chunks_wrong") == (has_proofs ? 1 : 0));
  }
}

TEST_CASE("a manifest with the right root and a wrong size does not block the payload") {
  PayloadLab lab(3);
  const Manifest manifest = lab.publish(0, sample_payload(50'000), lab.lease(0));
  lab.fetch(2, {manifest.size + 1, manifest.root}, lab.lease(1));
  lab.fetch(2, manifest, lab.lease(0));
  CHECK(lab.all_get(manifest, 1s, 2));
}

TEST_CASE("an origin that withholds its last chunk and announces more harms only itself") {
  PayloadLab lab(4);
  const Payload withheld = sample_payload(kMiB / 4, 'w');
  const Manifest stuck = lab.publish(1, withheld, lab.lease(1));
  corrupt(withheld, withheld->size() - 1);
  for (const Site::Index i : {2U, 3U}) {
    lab.fetch(i, stuck, lab.lease(1));
    for (std::uint8_t n = 0; n < 50; ++n) lab.fetch(i, {limits::kLargePayload, {std::byte{n}}}, lab.lease(1));
  }
  lab.world.run_for(3s);
  CHECK(lab.all_get(lab.spread(sample_payload(kMiB), 2), 3s, 2));
  CHECK_FALSE(lab.has(2, stuck));
  CHECK(lab.swarm(2).memory().used() <= 32 * kMiB);
}

TEST_CASE("an evicted payload frees its bytes") {
  PayloadLab lab(2);
  std::vector<Payload> payloads;
  for (const char fill : {'a', 'b', 'c'}) {
    payloads.push_back(sample_payload(12 * kMiB, fill));
    lab.publish(0, payloads.back(), lab.lease(1, 1));
  }
  CHECK(payloads[0].use_count() == 1);
  CHECK(payloads[1].use_count() == 2);
  CHECK(lab.count(0, "payloads_evicted") == 1);
}

TEST_CASE("a private payload reaches only its peer, even if others know its manifest") {
  PayloadLab lab(3);
  const Manifest manifest = lab.publish(0, sample_payload(50'000), lab.lease(0, 1));
  lab.fetch(1, manifest, lab.lease(0, 0));
  REQUIRE(lab.world.run_until([&] { return lab.has(1, manifest); }, 2s));
  CHECK(lab.state(2).services.channels().size() == 0);
  // The liar asks both holders, and announces the manifest as its own public payload.
  for (const Site::Index holder : {0U, 1U}) {
    lab.fetch(2, manifest, lab.lease(holder, holder));
    lab.fetch(holder, manifest, lab.lease(2));
  }
  lab.fetch(2, manifest, lab.lease(2));
  lab.world.run_for(10s);
  CHECK(lab.count(2, "chunks_received") == 0);
  CHECK(lab.sum("chunks_sent") == 4);
}

TEST_CASE("repeated requests get two copies at most, also over new connections") {
  PayloadLab lab(2);
  const Manifest manifest = lab.publish(0, sample_payload(4 * limits::kChunk), lab.lease(0));
  for (int i = 0; i < 60; ++i) {
    lab.say(1, 0, {PayloadType::request, manifest});
    lab.world.run_for(200ms);
    if (i % 20 == 19) sim::with_core(lab.world, 1, [&](auto& core) { core.connections.drop(lab.world.id(0)); });
  }
  CHECK(lab.count(0, "chunks_sent") == PayloadSwarm::kCopiesMax * 4 + RequestWindow::kSizeMax);
}

TEST_CASE("manifests of payloads that nobody has cause few dials") {
  PayloadLab lab(20);
  for (std::uint8_t n = 0; n < 200; ++n) lab.fetch(2, {1000, {std::byte{n}}}, lab.lease(1));
  lab.world.run_for(20s);
  CHECK(lab.state(2).services.channels().size() <= Broadcast::kChosenMax + PayloadSwarm::kStrangers.burst() + 2);
  sim::with_core(lab.world, 2, [&](auto& core) { core.forget(lab.member(1, 2)); });
  lab.world.run_for(PayloadSwarm::kSweepPause);
  CHECK(lab.swarm(2).memory().empty());
}

TEST_CASE("a complete payload stays when its owner is forgotten") {
  PayloadLab lab(3);
  const Manifest manifest = lab.publish(0, sample_payload(1000), lab.lease(1));
  sim::with_core(lab.world, 0, [&](auto& core) { core.forget(lab.member(1, 0)); });
  lab.world.run_for(PayloadSwarm::kSweepPause);
  CHECK(lab.swarm(0).find(manifest.root) != nullptr);
}

TEST_CASE("a flood of offers is read at a limited rate, and nothing is lost") {
  PayloadLab lab(2);
  const Manifest manifest = lab.publish(0, sample_payload(1000), lab.lease(0));
  for (int batch = 0; batch < 4; ++batch) {
    lab.world.run_for(100ms);
    for (int i = 0; i < 1500; ++i) lab.say(1, 0, {PayloadType::have, manifest});
  }
  lab.say(1, 0, {PayloadType::request, manifest});
  lab.world.run_for(500ms);
  CHECK(lab.count(0, "chunks_sent") == 0);
  lab.world.run_for(1s);
  CHECK(lab.count(0, "chunks_sent") == 1);
}

TEST_CASE("small payloads of one peer share round trips") {
  PayloadLab lab(2);
  lab.world.set_latency(100ms, 100ms);
  std::vector<Manifest> manifests;
  for (std::size_t size = 600; size < 660; ++size) {
    manifests.push_back(lab.publish(0, sample_payload(size), lab.lease(0, 1)));
    lab.fetch(1, manifests.back(), lab.lease(0, 0));
  }
  lab.world.run_for(4s);  // 20 round trips
  for (const Manifest& manifest : manifests) REQUIRE(lab.has(1, manifest));
}
