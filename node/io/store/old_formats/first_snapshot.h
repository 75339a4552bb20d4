// Reads the file `members` in the format of release 0.1.
//
// QSNAP2: "QSNAP2" | cluster id 32 | live peak u32 | member count u32 | {credential bytes16 | core bytes16
//   | body bytes16} ... | window count u32 | {origin 16 | generation u64 | from u64 | newest u64 | seen u64 x 16} ...
//   | BLAKE2b-256 of all before
#pragma once

#include "membership/table/member_log.h"

namespace quorumor {

// True if the magic is QSNAP2, even if the rest is damaged.
bool is_first_snapshot(Bytes bytes) noexcept;
// Ensures: encode_snapshot accepts the result.
Result<Snapshot, SnapshotError> decode_first_snapshot(const ClusterId& cluster, Bytes bytes);
// decode_members for a file that any release has stored.
Result<MemberLog, SnapshotError> decode_stored_members(const ClusterId& cluster, Bytes bytes);

}  // namespace quorumor
