#include "services/revocation/verdict_file.h"

#include "base/assert.h"
#include "base/magics.h"

#include "crypto/primitives/container.h"
#include "wire/verdict_kinds.h"

namespace quorumor {
namespace {

constexpr std::string_view kVerdictDomain = "quorumor verdicts";

}  // namespace

ByteVector encode_verdicts(const ClusterId& cluster, const Verdicts& verdicts,
                           std::span<const ByteVector> endorsements) {
  QUORUMOR_ASSERT(endorsements.size() <= kChainRecordsMax);
  std::size_t size = kContainerOverhead + sizeof(ClusterId) + sizeof(std::uint32_t);
  for (const ByteVector& record : endorsements) size += 1 + 2 + record.size();
  std::vector<Rumor> signed_ones;
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    if (verdicts.at(i).record.empty()) continue;  // bans have a file of their own
    size += 1 + 2 + signed_ones.emplace_back(verdicts.at(i)).record.size();
  }
  ByteVector out(size);
  ContainerWriter w(out, kVerdictMagic);
  w.raw(cluster);
  w.u32(static_cast<std::uint32_t>(endorsements.size() + signed_ones.size()));
  for (const ByteVector& record : endorsements) {
    w.u8(static_cast<std::uint8_t>(is_term_record(record) ? kTermRumor : RumorKind::endorsement));
    w.bytes16(record);
  }
  for (const Rumor& verdict : signed_ones) {
    w.u8(static_cast<std::uint8_t>(verdict.kind));
    w.bytes16(verdict.record);
  }
  out.resize(w.close(kVerdictDomain));
  return out;
}

Result<std::vector<VerdictRecord>, VerdictFileError> decode_verdicts(const ClusterId& cluster, Bytes bytes) {
  ContainerReader r(bytes, kVerdictDomain);
  const ClusterId of = r.array<32>();
  const std::size_t count = r.u32();
  if (r.failed() || r.magic() != kVerdictMagic || count > kVerdictsMax) return VerdictFileError::damaged;
  if (of != cluster) return VerdictFileError::wrong_cluster;

  std::vector<VerdictRecord> out;
  for (std::size_t i = 0; i < count && !r.failed(); ++i) {
    const auto kind = static_cast<RumorKind>(r.u8());
    const Bytes record = r.bytes16();
    if (find_verdict(kind) == nullptr) return VerdictFileError::damaged;
    if (!is_record_size(kind, record.size())) return VerdictFileError::damaged;
    out.push_back({kind, to_vector(record)});
  }
  if (!r.finish()) return VerdictFileError::damaged;
  return out;
}

std::vector<ByteVector> endorsements_of(const std::vector<VerdictRecord>& records) {
  std::vector<ByteVector> out;
  for (const VerdictRecord& r : records) {
    if (r.kind == RumorKind::endorsement || r.kind == kTermRumor) out.push_back(r.record);
  }
  return out;
}

}  // namespace quorumor
