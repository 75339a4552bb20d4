// The stored record of deliveries: its layout, its limits, the pieces of a log, and the windows of older snapshots.
#include "membership/table/event_snapshot.h"

#include <doctest/doctest.h>

#include <limits>

using namespace quorumor;

namespace {

EventPosition at(std::uint64_t generation, std::uint64_t sequence) {
  return {Generation{generation}, Sequence{sequence}};
}
NodeId origin(unsigned char n) { return NodeId{std::byte{n}}; }
EventSnapshot::Own own(unsigned char n) { return {ByteVector(100, std::byte{n}), ByteVector(n)}; }

ByteVector encode(const EventSnapshot& events) { return encode_event_snapshot(events); }
std::optional<EventSnapshot> decode(Bytes bytes) { return decode_event_snapshot(bytes); }

EventWindow window(std::uint64_t from, std::initializer_list<std::uint64_t> seen) {
  EventWindow out{Sequence{from}, Sequence{std::max(seen)}, {}};
  for (const std::uint64_t s : seen) out.seen[s / 64 % EventWindow::kWords] |= std::uint64_t{1} << (s % 64);
  return out;
}

}  // namespace

TEST_CASE("event snapshot: it reads back as written, and no prefix of it is valid") {
  const EventSnapshot events{{{origin(1), {{at(0, 0), at(4, 9)}, {at(4, 11), at(4, 11)}}}},
                             {own(0), own(7)},
                             {{Digest{}, wall_from_millis(5)}}};
  const ByteVector bytes = encode(events);
  CHECK(decode(bytes) == events);
  for (std::size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode(Bytes(bytes).first(size)));
}

TEST_CASE("event snapshot: ranges must be ascending and disjoint, and sizes within their limits") {
  const auto is_valid = [](std::vector<EventRange> ranges) {
    return decode(encode({{{origin(1), std::move(ranges)}}, {}, {}})).has_value();
  };
  CHECK_FALSE(is_valid({}));
  CHECK_FALSE(is_valid({{at(2, 1), at(1, 9)}}));
  CHECK_FALSE(is_valid({{at(1, 1), at(1, 5)}, {at(1, 5), at(1, 6)}}));
  std::vector<EventRange> many;
  for (std::uint64_t i = 0; i < EventSnapshot::kRangesOfOrigin; ++i) many.push_back({at(1, 2 * i), at(1, 2 * i)});
  CHECK(is_valid(many));
  many.push_back({at(2, 1), at(2, 1)});
  CHECK_FALSE(is_valid(many));
  CHECK_FALSE(decode(encode({{}, {{ByteVector(limits::kSignature), {}}}, {}})));
  CHECK_FALSE(decode(encode({{}, {{ByteVector(100), ByteVector(limits::kEventPayload + 1)}}, {}})));
}

TEST_CASE("event snapshot: a later piece replaces an origin's ranges, and adds its own events") {
  const EventSnapshot::Delivered old{origin(1), {{at(1, 1), at(1, 2)}}}, newer{origin(1), {{at(1, 1), at(1, 3)}}};
  const EventSnapshot::Delivered other{origin(2), {{at(1, 1), at(1, 1)}}};
  const EventSnapshot merged = merge_events({{{old, other}, {own(1)}, {}}, {{newer}, {own(2)}, {}}});
  CHECK(merged == EventSnapshot{{other, newer}, {own(1), own(2)}, {}});
}

TEST_CASE("event snapshot: an older window counts everything before it as delivered, and keeps its gaps") {
  using Ranges = std::vector<EventRange>;
  const Generation g{7};
  CHECK(ranges_of(window(5, {5, 6, 9}), g) == Ranges{{{}, at(7, 6)}, {at(7, 9), at(7, 9)}});
  CHECK(ranges_of(window(1, {2000}), g) == Ranges{{{}, at(7, 976)}, {at(7, 2000), at(7, 2000)}});
  CHECK(ranges_of(EventWindow{Sequence{3}, {}, {}}, g) == Ranges{{{}, at(7, 2)}});
  constexpr std::uint64_t kLast = std::numeric_limits<std::uint64_t>::max();
  CHECK(ranges_of(window(kLast - 1, {kLast}), g) == Ranges{{{}, at(7, kLast - 2)}, {at(7, kLast), at(7, kLast)}});
}
