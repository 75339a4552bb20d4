// The formats in which renewed credentials travel in bulk (docs/protocol/identity.md). Integers are little-endian.
//
//   file    = "QRENW1" | ClusterId 32 | endorsement count u8 | {record bytes16} ...
//             | credential count u32 | {record bytes16} ... | checksum 32
//   summary = digest 16                                        a datagram's payload
//   ask     = type u8 (1, or 2 in reply to an ask) | 64 digests of 16 bytes   a channel message
//   batch   = type u8 (3) | {record bytes16} ...               a channel message
//
// Each record is signed by the authority, so no container needs a signature. The decoders check sizes only.
#pragma once

#include "base/magics.h"
#include "crypto/identity/credential.h"

#include <array>
#include <optional>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kRenewalsMax = 65'536;  // as many as a ledger holds
inline constexpr std::size_t kRenewalsBytesMax =
    128 + kEndorsementListMax + kRenewalsMax * (2 + kCredentialContentMax + sizeof(Signature));

// Views of records, each content || signature.
struct RenewalList {
  ClusterId cluster{};
  std::vector<Bytes> endorsements{};
  std::vector<Bytes> credentials{};
};
// Requires: at most kEndorsedMax endorsements and kRenewalsMax credentials, each of a valid size.
ByteVector encode_renewals(const RenewalList& list);
// The views point into `file`.
std::optional<RenewalList> decode_renewals(Bytes file);

using RenewalDigest = ByteArray<16>;
inline constexpr std::size_t kRenewalBuckets = 64;
using RenewalDigests = std::array<RenewalDigest, kRenewalBuckets>;

struct RenewalMessage {
  enum class Type : std::uint8_t { ask = 1, ask_back = 2, batch = 3 };
  Type type = Type::batch;
  RenewalDigests digests{};          // of an ask
  std::vector<Bytes> credentials{};  // of a batch
};
ByteVector encode_renewal_message(const RenewalMessage& message);
// Empty if the message is malformed or of an unknown type. The views point into `bytes`.
std::optional<RenewalMessage> decode_renewal_message(Bytes bytes);

}  // namespace quorumor
