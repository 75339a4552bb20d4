// Shares one connection between channels (docs/protocol/channels.md). Each channel carries messages in order.
//
//  * Flow control: a sender has at most channel_window bytes unacknowledged on a channel. The receiver returns credit
//    for the messages that its service has taken. So a stalled reader blocks only its own channel, and the connection
//    itself is always read.
//  * Fairness: the channel that has sent the fewest bytes goes next (start-time fair queueing). A channel saves up no
//    share while it is idle. So busy channels get equal bytes, and a quiet channel goes ahead of them.
//
// Bound: a channel holds kQueueMax bytes to send and channel_window received bytes, and allocates at most twice that.
// The caller bounds the number of channels. Buffers are reused. Pure; not thread-safe.
#pragma once

#include "wire/channel_frame.h"

#include <map>
#include <optional>

namespace quorumor {

class Multiplexer {
 public:
  static constexpr std::size_t kQueueMax = 128 * 1024;
  static constexpr std::size_t kBatch = 32 * 1024;
  static constexpr std::size_t kCreditMin = kChannelWindow / 4;  // smaller amounts are not worth a frame

  // Queues a message. Returns false if the channel's queue is full. Requires: message.size() <= kChannelMessageMax.
  bool send(ChannelId id, Bytes message);
  // True once after a failed `send`, when the queue has room for the largest message.
  bool take_room(ChannelId id);
  // Has the same effect on `take_room` as a failed `send`.
  void await_room(ChannelId id) { lanes_[id].was_full = true; }
  // Appends the credits that are due, and then messages until `out` has kBatch bytes or no channel can send.
  void fill(ByteVector& out);

  // Takes a message or a credit. Returns false if the peer exceeded its window, or returned credit that it never had.
  bool receive(const ChannelFrame& frame);
  // The oldest received message that has not been popped. It is valid until the next `receive`.
  std::optional<Bytes> peek(ChannelId id) const;
  // Requires: peek(id) has a value.
  void pop(ChannelId id);

 private:
  // Encoded message frames in one buffer, oldest first.
  class Frames {
   public:
    std::size_t size() const noexcept { return bytes_.size() - head_; }
    void push(ChannelId id, Bytes message);
    Bytes front() const noexcept;  // with its length; requires: size() > 0
    void pop() noexcept { head_ += front().size(); }

   private:
    ByteVector bytes_;
    std::size_t head_ = 0;
  };
  // The state of one channel. Virtual time is counted in sent bytes.
  struct Lane {
    Frames outbox, inbox;
    std::size_t unacknowledged = 0;    // the sent bytes for which no credit has come back
    std::size_t credit_owed = 0;       // the bytes that were popped and not yet returned as credit
    std::uint64_t virtual_finish = 0;  // virtual time: when the last sent message ends
    bool was_full = false;
  };
  Lane* next_lane() noexcept;

  std::map<ChannelId, Lane> lanes_;
  std::uint64_t virtual_now_ = 0;  // virtual time: when the last sent message starts
};

static_assert(channel_frame_size(kChannelMessageMax) <= Multiplexer::kQueueMax / 2, "take_room promises this");
static_assert(channel_frame_size(kChannelMessageMax) + Multiplexer::kCreditMin <= kChannelWindow,
              "credit that is held back must not block the largest message");

}  // namespace quorumor
