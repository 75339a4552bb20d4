#include "services/calls/call_writer.h"

#include "membership/streams/channels.h"

#include <algorithm>

namespace quorumor {

void CallWriter::add(std::uint64_t key, Item item, Instant now) {
  if (items_.empty()) moved_at_ = now;
  items_.emplace_hint(items_.end(), key, std::move(item));
}

CallMessage CallWriter::next_message(Instant now) const {
  using Type = CallMessage::Type;
  const bool is_request = channel_ == kRequestChannel || channel_ == kLargeRequestChannel;
  CallMessage out{is_request ? Type::request_piece : Type::answer_piece};
  if (must_abandon_) return out;
  const Item& item = items_.begin()->second;
  const Bytes rest = bytes_of(item.payload).subspan(written_);
  out.data = rest.first(std::min(rest.size(), kCallPieceMax));
  if (written_ > 0) return out;
  out.type = is_request ? Type::request : Type::answer;
  out.id = item.id;
  out.size = static_cast<std::uint32_t>(rest.size());
  out.timeout = std::chrono::ceil<std::chrono::milliseconds>(std::max(item.deadline - now, Duration{}));
  out.name = item.name;
  out.ending = item.ending;
  if (last_request_at_) {
    const auto gap = std::chrono::ceil<std::chrono::microseconds>(now - *last_request_at_);
    out.gap_us = static_cast<std::uint32_t>(std::min<std::int64_t>(gap.count(), kUnknownCallGap));
  }
  return out;
}

void CallWriter::write(Channels& channels, const Member& to, Instant now) {
  while (!is_idle()) {
    CallMessageBuffer buffer;
    const CallMessage message = next_message(now);
    if (channels.send(to, channel_, encode_call_message(message, buffer)) != SendResult::queued) return;
    moved_at_ = now;
    if (std::exchange(must_abandon_, false)) continue;
    if (message.type == CallMessage::Type::request) last_request_at_ = now;
    written_ += message.data.size();
    if (written_ < bytes_of(items_.begin()->second.payload).size()) continue;
    items_.erase(items_.begin());
    written_ = 0;
  }
}

// An item is partly written only while the channel is full, so on_channel_room follows and the member is told then.
bool CallWriter::remove(std::uint64_t key) {
  const auto found = items_.find(key);
  if (found == items_.end()) return false;
  if (found == items_.begin() && std::exchange(written_, 0) > 0) must_abandon_ = true;
  items_.erase(found);
  return true;
}

std::vector<CallId> CallWriter::remove_due(Instant time) {
  std::vector<CallId> removed;
  for (auto next = items_.begin(); next != items_.end();) {
    const auto item = next++;
    if (item->second.deadline > time) continue;
    removed.push_back(item->second.id);
    remove(item->first);
  }
  return removed;
}

CallId CallWriter::remove_newest() {
  const CallId id = items_.rbegin()->second.id;
  remove(items_.rbegin()->first);
  return id;
}

void CallWriter::rewind() noexcept {
  written_ = 0;
  must_abandon_ = false;
  forget_last_request();
}

void send_call_signal(Channels& channels, const Member* to, const CallMessage& signal) {
  if (to == nullptr || channels.connection_to(to->id()) == nullptr) return;
  CallMessageBuffer buffer;
  channels.send(*to, kCallSignalChannel, encode_call_message(signal, buffer));
}

void resume_call_channels(Channels& channels, const NodeId& member) {
  for (ChannelId channel = kLargeRequestChannel; channel <= kCallSignalChannel; ++channel)
    channels.resume(member, channel);
}

}  // namespace quorumor
