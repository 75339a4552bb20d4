// Merkle proofs, the channel's messages, and the pacing of requests.
#include "payload_lab.h"

using namespace quorumor;
using namespace quorumor::test;
using limits::kChunk;

TEST_CASE("chunks are verified alone and in any order, and can be passed on") {
  for (const std::size_t size : {std::size_t{1}, kChunk, kChunk + 1, 3 * kChunk, 65 * kChunk - 7}) {
    CAPTURE(size);
    const PayloadContent origin(sample_payload(size));
    PayloadContent copy(origin.manifest());
    for (std::size_t i = chunk_count(size); i-- > 0;) {
      CHECK(copy.whole() == nullptr);
      REQUIRE(copy.verify(i, origin.chunk(i), origin.proof(i)));
      copy.store(i, origin.chunk(i), origin.proof(i));
      CHECK(copy.proof(i) == origin.proof(i));
      CHECK(copy.chunks().bytes(size) == size - i * kChunk);
    }
    REQUIRE(copy.whole());
    CHECK(equal(bytes_of(copy.whole()), bytes_of(origin.whole())));
  }
}

TEST_CASE("a chunk fails with other bytes, another proof, another index or another size") {
  const PayloadContent origin(sample_payload(4 * kChunk));
  ByteVector chunk = to_vector(origin.chunk(1)), proof = origin.proof(1);
  CHECK(origin.verify(1, chunk, proof));
  CHECK_FALSE(origin.verify(0, chunk, proof));
  CHECK_FALSE(origin.verify(5, chunk, proof));
  CHECK_FALSE(origin.verify(1, chunk, Bytes(proof).first(32)));
  CHECK_FALSE(PayloadContent(Manifest{4 * kChunk - 1, origin.manifest().root}).verify(1, chunk, proof));
  proof.back() ^= std::byte{1};
  CHECK_FALSE(origin.verify(1, chunk, proof));
  chunk.back() ^= std::byte{1};
  CHECK_FALSE(origin.verify(1, chunk, origin.proof(1)));
}

TEST_CASE("the root of a payload is fixed") {
  // Computed with Python's hashlib from the formulas in docs/protocol/events.md.
  CHECK(to_hex(PayloadContent(make_payload(std::string(40'000, 'a'))).manifest().root) ==
        "63848e8eb7689e01a17af5eb0f3f011b62d77842252ccb05e1d2f3d6002b64fa");
}

TEST_CASE("a payload message decodes only with its exact length, and with an index and bits inside the payload") {
  using Type = PayloadMessage::Type;
  const PayloadContent content(sample_payload(2 * kChunk + 5));
  const Manifest& manifest = content.manifest();
  const ByteVector proof = content.proof(2);
  for (const PayloadMessage& message : {PayloadMessage{Type::have, manifest, ChunkSet::first(3), true},
                                        PayloadMessage{Type::request, manifest, {}, false, 2},
                                        PayloadMessage{Type::chunk, manifest, {}, false, 2, proof, content.chunk(2)},
                                        PayloadMessage{Type::decline, manifest, {}, false, 1}}) {
    ByteVector bytes = encode_payload_message(message);
    const auto decoded = decode_payload_message(bytes);
    REQUIRE(decoded);
    CHECK(encode_payload_message(decoded.value_or(PayloadMessage{})) == bytes);
    CHECK_FALSE(decode_payload_message(Bytes(bytes).first(bytes.size() - 1)));
    bytes.emplace_back();
    CHECK_FALSE(decode_payload_message(bytes));
  }
  CHECK_FALSE(decode_payload_message(encode_payload_message({Type::have, manifest, ChunkSet::first(4)})));
  CHECK_FALSE(decode_payload_message(encode_payload_message({Type::request, manifest, {}, false, 3})));
  CHECK_FALSE(decode_payload_message(encode_payload_message({Type{6}, manifest})));
}

TEST_CASE("the window of requests opens on a long link, and stays shut on a busy one") {
  RequestWindow distant, busy;
  for (int i = 0; i < 20; ++i) {
    distant.on_response(100ms + 1ms * static_cast<int>(distant.size()));
    busy.on_response(13ms * static_cast<int>(busy.size()));
    CHECK(busy.size() <= 2);
  }
  CHECK(distant.size() == RequestWindow::kSizeMax);
}

TEST_CASE("the shared window opens on a fast or long link, and stays at one chunk on a slow one") {
  // The chunks that are open after ten rounds. Each round takes the round trip, and the link's time for its chunks.
  const auto open_chunks = [](Duration round_trip, Duration per_chunk) {
    DownlinkWindow window;
    Instant now;
    std::uint64_t open = 0;
    for (int round = 0; round < 10; ++round) {
      for (open = 0; open < 100 && window.allows(now, open * limits::kChunk); ++open) window.on_request(now);
      const Duration took = round_trip + per_chunk * static_cast<int>(open);
      now += took;
      for (std::uint64_t n = 1; n <= open; ++n)
        window.on_response(now, limits::kChunk, n * limits::kChunk, took, round_trip);
    }
    return open;
  };
  CHECK(open_chunks(20ms, 512ms) == 1);  // 256 kbit/s
  CHECK(open_chunks(1ms, 1ms) > 30);
  CHECK(open_chunks(600ms, 13ms) > 30);  // 10 Mbit/s by satellite
}

TEST_CASE("the shared window closes after a pause, and a silent peer does not keep it closed") {
  DownlinkWindow window;
  const Instant now;
  window.on_response(now, limits::kChunk, limits::kChunk, 1ms, 1ms);
  window.on_request(now + 3s);
  CHECK(window.allows(now + 3s, limits::kChunk));
  const Instant later = now + DownlinkWindow::kMemory;
  window.on_request(later);
  CHECK_FALSE(window.allows(later, limits::kChunk));
  CHECK(window.allows(later + DownlinkWindow::kQueueTime, limits::kChunk));
  window.on_response(later + 1ms, 100, 100, 1ms, 1ms);
  CHECK_FALSE(window.allows(later + 1ms, limits::kChunk));
}

TEST_CASE("a few slow responses do not raise the timeout") {
  RequestTimeout timeout;
  for (int i = 0; i < 32; ++i) timeout.on_response(i % 8 == 0 ? 3s : 50ms);
  CHECK(timeout.get() == RequestTimeout::kFactor * 50ms);
}
