// What a node stores about other members across a restart: signed records, verified again before use. They are floors
// (nothing older of an id is believed again) and places to dial, never facts about which members are alive. Of those
// that were gone it says since when, so that a restart neither takes them for candidates nor begins their time anew. Of
// those that were forgotten it holds the floors (floors.h).
//
// Also stored: the record of delivered events (membership/table/event_snapshot.h);
// the live peak: the most members held live at once, from which quorums are computed; the heard
// peak: the most that this node has ever heard itself (membership/parts/peers/census.h); and the anchors: the members
// to dial first (services/joining/anchors.h).
//
// Layout: "QSNAP4" | cluster id 32 | live peak u32 | heard peak u32 | anchor count u8 | id 16 ... | member count u32 |
// {credential bytes16 | core bytes16 | body bytes16 | state u8 | since u64} ... | floor count u32 | {id 16 | serial u64
// | generation u64 | incarnation u64 | until u64} ... | window count u32 | {origin 16 | generation u64 | from u64 |
// newest u64 | seen u64 x 16} ... | events, if any bytes are left | BLAKE2b-256 of all before. Integers are
// little-endian, times are ms since 1970; state and since are 0 unless the member was gone. A damaged snapshot is set
// aside; that costs speed, and events that are still live may be delivered again.
//
// While members are absent (membership/state/absences.h) the magic is "QSNAP5", and the heard peak is followed by:
// group count u8 (at least 1) | {members u16 | seconds left u16 | kind u8} ...
#pragma once

#include "base/result.h"
#include "crypto/identity/cluster.h"
#include "membership/table/event_snapshot.h"
#include "membership/table/floors.h"
#include "wire/message.h"

#include <boost/container/static_vector.hpp>

#include <optional>
#include <vector>

namespace quorumor {

struct SnapshotRecord {
  ByteVector credential;  // content || signature
  ByteVector core;        // content || signature; may be empty
  ByteVector body;        // may be empty
  struct Gone {
    MemberState state = MemberState::dead;  // or unreachable, left, evicted
    WallTime since;
    friend bool operator==(const Gone&, const Gone&) = default;
  };
  std::optional<Gone> gone{};
  friend bool operator==(const SnapshotRecord&, const SnapshotRecord&) = default;
};
struct SnapshotWindow {
  NodeId origin{};
  Generation generation;  // of the origin: a window is valid for one generation only
  EventWindow window;
  friend bool operator==(const SnapshotWindow&, const SnapshotWindow&) = default;
};
inline constexpr std::size_t kAnchorsMax = 4;
using AnchorIds = boost::container::static_vector<NodeId, kAnchorsMax>;
struct StoredAbsence {
  std::uint16_t members = 0, seconds_left = 0;
  enum class Kind : std::uint8_t { silent, left, released } kind = Kind::silent;
  friend bool operator==(const StoredAbsence&, const StoredAbsence&) = default;
};
inline constexpr std::size_t kStoredAbsencesMax = 3 * 66;
using StoredAbsences = std::vector<StoredAbsence>;
struct Snapshot {
  std::uint32_t live_peak = 0, heard_peak = 0;  // 0: unknown
  AnchorIds anchors;
  std::vector<SnapshotRecord> members;
  std::vector<Floor> floors;
  std::vector<SnapshotWindow> windows;    // only in older snapshots
  std::optional<EventSnapshot> events{};  // absent in older snapshots
  StoredAbsences absences{};              // at most kStoredAbsencesMax
  friend bool operator==(const Snapshot&, const Snapshot&) = default;
};
inline constexpr std::size_t kSnapshotMembersMax = 16384;
// A record's three parts, each signed or digested elsewhere, are 528, 179 and 1,000 bytes at most.
inline constexpr std::size_t kSnapshotRecordMax = 2048;
inline constexpr std::size_t kSnapshotWindowsMax = kSnapshotMembersMax;
inline constexpr std::size_t kSnapshotWindow = 16 + 8 + 8 + 8 + 8 * EventWindow::kWords;
inline constexpr std::size_t kSnapshotFloor = 16 + 4 * 8;
inline constexpr std::size_t kSnapshotBytesMax =
    6 + 32 + 4 + 4 + 1 + 16 * kAnchorsMax + 4 + 4 + 4 + 32 + 1 + 5 * kStoredAbsencesMax +
    kSnapshotMembersMax * (kSnapshotRecordMax + 3 * 2 + 1 + 8) + Floors::kMost * kSnapshotFloor +
    kSnapshotWindowsMax * kSnapshotWindow + EventSnapshot::kBytesMax;

enum class SnapshotError : std::uint8_t { damaged, wrong_cluster, other_layout };
// Requires: at most kSnapshotMembersMax members, each of at most kSnapshotRecordMax bytes, Floors::kMost floors and
// kSnapshotWindowsMax windows; times from 1970 to kRecordTimeMax.
ByteVector encode_snapshot(const ClusterId& cluster, const Snapshot& snapshot);
Result<Snapshot, SnapshotError> decode_snapshot(const ClusterId& cluster, Bytes bytes);

}  // namespace quorumor
