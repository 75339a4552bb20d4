// Reads the file `ring` in the format of release 0.1, QRING3.
//
// It has the layout of today's ring (crypto/keys/keyring.h), with fields that follow from the contents and are skipped:
//   in an entry, after the signer:  seed 32
//   at the start of a link:         epoch u64 | digest 32 | seed 32 | signed time i64 | min interval u32
// A link's content may be empty.
#pragma once

#include "crypto/keys/keyring.h"

namespace quorumor {

// True if the magic is QRING3, even if the rest is damaged.
bool is_first_ring(Bytes bytes) noexcept;
// Keyring::deserialize for a ring that any release has stored.
Result<Keyring, RingError> decode_stored_ring(const ClusterId& cluster, Bytes bytes);

}  // namespace quorumor
