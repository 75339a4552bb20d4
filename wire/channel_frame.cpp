#include "wire/channel_frame.h"

#include "base/assert.h"
#include "wire/limits.h"

#include <algorithm>

namespace quorumor {

static_assert(channel_frame_size(kChannelMessageMax) <= limits::kStreamMessage);

Result<ChannelFrame, ChannelFrameError> decode_channel_frame(Bytes bytes) noexcept {
  if (bytes.size() < kChannelHeaderSize) return ChannelFrameError::too_short;
  ChannelFrame frame{static_cast<ChannelFrame::Type>(bytes[0]), static_cast<ChannelId>(bytes[1])};
  const auto value = load_le<std::uint32_t>(&bytes[4]);
  if (frame.has_credit()) frame.credit = value;
  if (frame.type != ChannelFrame::Type::message) return frame;
  if (value > kChannelMessageMax) return ChannelFrameError::too_large;
  if (kChannelLengthSize + bytes.size() != channel_frame_size(value)) return ChannelFrameError::wrong_size;
  frame.message = bytes.subspan(kChannelHeaderSize, value);
  return frame;
}

void append_channel_frame(const ChannelFrame& frame, ByteVector& out) {
  QUORUMOR_ASSERT(frame.message.size() <= kChannelMessageMax);
  const std::size_t size = channel_frame_size(frame.message.size());
  out.resize(out.size() + size);
  std::byte* const length = &out[out.size() - size];
  std::byte* const header = length + kChannelLengthSize;
  store_le(length, static_cast<std::uint32_t>(size - kChannelLengthSize));
  header[0] = static_cast<std::byte>(frame.type);
  header[1] = static_cast<std::byte>(frame.channel);
  store_le(header + 4, frame.has_credit() ? frame.credit : static_cast<std::uint32_t>(frame.message.size()));
  std::copy(frame.message.begin(), frame.message.end(), header + kChannelHeaderSize);
}

}  // namespace quorumor
