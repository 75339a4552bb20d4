// A service that sends numbered messages on its channel, as fast as the channel takes them, and checks what arrives.
#pragma once

#include "membership/streams/channels.h"
#include "node/core/impl.h"

#include <doctest/doctest.h>

#include <map>

namespace quorumor::test {

class ChannelService final : public Service {
 public:
  struct Peer {
    std::size_t to_send = 0, size = 0;
    std::uint32_t sent = 0, received = 0;
    std::size_t closed = 0;
    std::optional<SendResult> result;  // of the last send
  };

  // Requires: the core is not called after this object is destroyed.
  ChannelService(NodeCore& core, ChannelId channel)
      : s_(CoreAccess::impl(core).state), declaration_{.name = "test", .stream_channel = channel} {
    s_.services.add(declaration_, *this);
  }

  // Messages leave at the node's next timer. Requires: size >= 4.
  void plan(const NodeId& to, std::size_t count, std::size_t size) {
    peers[to].to_send += count;
    peers[to].size = size;
    planned_.push_back(to);
  }
  void on_timer() override {
    for (const NodeId& to : std::exchange(planned_, {})) on_channel_room(*s_.table.find(to));
  }
  void resume(const NodeId& from) {
    is_paused = false;
    s_.services.channels().resume(from, *declaration_.stream_channel);
  }

  std::map<NodeId, Peer> peers;
  bool is_paused = false;

 private:
  void on_channel_room(const Member& to) override {
    Peer& peer = peers[to.id()];
    ByteVector message(peer.size);
    for (; peer.to_send > 0; --peer.to_send, ++peer.sent) {
      store_le(message.data(), peer.sent);
      peer.result = s_.services.channels().send(to, *declaration_.stream_channel, message);
      if (peer.result != SendResult::queued) return;
    }
  }
  Reading on_channel_message(const Member& from, Bytes message) override {
    if (is_paused) return Reading::paused;
    CHECK(load_le<std::uint32_t>(message.data()) == peers[from.id()].received++);
    return Reading::taken;
  }
  void on_channel_closed(const NodeId& peer) override { ++peers[peer].closed; }

  NodeParts& s_;
  const ServiceDeclaration declaration_;
  std::vector<NodeId> planned_;
};

}  // namespace quorumor::test
