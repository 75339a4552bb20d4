// The segments of a tunnel, which carries a stream in frames. The input is a list of steps for its two ends and for the
// network between them. Unless a step forges a segment, each end reads exactly what the other has written.
//
//   step = side (bit 0) and TunnelStep (the other bits) u8 | amount u8 | for `forge`: a path message of that size
#include "base/codec.h"
#include "membership/paths/reliable_stream.h"
#include "target.h"

using namespace quorumor;

namespace {

enum class TunnelStep : std::uint8_t { write, wait, deliver, duplicate, lose, forge };
constexpr unsigned kTunnelSteps = 6;

struct TunnelEnd {
  static constexpr std::size_t kWrittenMax = 4 * path::kSegmentMax * ReliableStream::kFirstWindow;
  static constexpr std::size_t kInFlightMax = 128;

  // As a connection does, this waits until its last write has drained.
  void write(std::size_t size) {
    if (!stream.is_drained() || written.size() > kWrittenMax) return;
    for (std::size_t i = 0; i < size; ++i) written.push_back(static_cast<std::byte>(written.size() % 251));
    stream.write(Bytes(written).last(size));
  }

  void transmit(Instant now, TunnelEnd& to) {
    stream.transmit(now, [&to](path::Segment& segment) {
      ByteArray<limits::kPlain> buffer{};
      const Bytes encoded = path::encode(segment, buffer);
      QUORUMOR_ASSERT(path::decode(encoded).has_value());
      if (to.arriving.size() < kInFlightMax) to.arriving.push_back(to_vector(encoded));
    });
  }

  void receive(Instant now, Bytes encoded) {
    const auto message = path::decode(encoded);
    const auto* const segment = message ? std::get_if<path::Segment>(&message.value()) : nullptr;
    if (segment != nullptr) stream.receive(now, *segment);
    while (const auto bytes = stream.read()) received.insert(received.end(), bytes->begin(), bytes->end());
  }

  ReliableStream stream{ReliableStream::kTimeoutMin};
  ByteVector written{}, received{};
  std::vector<ByteVector> arriving{};
};

// Ends both directions over a network without faults.
void drain_tunnel(Instant now, TunnelEnd& one, TunnelEnd& other) {
  constexpr int kRoundsMax = 200;
  one.stream.finish();
  other.stream.finish();
  for (int round = 0; round < kRoundsMax && !(one.stream.is_delivered() && other.stream.is_delivered()); ++round) {
    now += ReliableStream::kTimeoutMax;
    for (const auto& [from, to] : {std::pair{&one, &other}, std::pair{&other, &one}}) {
      from->transmit(now, *to);
      for (const ByteVector& segment : std::exchange(to->arriving, {})) to->receive(now, segment);
    }
  }
}

}  // namespace

FUZZ_TARGET(tunnel) {
  std::array<TunnelEnd, 2> ends{};
  Instant now{1s};
  bool is_forged = false;
  for (Reader in(input); in.left() >= 2;) {
    const unsigned first = in.u8();
    const std::uint8_t amount = in.u8();
    const auto step = static_cast<TunnelStep>(first / 2 % kTunnelSteps);
    TunnelEnd& end = ends[first % 2];
    if (step == TunnelStep::write) {
      end.write(std::size_t{amount} * amount);
    } else if (step == TunnelStep::wait) {
      now += amount * 10ms;
    } else if (step == TunnelStep::forge) {
      is_forged = true;
      end.receive(now, in.raw(std::min<std::size_t>(amount, in.left())));
    } else if (!end.arriving.empty()) {
      const auto chosen = end.arriving.begin() + amount % std::ssize(end.arriving);
      if (step != TunnelStep::lose) end.receive(now, *chosen);
      if (step != TunnelStep::duplicate) end.arriving.erase(chosen);
    }
    end.transmit(now, ends[1 - first % 2]);
  }
  drain_tunnel(now, ends[0], ends[1]);
  if (is_forged) return;
  QUORUMOR_ASSERT(ends[0].stream.has_ended() && ends[1].stream.has_ended());
  QUORUMOR_ASSERT(ends[0].received == ends[1].written && ends[1].received == ends[0].written);
}
