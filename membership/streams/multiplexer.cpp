#include "membership/streams/multiplexer.h"

#include <algorithm>
#include <utility>

namespace quorumor {

void Multiplexer::Frames::push(ChannelId id, Bytes message) {
  // Popped frames are removed only when that is free or may save an allocation, so `pop` moves no bytes.
  if (size() == 0 || bytes_.size() + channel_frame_size(message.size()) > bytes_.capacity()) {
    bytes_.erase(bytes_.begin(), bytes_.begin() + static_cast<std::ptrdiff_t>(std::exchange(head_, 0)));
    // Without spare room, a queue that stays almost full would move all its bytes for each message.
    if (size() + size() / 4 > bytes_.capacity()) bytes_.reserve(2 * size());
  }
  append_channel_frame({ChannelFrame::Type::message, id, message}, bytes_);
}

Bytes Multiplexer::Frames::front() const noexcept {
  return Bytes(bytes_).subspan(head_, kChannelLengthSize + load_le<std::uint32_t>(&bytes_[head_]));
}

bool Multiplexer::send(ChannelId id, Bytes message) {
  Lane& lane = lanes_[id];
  if (lane.outbox.size() + channel_frame_size(message.size()) > kQueueMax) {
    lane.was_full = true;
    return false;
  }
  lane.outbox.push(id, message);
  return true;
}

bool Multiplexer::take_room(ChannelId id) {
  const auto found = lanes_.find(id);
  if (found == lanes_.end() || found->second.outbox.size() > kQueueMax / 2) return false;
  return std::exchange(found->second.was_full, false);
}

Multiplexer::Lane* Multiplexer::next_lane() noexcept {
  Lane* next = nullptr;
  for (auto& [id, lane] : lanes_) {
    const bool can_send =
        lane.outbox.size() > 0 && lane.outbox.front().size() <= channel_window(id) - lane.unacknowledged;
    if (can_send && (next == nullptr || lane.virtual_finish < next->virtual_finish)) next = &lane;
  }
  return next;
}

void Multiplexer::fill(ByteVector& out) {
  for (auto& [id, lane] : lanes_) {
    if (lane.credit_owed < kCreditMin) continue;
    const auto credit = static_cast<std::uint32_t>(std::exchange(lane.credit_owed, 0));
    append_channel_frame({ChannelFrame::Type::credit, id, {}, credit}, out);
  }
  for (Lane* lane = next_lane(); lane != nullptr && out.size() < kBatch; lane = next_lane()) {
    const Bytes frame = lane->outbox.front();
    out.insert(out.end(), frame.begin(), frame.end());
    lane->outbox.pop();
    lane->unacknowledged += frame.size();
    virtual_now_ = std::max(virtual_now_, lane->virtual_finish);
    lane->virtual_finish = virtual_now_ + frame.size();
  }
}

bool Multiplexer::receive(const ChannelFrame& frame) {
  Lane& lane = lanes_[frame.channel];
  if (frame.type == ChannelFrame::Type::credit) {
    if (frame.credit > lane.unacknowledged) return false;
    lane.unacknowledged -= frame.credit;
    return true;
  }
  const std::size_t used = lane.credit_owed + lane.inbox.size();
  if (used + channel_frame_size(frame.message.size()) > channel_window(frame.channel)) return false;
  lane.inbox.push(frame.channel, frame.message);
  return true;
}

std::optional<Bytes> Multiplexer::peek(ChannelId id) const {
  const auto found = lanes_.find(id);
  if (found == lanes_.end() || found->second.inbox.size() == 0) return std::nullopt;
  return decode_channel_frame(found->second.inbox.front().subspan(kChannelLengthSize)).value().message;
}

void Multiplexer::pop(ChannelId id) {
  Lane& lane = lanes_.at(id);
  lane.credit_owed += lane.inbox.front().size();
  lane.inbox.pop();
}

}  // namespace quorumor
