#include "services/revocation/verdict_file.h"

#include "base/assert.h"
#include "base/magics.h"

#include "crypto/primitives/container.h"
#include "wire/verdict_kinds.h"

#include <algorithm>
#include <unordered_set>

namespace quorumor {
namespace {

constexpr std::string_view kVerdictDomain = "quorumor verdicts";
constexpr std::string_view kVerdictRecordsDomain = "quorumor verdict records";

// A file of either layout whose checksums are right.
struct VerdictList {
  ClusterId cluster{};
  std::uint32_t count = 0;
  Bytes records{};
  bool is_growing = false;
};

std::optional<VerdictList> open_verdicts(Bytes file) {
  const bool is_growing = as_text(file).starts_with(kGrowingVerdictMagic);
  const std::size_t checked = is_growing ? std::min(file.size(), kGrowingVerdictHeaderBytes) : file.size();
  ContainerReader r(file.first(checked), kVerdictDomain);
  VerdictList out{r.array<32>(), r.u32(), {}, is_growing};
  if (r.failed() || out.count > kVerdictsMax || (!is_growing && r.magic() != kVerdictMagic)) return std::nullopt;
  if (!is_growing) {
    out.records = r.raw(file.size() - kContainerOverhead - sizeof(ClusterId) - sizeof out.count);
    return out;
  }
  const std::size_t size = r.u32();
  const Digest digest = r.array<32>();
  if (!r.finish() || size > file.size() - checked) return std::nullopt;
  out.records = file.subspan(checked, size);
  return hash(kVerdictRecordsDomain, {out.records}) == digest ? std::optional(out) : std::nullopt;
}

// False if the list is malformed.
template <class Visit>
bool for_each_verdict(const VerdictList& list, const Visit& visit) {
  Reader r(list.records);
  for (std::size_t i = 0; i < list.count; ++i) {
    const auto kind = static_cast<RumorKind>(r.u8());
    const Bytes record = r.bytes16();
    if (r.failed() || find_verdict(kind) == nullptr || !is_record_size(kind, record.size())) return false;
    visit(kind, record);
  }
  return r.finish();
}

ByteVector growing_header(const VerdictList& list) {
  ByteVector out(kGrowingVerdictHeaderBytes);
  ContainerWriter w(out, kGrowingVerdictMagic);
  w.raw(list.cluster);
  w.u32(list.count);
  w.u32(static_cast<std::uint32_t>(list.records.size()));
  w.raw(hash(kVerdictRecordsDomain, {list.records}));
  w.close(kVerdictDomain);
  return out;
}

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
  const auto list = open_verdicts(bytes);
  if (!list) return VerdictFileError::damaged;
  if (list->cluster != cluster) return VerdictFileError::wrong_cluster;
  std::vector<VerdictRecord> out;
  const auto add = [&out](RumorKind kind, Bytes record) { out.push_back({kind, to_vector(record)}); };
  if (!for_each_verdict(*list, add)) return VerdictFileError::damaged;
  return out;
}

ByteVector to_plain_verdicts(Bytes file) {
  const auto list = open_verdicts(file);
  if (!list) return {};
  ByteVector out(kContainerOverhead + sizeof(ClusterId) + sizeof list->count + list->records.size());
  ContainerWriter w(out, kVerdictMagic);
  w.raw(list->cluster);
  w.u32(list->count);
  w.raw(list->records);
  w.close(kVerdictDomain);
  return out;
}

ByteVector to_growing_verdicts(Bytes file) {
  const auto list = open_verdicts(file);
  if (!list) return {};
  ByteVector out = growing_header(*list);
  out.insert(out.end(), list->records.begin(), list->records.end());
  return out;
}

std::optional<VerdictGrowth> plan_verdict_growth(Bytes stored, Bytes wanted) {
  const auto before = open_verdicts(stored), after = open_verdicts(wanted);
  if (!before || !after || !before->is_growing || before->cluster != after->cluster) return std::nullopt;
  std::unordered_set<std::string_view> unmatched(before->count);
  if (!for_each_verdict(*before, [&](RumorKind, Bytes record) { unmatched.insert(as_text(record)); }))
    return std::nullopt;
  ByteVector records = to_vector(before->records);
  std::uint32_t count = before->count;
  const auto add_if_new = [&](RumorKind kind, Bytes record) {
    if (unmatched.erase(as_text(record)) > 0 || (kind != RumorKind::revocation && kind != RumorKind::force_leave))
      return;
    const std::size_t at = records.size();
    records.resize(at + 1 + 2 + record.size());
    Writer w(MutableBytes(records).subspan(at));
    w.u8(static_cast<std::uint8_t>(kind));
    w.bytes16(record);
    ++count;
  };
  if (!for_each_verdict(*after, add_if_new) || !unmatched.empty() || count != after->count) return std::nullopt;
  return VerdictGrowth{kGrowingVerdictHeaderBytes + before->records.size(),
                       to_vector(Bytes(records).subspan(before->records.size())),
                       growing_header({after->cluster, count, records})};
}

std::vector<ByteVector> endorsements_of(const std::vector<VerdictRecord>& records) {
  std::vector<ByteVector> out;
  for (const VerdictRecord& r : records) {
    if (r.kind == RumorKind::endorsement || r.kind == kTermRumor) out.push_back(r.record);
  }
  return out;
}

}  // namespace quorumor
