// The file `parameters`, which stores a node's ParameterHistory:
//
//   "QPARM1" | cluster id 32 | term id 32 | first epoch u64 | last epoch u64 | its digest 32 | value u32 x 7
//   | count u8 | change ... | checksum (container.h)
//   change: parameter u8 | before u32 | after u32 | epoch u64 | signer id 16 | serial u64 | name bytes8
//           | flags u8 (1: unproven, 2: the signer is revoked)
#pragma once

#include "base/names.h"
#include "crypto/primitives/container.h"
#include "services/keys/protection/history.h"

#include <optional>

namespace quorumor {

inline constexpr std::size_t kHistoryFileBytesMax =
    kContainerOverhead + 32 + 32 + 8 + 8 + 32 + 4 * kParameters.size() + 1 +
    ParameterHistory::kChangesMax * (1 + 4 + 4 + 8 + 16 + 8 + 1 + kMemberNameMax + 1);

ByteVector encode_history(const ClusterId& cluster, const ParameterHistory::Stored& history);
// Empty if the file is damaged, belongs to another cluster, or has a value that no announcement can have.
std::optional<ParameterHistory::Stored> decode_history(const ClusterId& cluster, Bytes file);

}  // namespace quorumor
