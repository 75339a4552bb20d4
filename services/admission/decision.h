// The answer to an application (docs/protocol/identity.md).
//
//   outcome u8 | application digest 32 | record bytes16 | zero padding to at least 65 bytes
//
// Three outcomes are final for a grant: `admitted`, `used_up` and `closed`. Each has a signed record, so that no member
// or stranger in between can fake it.
#pragma once

#include "crypto/identity/invitation.h"
#include "wire/message.h"

#include <cstdint>
#include <optional>

namespace quorumor {

// Records travel on the applicant's stream. Messages travel between the member that it has dialled and the keymaster.
inline constexpr RumorKind kApplicationRecord{73}, kDecisionRecord{74};
inline constexpr MessageKind kApplicationMessage{73}, kDecisionMessage{74};

enum class Outcome : std::uint8_t {  // wire values
  admitted,                          // the record is the credential
  used_up,                           // the record is the keymaster's signature over used_up_statement
  closed,                            // the record is a closure of the grant's last number, or a repeat under the grant
  expired,
  name_not_allowed,
  name_taken,
  no_keymaster,  // the grant's keymaster is not alive
  no_answer,     // from that keymaster, which may have admitted the node
  // By this cluster's authority and the invitation's key. The record is the member's term record, or empty.
  not_signed = 9,  // 8 is no longer assigned
  busy             // a temporary condition; the applicant tries again
};

struct Decision {
  Outcome outcome = Outcome::busy;
  Digest application{};
  ByteVector record{};
  friend bool operator==(const Decision&, const Decision&) = default;
};

inline Digest application_digest(Bytes record) noexcept { return hash("quorumor application", {record}); }
// What a keymaster signs when its share is used up. It does not name the applicant, so a member can show the same
// signature to later applicants.
Digest used_up_statement(const Grant& grant) noexcept;
// True if the grant's keymaster has signed that statement.
bool proves_used_up(const ClusterId& cluster, const Grant& grant, Bytes signature) noexcept;

// Requires: a record no longer than a closure's or a repeat's.
ByteVector encode_decision(const Decision& decision);
std::optional<Decision> decode_decision(Bytes bytes);

}  // namespace quorumor
