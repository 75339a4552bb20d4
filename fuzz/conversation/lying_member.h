// Applies an input's lies (lies.h) to the outputs of the liar's core. It opens each datagram and each frame of a
// stream, changes its parts, and signs and seals it again. It does not open a datagram that is inside another message.
#pragma once

#include "fuzz/conversation/lies.h"
#include "sim/world/process.h"

#include <deque>
#include <map>

namespace quorumor::fuzz {

// The liar and its peer are keymasters. Most of a scene takes place between them.
inline constexpr sim::World::Index kLiar = 0, kLiarsPeer = 1;

class LyingMember {
 public:
  // Requires: the arguments outlive this object, and the world does not run afterwards. `transcript` may be null.
  LyingMember(sim::World& world, std::span<const Lie> lies, Transcript* transcript);

  // The liar has a new TLS connection, whose first frame is sealed under this value.
  void on_connected(const ByteArray<32>& exporter) { exporters_.push_back(exporter); }

 private:
  // Bounds the time of one input.
  static constexpr std::size_t kRepeatsMax = 512;

  std::span<const Output> rewrite(NodeCore& core, std::span<const Output> outputs);
  void rewrite_datagram(NodeParts& liar, const Transmit& transmit);
  Bytes rewrite_stream(StreamId stream, Bytes bytes);
  void send_unprompted(const Lie& lie);

  // Each returns the false form of its argument, and sets `applied_` if a lie has applied.
  Bytes edit(Topic topic, Bytes truth);
  Bytes edit_message(Bytes plain);
  void edit_rumors(std::span<Rumor> rumors);
  // These results include the frame's length.
  ByteVector edit_frame(StreamId stream, Bytes frame);
  ByteVector edit_channel_frame(Bytes frame);
  // False if the result does not decode.
  bool edit_stream_message(Bytes plain, StreamMessage& message);

  // What to send in place of `truth`, which is one datagram's plaintext or one frame. `falsify` edits it.
  std::vector<Bytes> versions_of(Bytes truth, FunctionRef<Bytes()> falsify);
  std::size_t take_repeats(const Lie& lie);
  bool should_sign() const { return applied_ != nullptr && !applied_->is_unsigned; }
  Bytes keep(Bytes bytes) { return buffers_.emplace_back(to_vector(bytes)); }

  sim::World& world_;
  std::span<const Lie> lies_;
  Transcript* transcript_;
  std::map<Topic, std::uint16_t> turns_;
  std::size_t repeats_left_ = kRepeatsMax;
  std::vector<ByteArray<32>> exporters_;
  std::map<StreamId, bool> has_channels_;
  // These three belong to the present datagram or frame.
  const Lie* applied_ = nullptr;
  std::vector<Topic> topics_;    // whose turns it has used
  std::uint64_t variation_ = 0;  // the seed for Lie::varies; 0: none
  // These two last until the next call into the liar's core.
  std::vector<Output> outputs_;
  std::deque<ByteVector> buffers_;
};

}  // namespace quorumor::fuzz
