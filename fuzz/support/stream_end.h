// One end of a stream: a simulated node's. The caller is the driver, the network and whoever speaks at the other end,
// so no time passes, and the TLS exporter is always the same: a seed can hold a tree whose digests agree with the
// node's (services/sync/digest_tree.h).
#pragma once

#include "sim/world/process.h"

namespace quorumor::fuzz {

class StreamEnd {
 public:
  static constexpr ByteArray<32> kExporter{std::byte{5}};

  // Requires: the world outlives it; the node runs whenever a function is called.
  StreamEnd(sim::World& world, sim::World::Index node, const Endpoint& peer)
      : world_(world),
        node_(node),
        peer_(peer),
        meddler_(world.add_meddler(node, [this](NodeCore&, auto outputs) { return without_own(outputs); })) {}
  ~StreamEnd() { world_.remove_meddler(node_, meddler_); }
  StreamEnd(const StreamEnd&) = delete;
  StreamEnd& operator=(const StreamEnd&) = delete;

  // The peer has dialled. `number`: greater than those of the node's streams before. All three that connect and speak
  // return what the node says then, until it waits for an answer.
  ByteVector accept(std::uint32_t number) {
    id_ = kInboundStream | std::uint64_t{number} << 32;  // the world has lesser numbers
    return connect();
  }
  // The node dials the peer. It may refuse to: then the stream stays closed.
  ByteVector dial(StreamPurpose purpose) {
    is_dialling_ = true;
    sim::with_core(world_, node_, [&](auto& impl) { impl.sessions.dial(peer_, purpose); });
    is_dialling_ = false;
    return id_ == 0 ? ByteVector{} : connect();
  }
  ByteVector hear(Bytes data) { return is_open_ ? tell(StreamEvent::Kind::data, data) : ByteVector{}; }

  bool is_open() const noexcept { return is_open_; }
  bool is_server() const noexcept { return (id_ & kInboundStream) != 0; }

 private:
  ByteVector connect() {
    is_open_ = true;
    return tell(StreamEvent::Kind::connected, {});
  }
  // What the node sends is out at once, and it may go on.
  ByteVector tell(StreamEvent::Kind kind, Bytes data) {
    said_.clear();
    std::size_t before = 0;
    StreamEvent event{kind, peer_, kExporter, data};
    do {
      before = said_.size();
      world_.act(node_, [&](NodeCore& core) { return core.on_stream(world_.now(), id_, event); });
      event = {StreamEvent::Kind::drained, peer_, kExporter, {}};
    } while (is_open_ && said_.size() > before);
    return std::move(said_);
  }
  // The world does not know this stream, and carries out all else.
  std::span<const Output> without_own(std::span<const Output> outputs) {
    others_.clear();
    for (const Output& output : outputs) {
      const auto* const request = std::get_if<StreamRequest>(&output);
      if (request == nullptr || !take(*request)) others_.push_back(output);
    }
    return others_;
  }
  bool take(const StreamRequest& request) {
    if (is_dialling_ && request.action == StreamRequest::Action::dial && request.to == peer_) id_ = request.id;
    if (request.id != id_) return false;
    said_.insert(said_.end(), request.bytes.begin(), request.bytes.end());
    if (request.action == StreamRequest::Action::close) is_open_ = false;
    return true;
  }

  sim::World& world_;
  const sim::World::Index node_;
  const Endpoint peer_;
  const std::uint64_t meddler_;
  StreamId id_ = 0;  // 0: none yet
  bool is_dialling_ = false, is_open_ = false;
  ByteVector said_;
  std::vector<Output> others_;
};

}  // namespace quorumor::fuzz
