// The part of a snapshot (snapshot.h) that is about events: which events this node has delivered, so that a restart
// repeats none. Up to release 0.7 it also held the node's own live events, which are now in the file `outbox`.
//
// Layout: origin count u32 | {origin 16 | range count u32 | {first generation u64 | first sequence u64 | last
// generation u64 | last sequence u64} ...} ... | own event count u32 | {record bytes16 | payload bytes16} ... |
// agreement count u32 | {content 32 | ends u64} ...
#pragma once

#include "wire/records.h"

#include <array>
#include <optional>
#include <vector>

namespace quorumor {

// An event's place among all events of its origin. An honest origin sends them in ascending order.
struct EventPosition {
  Generation generation;
  Sequence sequence;
  friend auto operator<=>(const EventPosition&, const EventPosition&) = default;
};

// All positions from `first` to `last`, both included.
struct EventRange {
  EventPosition first, last;
  friend bool operator==(const EventRange&, const EventRange&) = default;
};

struct EventSnapshot {
  static constexpr std::size_t kOriginsMost = 32'768;
  static constexpr std::size_t kRangesOfOrigin = 1024;
  static constexpr std::size_t kRangesMost = 131'072;  // of all origins together
  static constexpr std::size_t kOwnMost = 32'768;      // ended events included: they stay until the file is rewritten
  static constexpr std::size_t kAgreedMost = 8192;
  static constexpr std::size_t kRecordMax = kEventContentMax + limits::kSignature;
  // The size of the layout above when every list is full.
  static constexpr std::size_t kBytesMax = 3 * 4 + kOriginsMost * (16 + 4) + kRangesMost * 32 +
                                           kOwnMost * (2 * 2 + kRecordMax + limits::kEventPayload) +
                                           kAgreedMost * (32 + 8);

  struct Delivered {
    NodeId origin{};
    std::vector<EventRange> ranges;  // ascending, disjoint, not empty
    friend bool operator==(const Delivered&, const Delivered&) = default;
  };
  struct Own {
    ByteVector record, payload;  // verified again before use
    friend bool operator==(const Own&, const Own&) = default;
  };
  // A quorum event that was delivered (services/events/quorum_events.h). `content` is the hash of what its signers
  // agreed on. Statements of that content that were signed before `ends` cause no second delivery.
  struct Agreed {
    Digest content{};
    WallTime ends;
    friend bool operator==(const Agreed&, const Agreed&) = default;
  };

  std::vector<Delivered> delivered;
  std::vector<Own> own;
  std::vector<Agreed> agreed;

  bool empty() const noexcept { return delivered.empty() && own.empty() && agreed.empty(); }
  friend bool operator==(const EventSnapshot&, const EventSnapshot&) = default;
};

// Requires: the limits above hold.
ByteVector encode_event_snapshot(const EventSnapshot& events);
// Empty unless the bytes are exactly one snapshot within the limits.
std::optional<EventSnapshot> decode_event_snapshot(Bytes bytes);
// Joins the pieces of a member log, given oldest first. An origin's newest ranges replace its older ones; own events
// and agreements add up. Beyond a limit the newest entries stay.
EventSnapshot merge_events(std::vector<EventSnapshot> pieces);

// The record of deliveries in snapshots that have no EventSnapshot: a bitmap for one generation of an origin.
struct EventWindow {
  static constexpr std::uint64_t kSpan = 1024;  // sequences, the newest included
  static constexpr std::size_t kWords = kSpan / 64;

  Sequence from;  // earlier events were not accepted
  Sequence newest;
  std::array<std::uint64_t, kWords> seen{};  // the bit of sequence s is s mod kSpan
  friend bool operator==(const EventWindow&, const EventWindow&) = default;
};
// The events that the writer of the window may have delivered, as ascending ranges. These include all earlier
// generations, because the writer kept no record of them.
std::vector<EventRange> ranges_of(const EventWindow& window, Generation generation);

}  // namespace quorumor
