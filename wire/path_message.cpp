#include "wire/path_message.h"

#include <algorithm>

namespace quorumor::path {
namespace {

// Of holds and offers: that of a challenge. Each causes up to three at an address, which is the amplification limit.
constexpr std::size_t kRequestSize = 27;
constexpr std::uint8_t kFromClient = 0x80;

std::optional<Endpoint> read_address(Reader& in, bool& is_sound) noexcept {
  if (Reader ahead = in; ahead.u8() == 0) return in.u8(), std::nullopt;
  const Endpoint address = read_endpoint(in);
  is_sound = is_sound && !address.is_unusable();
  return address;
}

bool read_flag(Reader& in, bool& is_sound) noexcept {
  const std::uint8_t flag = in.u8();
  is_sound = is_sound && flag <= 1;
  return flag == 1;
}

Carry read_carry(Reader& in, bool& is_sound) noexcept {
  const Carry carry{in.array<16>(), in.u8(), in.raw(in.left())};
  is_sound = carry.hops <= kHopsMax && carry.datagram.size() > limits::kShortOverhead;
  return carry;
}

Part read_part(Reader& in, bool& is_sound) noexcept {
  const Part part{in.u8(), in.u8(), in.u16(), in.raw(in.left())};
  const std::size_t offset = part.index * kPartSize;
  is_sound = part.total > kNarrow && part.total <= limits::kDatagram && offset < part.total &&
             part.bytes.size() == std::min(kPartSize, part.total - offset);
  return part;
}

Segment read_segment(Reader& in, bool& is_sound) noexcept {
  const std::uint64_t tunnel = in.u64();
  const std::uint8_t flags = in.u8();
  const auto type = static_cast<Segment::Type>(flags & ~unsigned{kFromClient});
  const Segment segment{tunnel, type, (flags & kFromClient) != 0, in.u32(), in.u32(), in.u32(), in.raw(in.left())};
  const std::size_t size = segment.bytes.size();
  is_sound = (type <= Segment::Type::reset && size <= (type == Segment::Type::data ? kSegmentMax : 0)) ||
             (type == Segment::Type::ack && size == kFurtherAckSize);
  return segment;
}

// Fields that follow the known ones are ignored.
std::optional<Message> read_fields(std::uint8_t kind, Reader& in, std::size_t size, bool& is_sound) noexcept {
  switch (kind) {
    case 1: return read_carry(in, is_sound);
    case 2: return read_part(in, is_sound);
    case 3: {
      const Challenge challenge{Sequence{in.u64()}, static_cast<Challenge::Route>(in.u8()), in.array<16>(), size};
      is_sound = challenge.route <= Challenge::Route::claimed;
      return challenge;
    }
    case 4: return Response{Sequence{in.u64()}, read_address(in, is_sound), size};
    case 5: return Hold{};
    case 6: return Held{read_flag(in, is_sound), read_address(in, is_sound)};
    case 7: return Offer{read_flag(in, is_sound), read_address(in, is_sound)};
    case 8: return read_segment(in, is_sound);
    case 9: return DialBack{read_flag(in, is_sound)};
    default: return std::nullopt;
  }
}

struct FieldWriter {
  Writer& out;

  void address(const std::optional<Endpoint>& at) const noexcept {
    at && !at->is_unusable() ? write_endpoint(out, *at) : out.u8(0);
  }
  void pad_to(std::size_t size) const noexcept {
    static constexpr ByteArray<256> kZeros{};
    while (!out.failed() && out.finish().size() < size)
      out.raw(Bytes(kZeros).first(std::min(kZeros.size(), size - out.finish().size())));
  }

  void operator()(const Carry& m) const noexcept {
    out.raw(m.to);
    out.u8(m.hops);
    out.raw(m.datagram);
  }
  void operator()(const Part& m) const noexcept {
    out.u8(m.number);
    out.u8(m.index);
    out.u16(m.total);
    out.raw(m.bytes);
  }
  void operator()(const Challenge& m) const noexcept {
    out.u64(m.token.value);
    out.u8(static_cast<std::uint8_t>(m.route));
    out.raw(m.relay);
    pad_to(m.size);
  }
  void operator()(const Response& m) const noexcept {
    out.u64(m.token.value);
    address(m.observed);
    pad_to(m.size);
  }
  void operator()(const Hold&) const noexcept { pad_to(kRequestSize); }
  void operator()(const Held& m) const noexcept {
    out.u8(m.is_granted ? 1 : 0);
    address(m.observed);
  }
  void operator()(const Offer& m) const noexcept {
    out.u8(m.is_reply ? 1 : 0);
    address(m.observed);
    pad_to(kRequestSize);
  }
  void operator()(const Segment& m) const noexcept {
    out.u64(m.tunnel);
    out.u8(static_cast<std::uint8_t>(static_cast<unsigned>(m.type) | (m.is_from_client ? kFromClient : 0U)));
    out.u32(m.number);
    out.u32(m.next);
    out.u32(m.later);
    out.raw(m.bytes);
  }
  void operator()(const DialBack& m) const noexcept { out.u8(m.is_for_calls ? 1 : 0); }
};

}  // namespace

Result<Message, Error> decode(Bytes plain) noexcept {
  if (!is_message(plain) || plain.size() < 2 || plain.size() > limits::kPlain) return Error::malformed;
  Reader in(plain.subspan(2));
  bool is_sound = true;
  const auto message = read_fields(std::to_integer<std::uint8_t>(plain[1]), in, plain.size(), is_sound);
  if (!message) return Error::unknown_kind;
  if (!is_sound || in.failed()) return Error::malformed;
  return *message;
}

MutableBytes encode(const Message& message, MutableBytes out) {
  Writer writer(out.first(std::min(out.size(), limits::kPlain)));
  writer.u8(std::to_integer<std::uint8_t>(kMark));
  writer.u8(static_cast<std::uint8_t>(message.index() + 1));
  std::visit(FieldWriter{writer}, message);
  return writer.finish();
}

}  // namespace quorumor::path
