#include "membership/table/event_snapshot.h"

#include "base/assert.h"
#include "base/codec.h"

#include <algorithm>
#include <set>

namespace quorumor {
namespace {

EventPosition read_position(Reader& in) noexcept {
  EventPosition out;
  out.generation.value = in.u64();
  out.sequence.value = in.u64();
  return out;
}

bool read_delivered(Reader& in, std::vector<EventSnapshot::Delivered>& out) {
  const std::size_t origins = in.u32();
  if (origins > EventSnapshot::kOriginsMost) return false;
  std::size_t total = 0;
  for (std::size_t i = 0; i < origins && !in.failed(); ++i) {
    EventSnapshot::Delivered& entry = out.emplace_back();
    entry.origin = in.array<16>();
    const std::size_t count = in.u32();
    total += count;
    if (count == 0 || count > EventSnapshot::kRangesOfOrigin || total > EventSnapshot::kRangesMost) return false;
    for (std::size_t j = 0; j < count && !in.failed(); ++j) {
      const EventRange range{read_position(in), read_position(in)};
      if (range.last < range.first || (j > 0 && range.first <= entry.ranges.back().last)) return false;
      entry.ranges.push_back(range);
    }
  }
  return true;
}

template <class T>
void append_newest_first(std::size_t size_max, std::vector<T>& from, std::vector<T>& to) {
  for (auto each = from.rbegin(); each != from.rend() && to.size() < size_max; ++each) to.push_back(std::move(*each));
}

std::size_t encoded_size(const EventSnapshot& events) noexcept {
  std::size_t size = 3 * sizeof(std::uint32_t) + events.agreed.size() * (sizeof(Digest) + sizeof(std::uint64_t));
  for (const auto& entry : events.delivered) {
    size += sizeof(NodeId) + sizeof(std::uint32_t) + entry.ranges.size() * 4 * sizeof(std::uint64_t);
  }
  for (const auto& own : events.own) size += 2 * sizeof(std::uint16_t) + own.record.size() + own.payload.size();
  return size;
}

}  // namespace

ByteVector encode_event_snapshot(const EventSnapshot& events) {
  QUORUMOR_ASSERT(events.delivered.size() <= EventSnapshot::kOriginsMost);
  QUORUMOR_ASSERT(events.own.size() <= EventSnapshot::kOwnMost && events.agreed.size() <= EventSnapshot::kAgreedMost);
  ByteVector bytes(encoded_size(events));
  Writer out(bytes);
  out.u32(static_cast<std::uint32_t>(events.delivered.size()));
  for (const auto& entry : events.delivered) {
    out.raw(entry.origin);
    out.u32(static_cast<std::uint32_t>(entry.ranges.size()));
    for (const EventRange& range : entry.ranges) {
      for (const EventPosition& end : {range.first, range.last}) {
        out.u64(end.generation.value);
        out.u64(end.sequence.value);
      }
    }
  }
  out.u32(static_cast<std::uint32_t>(events.own.size()));
  for (const auto& own : events.own) {
    out.bytes16(own.record);
    out.bytes16(own.payload);
  }
  out.u32(static_cast<std::uint32_t>(events.agreed.size()));
  for (const auto& agreed : events.agreed) {
    out.raw(agreed.content);
    out.i64(unix_millis(agreed.ends));
  }
  QUORUMOR_ASSERT(out.finish().size() == bytes.size());
  return bytes;
}

std::optional<EventSnapshot> decode_event_snapshot(Bytes bytes) {
  Reader in(bytes);
  EventSnapshot out;
  if (!read_delivered(in, out.delivered)) return std::nullopt;
  const std::size_t own = in.u32();
  if (own > EventSnapshot::kOwnMost) return std::nullopt;
  for (std::size_t i = 0; i < own && !in.failed(); ++i) {
    const Bytes record = in.bytes16();
    const Bytes payload = in.bytes16();
    if (record.size() <= limits::kSignature || record.size() > EventSnapshot::kRecordMax) return std::nullopt;
    if (payload.size() > limits::kEventPayload) return std::nullopt;
    out.own.push_back({to_vector(record), to_vector(payload)});
  }
  const std::size_t agreed = in.u32();
  if (agreed > EventSnapshot::kAgreedMost) return std::nullopt;
  for (std::size_t i = 0; i < agreed && !in.failed(); ++i) {
    out.agreed.push_back({in.array<32>(), wall_from_millis(in.i64())});
  }
  if (!in.finish()) return std::nullopt;
  return out;
}

EventSnapshot merge_events(std::vector<EventSnapshot> pieces) {
  EventSnapshot out;
  std::set<NodeId> origins;
  std::size_t ranges = 0;
  // The newest entries are taken first, so that a limit drops the oldest. The order is restored afterwards.
  for (auto piece = pieces.rbegin(); piece != pieces.rend(); ++piece) {
    for (auto entry = piece->delivered.rbegin(); entry != piece->delivered.rend(); ++entry) {
      if (origins.size() == EventSnapshot::kOriginsMost || !origins.insert(entry->origin).second) continue;
      if (ranges + entry->ranges.size() > EventSnapshot::kRangesMost) continue;
      ranges += entry->ranges.size();
      out.delivered.push_back(std::move(*entry));
    }
    append_newest_first(EventSnapshot::kOwnMost, piece->own, out.own);
    append_newest_first(EventSnapshot::kAgreedMost, piece->agreed, out.agreed);
  }
  std::reverse(out.delivered.begin(), out.delivered.end());
  std::reverse(out.own.begin(), out.own.end());
  std::reverse(out.agreed.begin(), out.agreed.end());
  return out;
}

std::vector<EventRange> ranges_of(const EventWindow& window, Generation generation) {
  const std::uint64_t newest = window.newest.value;
  const std::uint64_t oldest = newest < EventWindow::kSpan ? 0 : newest - EventWindow::kSpan + 1;
  const std::uint64_t first = std::max({window.from.value, oldest, std::uint64_t{1}});
  // The bitmap says nothing about events before `first`. They count as delivered, so that none is repeated.
  std::vector<EventRange> out{{{}, {generation, Sequence{first - 1}}}};
  for (std::uint64_t before = first - 1; before < newest; ++before) {
    const std::uint64_t sequence = before + 1;
    if (((window.seen[sequence / 64 % EventWindow::kWords] >> (sequence % 64)) & 1) == 0) continue;
    const EventPosition at{generation, Sequence{sequence}};
    if (out.back().last.sequence.value == before) {
      out.back().last = at;
    } else {
      out.push_back({at, at});
    }
  }
  return out;
}

}  // namespace quorumor
