#include "services/succession/term_message.h"

#include "base/assert.h"
#include "base/codec.h"
#include "services/succession/order/succession_head.h"
#include "wire/limits.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::uint8_t kGreetingVersion = 1;
constexpr std::size_t kGreetingBytes = 1 + 32 + 1 + 16 + 32 + 64;

// The type, the size and the bytes, rounded up to a multiple of 8.
constexpr std::size_t term_frame_size(std::size_t bytes) noexcept { return (1 + 4 + bytes + 7) / 8 * 8; }
static_assert(term_frame_size(kSuccessionHeadMax) <= limits::kStreamMessage);

}  // namespace

ByteVector encode_term_greeting(const TermGreeting& greeting) {
  ByteVector record(kGreetingBytes);
  Writer out(record);
  out.u8(kGreetingVersion);
  out.raw(greeting.term);
  out.u8(static_cast<std::uint8_t>((greeting.has_order ? 1 : 0) | (greeting.has_key ? 2 : 0)));
  out.raw(greeting.id);
  out.raw(greeting.identity);
  out.raw(greeting.proof);
  return record;
}

std::optional<TermGreeting> decode_term_greeting(Bytes record) noexcept {
  Reader in(record);
  const std::uint8_t version = in.u8();
  TermGreeting greeting{.term = in.array<32>()};
  const std::uint8_t flags = in.u8();
  greeting.has_order = (flags & 1) != 0;
  greeting.has_key = (flags & 2) != 0;
  greeting.id = in.array<16>();
  greeting.identity = in.array<32>();
  greeting.proof = in.array<64>();
  if (!in.finish() || version != kGreetingVersion || flags > 3) return std::nullopt;
  return greeting;
}

void append_term_frame(const TermFrame& frame, ByteVector& out) {
  const std::size_t size = term_frame_size(frame.bytes.size()), start = out.size();
  QUORUMOR_ASSERT(size <= limits::kStreamMessage);
  out.resize(start + 4 + size);
  Writer writer(MutableBytes(out).subspan(start));
  writer.u32(static_cast<std::uint32_t>(size));
  writer.u8(static_cast<std::uint8_t>(frame.type));
  writer.u32(static_cast<std::uint32_t>(frame.bytes.size()));
  writer.raw(frame.bytes);
}

std::optional<TermFrame> decode_term_frame(Bytes frame) noexcept {
  Reader in(frame);
  const auto type = static_cast<TermFrame::Type>(in.u8());
  const Bytes bytes = in.raw(in.u32());
  if (in.failed() || type < TermFrame::Type::head || type > TermFrame::Type::endorsements) return std::nullopt;
  const bool has_bytes =
      type == TermFrame::Type::head || type == TermFrame::Type::body || type == TermFrame::Type::endorsements;
  const auto is_zero = [](std::byte b) { return b == std::byte{}; };
  if (frame.size() != term_frame_size(bytes.size()) || (!has_bytes && !bytes.empty()) ||
      !std::ranges::all_of(in.raw(in.left()), is_zero)) {
    return std::nullopt;
  }
  return TermFrame{type, bytes};
}

}  // namespace quorumor
