// The file in which a node keeps verdicts and endorsements across restarts: signed records, verified again at boot. It
// is separate from the snapshot, because losing a snapshot only costs speed, while losing this file would readmit
// revoked members: a damaged file is an error.
//
// Layout: "QVERD1" | cluster id 32 | record count u32 | {kind u8 (wire/verdict_kinds.h) | record bytes16} ... |
// BLAKE2b-256 of all before. Endorsements come first, each after the endorsement of its signer; a file without
// endorsements has the same format as before they were introduced. Integers are little-endian.
//
// A long list is stored in the *growing* layout, so that a further revocation does not rewrite all others:
//
//   "QVERD2" | cluster id 32 | record count u32 | size of the records u32 | their BLAKE2b-256 | BLAKE2b-256 of all
//   before | the records, as above
//
// A writer first syncs new records after the old ones, and then overwrites the header, which lies in one disk sector.
// Bytes after the stated size are an unfinished write, and are ignored. A cut or a changed bit before it is damage.
#pragma once

#include "base/result.h"
#include "membership/table/verdicts.h"
#include "wire/admission_records.h"

#include <optional>
#include <vector>

namespace quorumor {

struct VerdictRecord {
  RumorKind kind = RumorKind::revocation;  // or any other kind of the layout
  ByteVector record;                       // content || signature
  friend bool operator==(const VerdictRecord&, const VerdictRecord&) = default;
};

inline constexpr std::size_t kVerdictsMax = Verdicts::kRevocationsMax + Verdicts::kForceLeavesMax +
                                            Verdicts::kConvictionsMax + Verdicts::kCopiesMax + kChainRecordsMax +
                                            Verdicts::kFeatureOrdersMax + Verdicts::kClosuresMax +
                                            Verdicts::kRepeatsMax + Verdicts::kLatestAdmissionsMax;
static_assert(kFeatureOrderContentMax <= kRevocationContentMax, "the size of a revocation bounds that of any order");
inline constexpr std::size_t kGrowingVerdictHeaderBytes = 6 + 32 + 4 + 4 + 32 + 32;
inline constexpr std::size_t kVerdictBytesMax =
    kGrowingVerdictHeaderBytes + kVerdictsMax * (1 + 2 + kRevocationContentMax + limits::kSignature) +
    (Verdicts::kConvictionsMax + Verdicts::kCopiesMax) * kProofContentMax +
    Verdicts::kClosuresMax * kClosureContentMax + Verdicts::kRepeatsMax * kRepeatRecordMax +
    Verdicts::kLatestAdmissionsMax * kAdmissionRecordMax;

enum class VerdictFileError : std::uint8_t { damaged, wrong_cluster };
// `endorsements`: Authorities::chain.
ByteVector encode_verdicts(const ClusterId& cluster, const Verdicts& verdicts,
                           std::span<const ByteVector> endorsements = {});
Result<std::vector<VerdictRecord>, VerdictFileError> decode_verdicts(const ClusterId& cluster, Bytes bytes);
// The same list in the first layout, or in the growing one. Empty if the file is damaged.
ByteVector to_plain_verdicts(Bytes file);
ByteVector to_growing_verdicts(Bytes file);

struct VerdictGrowth {
  std::size_t offset = 0;  // of `records` in the file
  ByteVector records{}, header{};
};
// The writes that give the growing file `stored` the list of the file `wanted`. Empty unless that list only adds
// revocations and forced leaves, whose order does not matter.
std::optional<VerdictGrowth> plan_verdict_growth(Bytes stored, Bytes wanted);

// The endorsements among `records`, in their order.
std::vector<ByteVector> endorsements_of(const std::vector<VerdictRecord>& records);

}  // namespace quorumor
