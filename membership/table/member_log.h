// The file `members`: a snapshot (snapshot.h), and behind it what has changed since, piece by piece. Why: a snapshot of
// 10,000 members has megabytes, and a few of them change in a minute. So a node appends small pieces, and writes the
// whole again only when the pieces outgrow it (node/core/member_writer.h).
//
// Layout: piece ...; piece: "QMEMS1" for a whole or "QMEMS+" for a change | length u32 | a snapshot of that length,
// with its own checksum. The first piece is a whole, all others are changes.
//
// Reading: a later piece's word on a member replaces all earlier ones: its records and event window, or the floor of a
// member that was forgotten. The first piece that is cut short or damaged ends the list, and everything before it
// holds: a crash while a piece is appended costs that piece only. If the whole is damaged, so is the file.
#pragma once

#include "membership/table/snapshot.h"

namespace quorumor {

inline constexpr std::size_t kPieceHead = 6 + 4;
// The writer lets changes grow to the size of the whole, or to this, whichever is more.
inline constexpr std::size_t kChangesLeast = 64 * 1024;
inline constexpr std::size_t kMemberLogBytesMax = 2 * (kSnapshotBytesMax + kPieceHead) + kChangesLeast;

// The same requirements as for encode_snapshot.
ByteVector encode_members(const ClusterId& cluster, const Snapshot& whole);
ByteVector encode_member_change(const ClusterId& cluster, const Snapshot& change);
// These bytes belong behind those that are on disk; any others replace the file.
bool is_member_change(Bytes bytes) noexcept;

struct MemberLog {
  Snapshot snapshot;
  std::size_t lost = 0;  // bytes at the end that are no whole piece
};
Result<MemberLog, SnapshotError> decode_members(const ClusterId& cluster, Bytes file);

}  // namespace quorumor
