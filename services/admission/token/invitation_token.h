// What a new node needs in order to apply: the content of the line that `quorumor authority invite` writes. It is a
// secret until the invitation is used up, has expired or is closed.
//
//   version u8 = 1 | authority key 32 | label str8 | endorsements (count 0: none) | invitation seed 32
//   | grant count u8 | {grant record bytes16} ... | introducers record bytes16
#pragma once

#include "crypto/identity/authority.h"
#include "crypto/identity/invitation.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// The text form of a token begins with this word.
inline constexpr std::string_view kInvitationPrefix = "qinv1";
inline constexpr std::size_t kGrantsMax = 8;
// The sum follows the layout above. The seed is the 32 bytes from which `key` is derived.
inline constexpr std::size_t kInvitationTokenMax = 1 + 32 + 1 + kNameMax + kEndorsementListMax + 32 + 1 +
                                                   kGrantsMax * (2 + kGrantRecordMax) + 2 + kIntroducersRecordMax;

struct InvitationToken {
  PublicKey authority{};                 // the founding key
  std::string label;                     // the cluster's name
  std::vector<ByteVector> endorsements;  // the records that lead from the founding key to the grants' signer
  SigningKey key;                        // the invitation's private key, which signs applications
  std::vector<ByteVector> grants;        // records, one for each keymaster; 1 to kGrantsMax
  ByteVector introducers;                // a signed list of the addresses at which to apply

  ClusterId cluster() const noexcept { return make_cluster_id(authority, label); }
  Authorities authorities() const;
  // The verified content of `introducers`. It has no addresses if the signature is wrong.
  Introducers told() const { return verify_introducers(authorities(), invitation_id(key.public_key()), introducers); }
};

// The caller wipes the result.
ByteVector encode_invitation(const InvitationToken& token);
// Ensures: an authority has signed each grant for this key, and at least one introducer.
std::optional<InvitationToken> decode_invitation(Bytes bytes);

}  // namespace quorumor
