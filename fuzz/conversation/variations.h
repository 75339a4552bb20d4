// Changes to a message whose layout is unknown. A run of the target `liar` is slow, so they aim at the numbers and
// lengths that a handler must check, and seldom at digests and signatures.
#pragma once

#include "base/bytes.h"

namespace quorumor::fuzz {

// The bytes with one change. `series` selects the kind of change. The same arguments give the same result.
ByteVector varied(Bytes bytes, std::size_t series, std::uint64_t seed);

}  // namespace quorumor::fuzz
