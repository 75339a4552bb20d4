#include "services/coordinates/coordinate_note.h"

#include "base/codec.h"

#include <algorithm>
#include <cmath>

namespace quorumor {

namespace {

constexpr std::size_t kFields = Position::kDimensions + 1;  // the components of the point, then the height
// The largest signed 12-bit number. The height has no sign, so it may be twice as large.
constexpr double kFieldMax = 2047;
constexpr unsigned kFieldMask = 0xfff, kFieldSign = 0x800, kExponentMax = 15;

// The 12-bit fields follow the first byte. Each spans two bytes, and every second one begins in the middle of a byte.
constexpr std::size_t field_offset(std::size_t field) noexcept { return 1 + field * 3 / 2; }
constexpr unsigned field_shift(std::size_t field) noexcept { return field % 2 == 0 ? 0 : 4; }

}  // namespace

PackedPosition PackedPosition::pack(const Position& position, unsigned grade) noexcept {
  double largest = position.height / 2;
  for (const double component : position.point) largest = std::max(largest, std::abs(component));
  unsigned exponent = 0;
  while (exponent < kExponentMax && largest > kFieldMax * (1U << exponent)) ++exponent;

  PackedPosition out;
  out.bytes[0] = static_cast<std::byte>(grade << 4 | exponent);
  const double unit = 1U << exponent;
  for (std::size_t i = 0; i < kFields; ++i) {
    const double units = i < Position::kDimensions ? std::clamp(position.point[i] / unit, -kFieldMax, kFieldMax)
                                                   : std::clamp(position.height / unit, 0.0, 2 * kFieldMax);
    const unsigned bits = (static_cast<unsigned>(std::lround(units)) & kFieldMask) << field_shift(i);
    out.bytes[field_offset(i)] |= static_cast<std::byte>(bits & 0xff);
    out.bytes[field_offset(i) + 1] |= static_cast<std::byte>(bits >> 8);
  }
  return out;
}

Position PackedPosition::position() const noexcept {
  const double unit = 1U << (std::to_integer<unsigned>(bytes[0]) & kExponentMax);
  const auto field = [this](std::size_t i) {
    return unsigned{load_le<std::uint16_t>(&bytes[field_offset(i)])} >> field_shift(i) & kFieldMask;
  };
  Position out;
  for (std::size_t i = 0; i < Position::kDimensions; ++i) {
    // Flipping the sign bit and subtracting it extends the sign of a 12-bit two's complement number.
    out.point[i] = unit * (static_cast<double>(field(i) ^ kFieldSign) - kFieldSign);
  }
  out.height = unit * field(Position::kDimensions);
  return out;
}

Bytes encode_coordinate_note(const CoordinateNote& note, ByteArray<CoordinateNote::kBytesMax>& buffer) noexcept {
  Writer out(buffer);
  out.raw(note.own.bytes);
  if (note.wanted) out.u32(*note.wanted);
  if (note.report) {
    out.raw(note.report->position.bytes);
    out.u16(note.report->wanted);
  }
  return out.finish();
}

std::optional<CoordinateNote> decode_coordinate_note(Bytes bytes) noexcept {
  Reader in(bytes);
  CoordinateNote out;
  out.own.bytes = in.array<sizeof(PackedPosition)>();
  // The note has no type field: its length tells whether a question or a report follows.
  if (in.left() == sizeof(std::uint32_t)) out.wanted = in.u32();
  if (in.left() > 0) out.report = CoordinateNote::Report{{in.array<sizeof(PackedPosition)>()}, in.u16()};
  return in.finish() ? std::optional(out) : std::nullopt;
}

}  // namespace quorumor
