// The messages on the channels of calls (docs/protocol/data.md).
//
//   request   1 | id u64 | size u32 | timeout_ms u32 | gap_us u32 | name length u8 | name | data
//   answer    2 | id u64 | size u32 | ending u8 | data
//   piece     3 (of a request) or 4 (of an answer) | data
//   signal    5 to 8 | id u64 | size u32
//
// A request or an answer carries the first kCallPieceMax bytes of its payload, and pieces carry the rest. A piece
// without data abandons the payload. Signals have a channel of their own.
#pragma once

#include "services/calls/operations.h"
#include "wire/channel_frame.h"

#include <limits>

namespace quorumor {

// Channels are read in ascending order, so small requests cannot take every free slot from a large one.
inline constexpr ChannelId kRequestChannel = kLargeRequestChannel + 1, kAnswerChannel = kLargeAnswerChannel + 1;
inline constexpr ChannelId kCallSignalChannel = kAnswerChannel + 1;

inline constexpr std::size_t kCallPieceMax = 16 * 1024;
inline constexpr std::chrono::milliseconds kCallTimeoutMax = 1h;
inline constexpr std::uint32_t kUnknownCallGap = std::numeric_limits<std::uint32_t>::max();

constexpr bool needs_pieces(std::size_t payload_size) noexcept { return payload_size > kCallPieceMax; }
constexpr bool has_payload(CallEnding ending) noexcept {
  return ending == CallEnding::answered || ending == CallEnding::failed;
}

using CallId = std::uint64_t;  // chosen by the caller

struct CallMessage {
  enum class Type : std::uint8_t {
    request = 1,
    answer = 2,
    request_piece = 3,
    answer_piece = 4,
    // The signals. Only `cancel` uses `size`, and only `cancel` and `probe` use `id`.
    cancel = 5,   // the caller no longer waits for the request with this id and size
    leaving = 6,  // the receiver takes no further request on this connection
    drained = 7,  // the reply to `leaving`, once the caller has no call open to that receiver
    probe = 8     // the receiver holds back the caller's requests; `id` names a search for a cycle
  };
  Type type = Type::request;
  CallId id = 0;
  std::uint32_t size = 0;                  // of the whole payload
  std::chrono::milliseconds timeout{};     // request: how long the caller still waits
  std::uint32_t gap_us = kUnknownCallGap;  // request: the time since the previous request on its channel
  std::string_view name{};                 // request
  CallEnding ending = CallEnding::answered;
  Bytes data{};

  bool is_signal() const noexcept { return type >= Type::cancel && type <= Type::probe; }
};

using CallMessageBuffer = ByteArray<kCallPieceMax + 512>;
static_assert(sizeof(CallMessageBuffer) <= kChannelMessageMax);

// Each result points into the function's last argument.
Bytes encode_call_message(const CallMessage& message, CallMessageBuffer& buffer) noexcept;
std::optional<CallMessage> decode_call_message(Bytes bytes) noexcept;

}  // namespace quorumor
