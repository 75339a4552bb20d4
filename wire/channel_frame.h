// The frames of a connection with channels (docs/protocol/wire.md). StreamReader cuts them from the stream.
//
//   length u32 | type u8 | channel u8 | reserved u16 | value u32 | payload | zeros up to a multiple of 8
//
// `length` counts the bytes after it. In a message, `value` is the size of the payload. No other frame has a payload.
// In `credit`, `widen` and `narrow`, `value` is a number of bytes. Readers ignore the reserved field and skip frames of
// other types.
#pragma once

#include "base/bytes.h"
#include "base/result.h"

namespace quorumor {

using ChannelId = std::uint8_t;

// The protocol fixes these limits. The largest message holds a 16 KiB chunk with its proof.
inline constexpr std::size_t kChannelMessageMax = 32 * 1024;
// The bytes of message frames that may be unacknowledged on one channel: 5 MB/s at a round trip of 50 ms.
inline constexpr std::size_t kChannelWindow = 256 * 1024;
// The same for the large requests and answers of calls. Unlike an event's payload, they come from only one member.
inline constexpr std::size_t kWideChannelWindow = 1024 * 1024;
// A receiver may add so much to a wide window: enough for the largest payload in one round trip.
inline constexpr std::size_t kWindowGrowthMax = 16 * 1024 * 1024;
inline constexpr ChannelId kLargeRequestChannel = 83, kLargeAnswerChannel = 85;

constexpr std::size_t channel_window(ChannelId id) noexcept {
  return id == kLargeRequestChannel || id == kLargeAnswerChannel ? kWideChannelWindow : kChannelWindow;
}

inline constexpr std::size_t kChannelLengthSize = 4;
inline constexpr std::size_t kChannelHeaderSize = 8;

struct ChannelFrame {
  enum class Type : std::uint8_t {
    message = 1,
    credit = 2,
    end = 3,
    reopen = 4,
    want_window = 5,  // the channel's sender asks for a larger window
    widen = 6,        // the receiver's answer; 0 bytes are a refusal
    narrow = 7        // the sender gives such bytes back
  };                  // a decoded frame may have any other value
  Type type = Type::message;
  ChannelId channel = 0;
  Bytes message{};
  std::uint32_t credit = 0;

  bool has_credit() const noexcept { return type == Type::credit || type == Type::widen || type == Type::narrow; }
  bool is_of_channel() const noexcept { return type == Type::message || type == Type::want_window || has_credit(); }
};

enum class ChannelFrameError : std::uint8_t { too_short, too_large, wrong_size };

// The bytes that a message takes on the stream and in the window, including the length.
constexpr std::size_t channel_frame_size(std::size_t message_size) noexcept {
  return kChannelLengthSize + kChannelHeaderSize + (message_size + 7) / 8 * 8;
}

// `bytes` is a frame without its length. The result points into it.
Result<ChannelFrame, ChannelFrameError> decode_channel_frame(Bytes bytes) noexcept;
// Appends the length and the frame. Requires: frame.message.size() <= kChannelMessageMax; a credit has no message.
void append_channel_frame(const ChannelFrame& frame, ByteVector& out);

}  // namespace quorumor
