// Shares one connection between channels (docs/protocol/wire.md). Each channel carries messages in order.
//
//  * Flow control: a sender has at most channel_window bytes unacknowledged on a channel. The receiver returns credit
//    for the messages that its service has taken. So a stalled reader blocks only its own channel, and the connection
//    itself is always read.
//  * Growth: a sender that uses over half of a wide window on a long link asks for more. The receiver's service decides
//    (`widen`). The sender gives the growth back once it has not needed it for kGrowthHold.
//  * Fairness: the channel that has sent the fewest bytes goes next (start-time fair queueing). A channel saves up no
//    share while it is idle. So busy channels get equal bytes, and a quiet channel goes ahead of them.
//
// Bound: a channel holds kQueueMax bytes to send and one window of received bytes, and allocates at most twice that.
// The caller bounds the number of channels. Buffers are reused. Pure; not thread-safe.
#pragma once

#include "base/time.h"
#include "wire/channel_frame.h"

#include <map>
#include <optional>

namespace quorumor {

class Multiplexer {
 public:
  static constexpr std::size_t kQueueMax = 128 * 1024;
  static constexpr std::size_t kBatch = 32 * 1024;
  static constexpr std::size_t kCreditMin = kChannelWindow / 4;  // smaller amounts are not worth a frame
  static constexpr Duration kGrowthHold = 10s;

  // Queues a message. Returns false if the channel's queue is full. Requires: message.size() <= kChannelMessageMax.
  bool send(ChannelId id, Bytes message);
  bool has_queued(ChannelId id) const { return lanes_.contains(id) && lanes_.at(id).outbox.size() > 0; }
  // True once after a failed `send`, when the queue has room for the largest message.
  bool take_room(ChannelId id);
  // Has the same effect on `take_room` as a failed `send`.
  void await_room(ChannelId id) { lanes_[id].was_full = true; }
  // Appends the credits that are due, and then messages until `out` has kBatch bytes or no channel can send.
  void fill(Instant now, ByteVector& out);

  // Returns false if the peer exceeded its window, or returned bytes that it never had.
  // Requires: frame.is_of_channel().
  bool receive(Instant now, const ChannelFrame& frame);
  // The oldest received message that has not been popped. It is valid until the next `receive`.
  std::optional<Bytes> peek(ChannelId id) const;
  // Requires: peek(id) has a value.
  void pop(ChannelId id);

  // True if the peer has asked for a larger window, and the reader keeps up.
  bool is_growth_wanted(ChannelId id) const;
  // Doubles the peer's window, as far as `growth` stays within `growth_max`. Requires: is_growth_wanted(id).
  void widen(ChannelId id, std::size_t growth_max);
  std::size_t growth() const noexcept { return growth_; }  // of all windows of the peer

 private:
  // Encoded message frames in one buffer, oldest first.
  class Frames {
   public:
    std::size_t size() const noexcept { return bytes_.size() - head_; }
    void push(ChannelId id, Bytes message);
    Bytes front() const noexcept;  // with its length; requires: size() > 0
    void pop() noexcept { head_ += front().size(); }
    void shrink();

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

    // The growth of the window in which this side sends.
    std::size_t own_growth = 0;
    bool awaits_growth = false;
    Instant growth_needed_at{};
    std::optional<Instant> credit_due_since;  // measures a round trip
    std::optional<Duration> round_trip_min;
    // The growth of the window in which the peer sends.
    std::size_t peer_growth = 0;
    std::size_t last_growth = 0;  // the newest part of it, which may still be on its way
    bool is_growth_wanted = false;
    std::optional<std::uint32_t> growth_owed;  // an unsent answer
  };
  static void append_window_frames(Instant now, ChannelId id, Lane& lane, ByteVector& out);
  Lane* next_lane() noexcept;

  std::map<ChannelId, Lane> lanes_;
  std::size_t growth_ = 0;
  std::uint64_t virtual_now_ = 0;  // virtual time: when the last sent message starts
};

static_assert(channel_frame_size(kChannelMessageMax) <= Multiplexer::kQueueMax / 2, "take_room promises this");
static_assert(channel_frame_size(kChannelMessageMax) + Multiplexer::kCreditMin <= kChannelWindow,
              "credit that is held back must not block the largest message");

}  // namespace quorumor
