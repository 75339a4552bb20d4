// The pure parts: the format, the assembler and the reliable stream.
#include "crypto/primitives/drbg.h"
#include "membership/paths/assembler.h"
#include "membership/paths/reliable_stream.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

ByteVector encoded(const path::Message& message) {
  ByteArray<limits::kPlain> out;
  return to_vector(path::encode(message, out));
}

path::Part part_of(const ByteVector& datagram, std::uint8_t number, std::uint8_t index) {
  const Bytes rest = Bytes(datagram).subspan(index * path::kPartSize);
  return {number, index, static_cast<std::uint16_t>(datagram.size()),
          rest.first(std::min(rest.size(), path::kPartSize))};
}

// A stream over a link with a rate and an endless queue. Only the first side sends data.
struct ShapedStream {
  Duration segment_time, one_way;
  std::size_t loses_one_in = 0;
  bool states_window = true;
  std::array<ReliableStream, 2> sides{ReliableStream(500ms), ReliableStream(500ms)};
  std::multimap<Instant, std::pair<std::size_t, ByteVector>> link{};
  Instant now{}, free_at{}, outage_until{};
  Duration longest_queue{};
  std::size_t transmissions = 0;

  // Returns the time until the segments are read.
  Duration carry(std::size_t segments) {
    const Instant began = now;
    sides[0].write(ByteVector(segments * path::kSegmentMax));
    for (; segments > 0 && now < began + 1min; now += 1ms) {
      for (; !link.empty() && link.begin()->first <= now; link.erase(link.begin())) {
        const auto& [to, bytes] = link.begin()->second;
        sides[to].receive(now, std::get<path::Segment>(path::decode(bytes).value()));
      }
      while (const auto bytes = sides[1].read()) segments -= bytes->size() / path::kSegmentMax;
      sides[0].transmit(now, [&](const path::Segment& segment) {
        ++transmissions;
        if (now < outage_until || (loses_one_in != 0 && transmissions % loses_one_in == 0)) return;
        free_at = std::max(free_at, now) + (segment.bytes.empty() ? 2ms : segment_time);
        longest_queue = std::max(longest_queue, free_at - now);
        link.emplace(free_at + one_way, std::pair(1, encoded(segment)));
      });
      sides[1].transmit(now, [&](path::Segment& segment) {
        if (!states_window && segment.type == path::Segment::Type::ack) segment.number = 0;
        link.emplace(now + one_way, std::pair(0, encoded(segment)));
      });
    }
    return now - began;
  }
};

}  // namespace

TEST_CASE("path messages have fixed bytes") {
  const Endpoint at = Endpoint::v4(192, 0, 2, 1, 0x1234);
  const ByteVector data{std::byte{9}};
  const std::pair<path::Message, std::string> cases[] = {
      {path::Challenge{Sequence{1}, path::Challenge::Route::relay, {std::byte{7}}, 28},
       "ff03"
       "0100000000000000"
       "01"
       "07000000000000000000000000000000"
       "00"},
      {path::Response{Sequence{1}, at, 0},
       "ff04"
       "0100000000000000"
       "04c00002013412"},
      {path::Hold{}, "ff05" + std::string(50, '0')},
      {path::Held{true, std::nullopt}, "ff060100"},
      {path::DialBack{true}, "ff0901"},
      {path::Offer{true, at}, "ff070104c00002013412" + std::string(34, '0')},
      {path::Segment{1, path::Segment::Type::data, true, 2, 3, 4, data},
       "ff08"
       "0100000000000000"
       "81"
       "020000000300000004000000"
       "09"}};
  for (const auto& [message, hex] : cases) {
    const ByteVector bytes = encoded(message);
    CHECK(to_hex(bytes) == hex);
    CHECK(encoded(path::decode(bytes).value()) == bytes);
  }
}

TEST_CASE("path messages with values out of range are refused") {
  const ByteVector datagram(path::kCarriedMax);
  CHECK(encoded(path::Carry{{}, 0, datagram}).size() == limits::kPlain);
  const path::Message refused[] = {path::Carry{{}, 3, datagram},
                                   path::Carry{{}, 0, Bytes(datagram).first(limits::kShortOverhead)},
                                   path::Part{0, 3, 1200, Bytes(datagram).first(1)},
                                   path::Part{0, 0, 1201, Bytes(datagram).first(path::kPartSize)},
                                   path::Part{0, 2, 1200, Bytes(datagram).first(path::kPartSize)},
                                   path::Segment{0, path::Segment::Type::ack, false, 0, 0, 0,
                                                 Bytes(datagram).first(1)}};
  for (const path::Message& message : refused) CHECK(path::decode(encoded(message)).error() == path::Error::malformed);
  CHECK(path::decode(ByteVector{path::kMark, std::byte{10}}).error() == path::Error::unknown_kind);
}

TEST_CASE("a body states a reach of up to four relays") {
  Reach reach{true, false, true, std::vector<NodeId>(Reach::kRelaysMax, NodeId{std::byte{1}})};
  const ByteVector fields = encode_body_fields(0, "", reach);
  CHECK(decode_reach(decode_body_fields(fields)->reach) == reach);
  reach.relays.emplace_back();
  CHECK_FALSE(decode_body_fields(encode_body_fields(0, "", reach)));
}

TEST_CASE("parts make a datagram in any order, whatever another sender leaves unfinished") {
  Drbg rng(ByteArray<32>{}, "parts");
  ByteVector datagram(limits::kDatagram);
  rng.fill(datagram);
  const NodeId honest{std::byte{1}}, liar{std::byte{2}};
  Assembler assembler;
  CHECK_FALSE(assembler.add(honest, {}, part_of(datagram, 5, 2)));
  for (std::uint8_t number = 0; number < 200; ++number)
    CHECK_FALSE(assembler.add(liar, {}, part_of(datagram, number, 0)));
  CHECK(assembler.size() == 1 + Assembler::kSlotsPerSenderMax);
  CHECK_FALSE(assembler.add(honest, {}, part_of(datagram, 5, 0)));
  CHECK_FALSE(assembler.add(honest, Endpoint::v4(192, 0, 2, 1, 1), part_of(datagram, 5, 1)));
  CHECK(to_vector(assembler.add(honest, {}, part_of(datagram, 5, 1)).value()) == datagram);
  for (std::uint8_t id = 0; id < 200; ++id) assembler.add({std::byte{3}, std::byte{id}}, {}, part_of(datagram, 0, 0));
  CHECK(assembler.size() == Assembler::kSlotsMax);
}

TEST_CASE("a reliable stream delivers in order over a link that loses, repeats and reorders") {
  Drbg rng(ByteArray<32>{}, "link");
  ByteVector sent(200'000), received;
  rng.fill(sent);
  std::array sides{ReliableStream(500ms), ReliableStream(500ms)};
  sides[0].write(sent);
  sides[0].finish();
  struct Flying {
    std::size_t to;
    ByteVector bytes;
  };
  std::multimap<Instant, Flying> link;
  for (Instant now; !sides[0].is_delivered(); now += 5ms) {
    REQUIRE(now < Instant{} + 2min);
    for (; !link.empty() && link.begin()->first <= now; link.erase(link.begin())) {
      const Flying& flying = link.begin()->second;
      sides[flying.to].receive(now, std::get<path::Segment>(path::decode(flying.bytes).value()));
    }
    while (const auto bytes = sides[1].read()) received.insert(received.end(), bytes->begin(), bytes->end());
    for (const std::size_t from : {0U, 1U}) {
      sides[from].transmit(now, [&](const path::Segment& segment) {
        for (std::uint64_t copies = (rng.below(10) + 6) / 8; copies > 0 || rng.below(20) == 0; copies = 0) {
          link.emplace(now + 10ms + rng.below(30) * 1ms, Flying{1 - from, encoded(segment)});
        }
      });
    }
  }
  CHECK(sides[1].has_ended());
  CHECK(received == sent);
}

TEST_CASE("a reliable stream fills a slow link with a short queue, and sends each segment about once") {
  constexpr Duration kSegmentTime = 35ms;  // 256 kbit/s
  constexpr std::size_t kSegments = 250;
  ShapedStream stream{kSegmentTime, 10ms};
  SUBCASE("from its start") {}
  SUBCASE("after many small writes") {
    for (int i = 0; i < 100; ++i) stream.carry(1);
    stream.transmissions = 0;
  }
  CHECK(stream.carry(kSegments) <= kSegments * kSegmentTime * 11 / 10);
  CHECK(stream.transmissions <= kSegments + kSegments / 20);
  CHECK(stream.longest_queue <= 400ms);
}

TEST_CASE("a reliable stream fills a long link, and repeats only the lost segments") {
  ShapedStream stream{.segment_time = 1ms, .one_way = 50ms, .loses_one_in = 1500};
  CHECK(stream.carry(4000) <= 5s);
  CHECK(stream.transmissions <= 4005);
  CHECK(stream.longest_queue <= 200ms);
}

TEST_CASE("a reliable stream repairs a lost window within two timeouts, also if its path has become faster") {
  ShapedStream stream{.segment_time = 0ms, .one_way = 10ms};
  stream.carry(100);
  stream.outage_until = stream.now + 50ms;
  stream.one_way = 1ms;
  CHECK(stream.carry(30) <= 500ms);
}

TEST_CASE("a reliable stream keeps the first window if its peer states none, as release 0.6 does") {
  ShapedStream stream{.segment_time = 1ms, .one_way = 50ms, .states_window = false};
  CHECK(stream.carry(20 * ReliableStream::kFirstWindow) >= 20 * 100ms);
}
