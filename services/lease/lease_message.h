// The messages of the lease. An answer repeats its question with another kind, so it is no larger.
//
//   kind u8 | nonce u64 | view digest 32 | lease ms u32 | role str8 | zone str8
#pragma once

#include "membership/parts/service.h"
#include "services/views/chain/ownership.h"

namespace quorumor {

inline constexpr MessageKind kLeaseMessage{82};

struct LeaseMessage {
  enum class Kind : std::uint8_t {  // wire values
    ask = 1,                        // from the leader to a voter
    agree = 2,
    ask_release = 3,  // from a new leader to its predecessor
    release = 4,
    ask_age = 5,  // from a new leader to a voter
    age = 6
  };

  Kind kind = Kind::ask;
  std::uint64_t nonce = 0;
  Digest view{};
  std::chrono::milliseconds lease = kLeaseDefault;  // of that view; in `age`, the time since the last agreement
  Among scope{};
};

// Requires: the role and the zone are empty or valid names.
ByteVector encode_lease_message(const LeaseMessage& message);
// Empty unless the bytes are the exact encoding of a message.
std::optional<LeaseMessage> decode_lease_message(Bytes encoded);

}  // namespace quorumor
