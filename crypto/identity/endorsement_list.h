// The encoding of endorsements in files, bundles and orders: count u8 | {record bytes16} ...
#pragma once

#include "base/codec.h"
#include "crypto/identity/authorities.h"

namespace quorumor {

// Requires: at most kChainRecordsMax.
void write_endorsements(Writer& out, const std::vector<ByteVector>& records);
// False unless there are 1 to kChainRecordsMax records, each of them new to `authorities` when they are taken in order;
// if the input was cut short, `reader` has failed. Nothing is allocated before its size is known.
bool read_endorsements(Reader& reader, Authorities& authorities);

}  // namespace quorumor
