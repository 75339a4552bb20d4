#include "membership/streams/multiplexer.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

// A window that allows this rate does not grow. Its limit is the receiver's CPU, so further bytes would only wait in
// the kernel, ahead of the other channels.
constexpr std::size_t kWindowBytesPerMillisecondMax = 256 * 1024;

}  // namespace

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

void Multiplexer::Frames::shrink() { bytes_ = to_vector(Bytes(bytes_).subspan(std::exchange(head_, 0))); }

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
    const bool can_send = lane.outbox.size() > 0 &&
                          lane.outbox.front().size() <= channel_window(id) + lane.own_growth - lane.unacknowledged;
    if (can_send && (next == nullptr || lane.virtual_finish < next->virtual_finish)) next = &lane;
  }
  return next;
}

void Multiplexer::append_window_frames(Instant now, ChannelId id, Lane& lane, ByteVector& out) {
  using Type = ChannelFrame::Type;
  const auto append = [&](Type type, std::size_t bytes) {
    append_channel_frame({type, id, {}, static_cast<std::uint32_t>(bytes)}, out);
  };
  if (lane.credit_owed >= kCreditMin) append(Type::credit, std::exchange(lane.credit_owed, 0));
  if (channel_window(id) != kWideChannelWindow) return;
  if (const auto added = std::exchange(lane.growth_owed, std::nullopt)) append(Type::widen, *added);

  if (lane.unacknowledged > kWideChannelWindow / 2) lane.growth_needed_at = now;
  if (lane.own_growth > 0 && now >= lane.growth_needed_at + kGrowthHold)
    append(Type::narrow, std::exchange(lane.own_growth, 0));

  const std::size_t window = kWideChannelWindow + lane.own_growth;
  const bool is_long =
      std::cmp_greater(lane.round_trip_min.value_or(0ms) / 1ms, window / kWindowBytesPerMillisecondMax);
  const bool needs_more = is_long && lane.outbox.size() > 0 && lane.unacknowledged > window / 2;
  if (needs_more && !std::exchange(lane.awaits_growth, true)) append(Type::want_window, 0);
}

void Multiplexer::fill(Instant now, ByteVector& out) {
  for (auto& [id, lane] : lanes_) append_window_frames(now, id, lane, out);
  for (Lane* lane = next_lane(); lane != nullptr && out.size() < kBatch; lane = next_lane()) {
    const Bytes frame = lane->outbox.front();
    out.insert(out.end(), frame.begin(), frame.end());
    lane->outbox.pop();
    if (lane->unacknowledged < kCreditMin && lane->unacknowledged + frame.size() >= kCreditMin)
      lane->credit_due_since = now;
    lane->unacknowledged += frame.size();
    virtual_now_ = std::max(virtual_now_, lane->virtual_finish);
    lane->virtual_finish = virtual_now_ + frame.size();
  }
}

bool Multiplexer::receive(Instant now, const ChannelFrame& frame) {
  using Type = ChannelFrame::Type;
  Lane& lane = lanes_[frame.channel];
  const std::size_t room = channel_window(frame.channel) + lane.peer_growth - lane.credit_owed - lane.inbox.size();
  switch (frame.type) {
    case Type::message:
      if (channel_frame_size(frame.message.size()) > room) return false;
      lane.inbox.push(frame.channel, frame.message);
      return true;
    case Type::credit:
      if (frame.credit > lane.unacknowledged) return false;
      lane.unacknowledged -= frame.credit;
      if (const auto since = std::exchange(lane.credit_due_since, std::nullopt))
        lane.round_trip_min = std::min(lane.round_trip_min.value_or(Duration::max()), now - *since);
      return true;
    case Type::want_window: return !lane.growth_owed && !std::exchange(lane.is_growth_wanted, true);
    case Type::widen:
      if (!std::exchange(lane.awaits_growth, false) || frame.credit > kWindowGrowthMax - lane.own_growth) return false;
      lane.own_growth += frame.credit;
      return true;
    case Type::narrow:
      if (frame.credit == 0 || frame.credit > std::min(lane.peer_growth, room)) return false;
      // The peer gives back all that it has heard of. Otherwise a liar could have the inbox copied for each byte.
      if (frame.credit < lane.peer_growth - lane.last_growth) return false;
      lane.peer_growth -= frame.credit;
      growth_ -= frame.credit;
      lane.last_growth = 0;
      lane.inbox.shrink();
      return true;
    default: return false;
  }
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

bool Multiplexer::is_growth_wanted(ChannelId id) const {
  const auto found = lanes_.find(id);
  return found != lanes_.end() && found->second.is_growth_wanted && found->second.inbox.size() < kCreditMin;
}

void Multiplexer::widen(ChannelId id, std::size_t growth_max) {
  Lane& lane = lanes_.at(id);
  const std::size_t added = std::min({channel_window(id) + lane.peer_growth, kWindowGrowthMax - lane.peer_growth,
                                      growth_max - std::min(growth_max, growth_)});
  lane.peer_growth += added;
  lane.last_growth = added;
  growth_ += added;
  lane.growth_owed = static_cast<std::uint32_t>(added);
  lane.is_growth_wanted = false;
}

}  // namespace quorumor
