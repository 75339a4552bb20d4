// The messages of the leader's lease (leases.h defines the terms). An answer repeats its question with the next kind,
// so it is no larger than the question. A str8 is a length byte and the text.
//
//   kind u8 | nonce u64 | view digest 32 | lease ms u32 | role str8 | zone str8
#pragma once

#include "membership/parts/service.h"
#include "services/views/chain/ownership.h"

namespace quorumor {

inline constexpr MessageKind kLeaseMessage{82};

struct LeaseMessage {
  enum class Kind : std::uint8_t {  // wire values
    ask = 1,                        // from the leader to a voter: does the sender still lead the scope?
    agree = 2,                      // a voter that disagrees sends nothing
    ask_release = 3,                // from a new leader to its predecessor
    release = 4,                    // no application at the predecessor holds the lease
    ask_age = 5,                    // from a new leader to a voter: how long ago did it last agree?
    age = 6
  };

  Kind kind = Kind::ask;
  std::uint64_t nonce = 0;                          // ties an answer to its question; unused for ages
  Digest view{};                                    // the view of the member that asks
  std::chrono::milliseconds lease = kLeaseDefault;  // of that view; in `age`, the time since the last agreement
  Among scope{};
};

// Requires: the role and the zone are empty or valid names.
ByteVector encode_lease_message(const LeaseMessage& message);
// Empty unless the bytes are the exact encoding of a message.
std::optional<LeaseMessage> decode_lease_message(Bytes encoded);

}  // namespace quorumor
