// What a node directory of the first release, 0.1, needs in order to work with this release.
//
// Two of its files have older formats: `ring` (QRING3, see crypto/keys/keyring.h) and `members` (QSNAP2, below).
// Commands that only read leave them unchanged. An agent converts each at its start (StateDirectory::migrate): it
// writes a copy of the old file, then replaces the original, both atomically. After a crash the file is either old, and
// is converted again, or new and has its copy.
//
// QSNAP2: "QSNAP2" | cluster id 32 | live peak u32 | member count u32 | {credential bytes16 | core bytes16
//   | body bytes16} ... | window count u32 | {origin 16 | generation u64 | from u64 | newest u64 | seen u64 x 16} ...
//   | BLAKE2b-256 of all before
#pragma once

#include "membership/table/snapshot.h"

#include <filesystem>

namespace quorumor {

// Where the old form of a converted file is kept.
std::filesystem::path copy_before_migration(std::filesystem::path file);

// True if the magic is QSNAP2, even if the rest is damaged.
bool is_first_snapshot(Bytes bytes) noexcept;
// Ensures: encode_snapshot accepts the result.
Result<Snapshot, SnapshotError> decode_first_snapshot(const ClusterId& cluster, Bytes bytes);

}  // namespace quorumor
