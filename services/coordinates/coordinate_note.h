// The encoding of network coordinates. They travel in a *note*, an optional field of a ping or an ack (wire/notes.h).
// Each position has a *grade*: four bits that give the error of the sender's own position, or the age of a position
// that the sender reports for another member.
//
//   ping:      position (grade: error) [| wanted u32]
//   ack:       position (grade: error) [| position (grade: age) | wanted u16]
//   position:  exponent 4 bits (low) | grade 4 bits | five signed components and the height, 12 bits each
//
// Numbers are little-endian, in units of 2^exponent microseconds. `wanted` is the beginning of a member's id: a ping
// asks for that member's position, and the ack reports it. With overhead and padding a ping grows by 16 bytes, and an
// ack by 16 or 24. Notes of other sizes are ignored.
#pragma once

#include "base/bytes.h"
#include "services/coordinates/position.h"

#include <cstdint>
#include <optional>

namespace quorumor {

// A position in its wire form. Any ten bytes decode to a position, though perhaps to one that is out of bounds.
struct PackedPosition {
  static constexpr unsigned kGradeMax = 15;

  ByteArray<10> bytes{};

  // Rounds to the finest unit that fits, and saturates. Requires: finite numbers, grade <= kGradeMax.
  static PackedPosition pack(const Position& position, unsigned grade) noexcept;
  Position position() const noexcept;
  unsigned grade() const noexcept { return std::to_integer<unsigned>(bytes[0]) >> 4; }
  friend bool operator==(const PackedPosition&, const PackedPosition&) = default;
};

struct CoordinateNote {
  static constexpr std::size_t kBytesMax = 22;  // an ack with a report: two positions and `wanted`
  struct Report {
    PackedPosition position{};  // grade: its owner stated it at most 2^grade periods ago
    std::uint16_t wanted = 0;   // the low half of the ping's `wanted`, which ties the report to its question
    friend bool operator==(const Report&, const Report&) = default;
  };

  PackedPosition own{};                   // grade: the sender's relative error in tenths; kGradeMax: it has not settled
  std::optional<std::uint32_t> wanted{};  // only in a ping
  std::optional<Report> report{};         // only in an ack
  friend bool operator==(const CoordinateNote&, const CoordinateNote&) = default;
};

// Returns a part of `buffer`. Requires: not both `wanted` and `report`.
Bytes encode_coordinate_note(const CoordinateNote& note, ByteArray<CoordinateNote::kBytesMax>& buffer) noexcept;
std::optional<CoordinateNote> decode_coordinate_note(Bytes bytes) noexcept;

}  // namespace quorumor
