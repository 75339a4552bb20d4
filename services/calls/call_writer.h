// Writes requests or answers to one channel of one member, in order, and holds those that do not fit yet. A payload
// stays shared with the application, and is copied one piece at a time.
#pragma once

#include "membership/parts/service.h"
#include "services/calls/call_memory.h"

#include <map>

namespace quorumor {

class CallWriter {
 public:
  struct Item {
    CallId id = 0;
    Instant deadline{};
    std::string name{};  // empty for an answer
    CallEnding ending = CallEnding::answered;
    Payload payload{};
    CallCharge charge{};
  };

  explicit CallWriter(ChannelId channel) noexcept : channel_(channel) {}

  // Requires: `key` is above all earlier keys.
  void add(std::uint64_t key, Item item, Instant now);
  // Writes until the channel is full. Requires: the member's connection is ready for calls.
  void write(Channels& channels, const Member& to, Instant now);
  // Withdraws an item, so that the member never gets all of it. False if it is too late: the item is completely
  // written.
  bool remove(std::uint64_t key);
  // Removes the items whose deadline is not after `time`, and returns their ids.
  std::vector<CallId> remove_due(Instant time);
  CallId remove_newest();  // requires: there is an item
  // The connection has closed, so a partly written item starts again.
  void rewind() noexcept;
  // The next request then states no time since the previous one (CallMessage::gap_us).
  void forget_last_request() noexcept { last_request_at_.reset(); }

  bool holds(std::uint64_t key) const { return items_.contains(key); }
  std::size_t size() const noexcept { return items_.size(); }
  bool is_idle() const noexcept { return items_.empty() && !must_abandon_; }
  // How long items have waited without any write.
  Duration stalled_for(Instant now) const noexcept { return items_.empty() ? Duration{} : now - moved_at_; }

 private:
  CallMessage next_message(Instant now) const;

  ChannelId channel_;
  std::map<std::uint64_t, Item> items_;
  std::size_t written_ = 0;    // bytes of the first item's payload
  bool must_abandon_ = false;  // a partly written item was removed, and the member does not know yet
  Instant moved_at_{};
  std::optional<Instant> last_request_at_;
};

// Does nothing without an open connection, or if the channel is full. So no rule may depend on a signal's arrival.
void send_call_signal(Channels& channels, const Member* to, const CallMessage& signal);
// Resumes all channels of calls, because a liar may have sent the message that paused one on any of them.
void resume_call_channels(Channels& channels, const NodeId& member);

}  // namespace quorumor
