// The decoder of calls, over any bytes. What it accepts must be within the limits, and encode to the same bytes. If the
// first byte is odd, one piece of zeros is appended, so that short inputs reach large payloads.
#include "input.h"
#include "services/calls/call_message.h"
#include "target.h"

using namespace quorumor;

FUZZ_TARGET(calls) {
  const std::size_t padding = fuzz::choose(input, 2) == 0 ? 0 : kCallPieceMax;
  ByteVector bytes(input.size() + padding);
  std::ranges::copy(input, bytes.begin());
  const auto message = decode_call_message(bytes);
  if (!message) return;
  CallMessageBuffer buffer;
  QUORUMOR_ASSERT(equal(encode_call_message(*message, buffer), bytes));
  QUORUMOR_ASSERT(message->size <= limits::kLargePayload && message->data.size() <= kCallPieceMax);
  QUORUMOR_ASSERT(message->timeout <= kCallTimeoutMax);
}
