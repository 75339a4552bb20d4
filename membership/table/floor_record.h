// How a snapshot (snapshot.h) stores the records that are kept with a floor (floors.h): as a member record whose
// `credential` field has only the version and the id, and whose `body` field has the whole credential. Readers that do
// not know these records skip them, and the member log replaces them by id like any other record.
#pragma once

#include "membership/table/snapshot.h"

namespace quorumor {

// A credential begins with one byte for its format's version, followed by the id.
inline constexpr std::size_t kFloorRecordKey = 1 + sizeof(NodeId);

// Requires: `credential` is content || signature.
inline SnapshotRecord floor_record(Bytes credential, Bytes core = {}) {
  return {to_vector(credential.first(kFloorRecordKey)), to_vector(core), /*body=*/to_vector(credential), /*gone=*/{}};
}

inline bool is_floor_record(const SnapshotRecord& record) noexcept {
  return record.credential.size() == kFloorRecordKey;
}

}  // namespace quorumor
