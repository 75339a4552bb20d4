// Two rumors about the admissions that keymasters have signed (docs/protocol/identity.md). Both consist of
// credentials, so every member can check them.
//
//   Latest admission   the credential with the highest number under its grant
//   Repeat             credential record bytes16 | second credential record without its grant record
//
// A repeat holds two admissions under one number and one grant, for different identity keys, in ascending order.
#pragma once

#include "crypto/identity/invitation.h"
#include "wire/records.h"

#include <array>
#include <cstddef>
#include <optional>

namespace quorumor {

inline constexpr RumorKind kLatestAdmissionRumor{75}, kRepeatRumor{76};
inline constexpr std::size_t kAdmissionRecordMax = kCredentialContentMax + limits::kSignature;
inline constexpr std::size_t kGrantRecordMin = kGrantRecordMax - 2 * kNameMax + 1;
inline constexpr std::size_t kRepeatRecordMax = 2 + 2 * kAdmissionRecordMax - kGrantRecordMin;
static_assert(is_record_size(kRepeatRumor, kRepeatRecordMax), "a repeat must fit in a datagram");

// An invited member's credential, with its record.
struct AdmissionRecord {
  ByteVector record;
  Credential credential;
  Admitted admitted;
};
using Repeat = std::array<AdmissionRecord, 2>;

// The decoders check no signature.
std::optional<AdmissionRecord> decode_admission_record(Bytes record);
std::optional<Repeat> decode_repeat(Bytes record);
// Empty unless the two records make a repeat.
std::optional<ByteVector> encode_repeat(const AdmissionRecord& one, const AdmissionRecord& other);
bool is_genuine(const Authorities& authorities, const AdmissionRecord& admission);

}  // namespace quorumor
