#include "services/admission/issued.h"

#include "base/magics.h"

#include <string_view>
#include <utility>

namespace quorumor {
namespace {

constexpr std::string_view kIssuedDomain = "quorumor issued";

bool is_sound_issued(const ClusterId& cluster, Bytes content) { return Issued::decode(cluster, content).has_value(); }

}  // namespace

constexpr ServiceDeclaration Issued::kDeclaration{.name = "issued",
                                                  .make = make_service<Issued>,
                                                  .file = StoredFile{"issued", kBytesMax, is_sound_issued}};

Issued::Issued(const ServiceHost& host)
    : s_(host),
      file_(host, host.own_slot, {.is_awaited = false}),
      records_(decode(host.cluster, host.own_file).value_or(std::vector<AdmissionRecord>())) {}

void Issued::add(AdmissionRecord admission) {
  records_.push_back(std::move(admission));
  std::vector<AdmissionRecord> kept;
  for (std::size_t i = 0; i < records_.size(); ++i) {
    const Credential& credential = records_[i].credential;
    const Member* const member = s_.table.find(credential.id);
    const bool has_joined = (member != nullptr && member->core) || !s_.floors.credential_of(credential.id).empty();
    const bool is_old = i + kJoinedMax < records_.size();
    if ((has_joined && is_old) || check_validity(credential, s_.wall_now()) == Validity::expired) continue;
    kept.push_back(std::move(records_[i]));
  }
  if (kept.size() > kRecordsMax) kept.erase(kept.begin());
  records_ = std::move(kept);
  file_.mark_changed();
}

void Issued::on_call_end() {
  if (file_.is_due()) file_.write(encode(s_.cluster, records_));
}

ByteVector Issued::encode(const ClusterId& cluster, const std::vector<AdmissionRecord>& records) {
  ByteVector out(kContainerOverhead + 32 + 4 + records.size() * (2 + kAdmissionRecordMax));
  ContainerWriter w(out, kIssuedMagic);
  w.raw(cluster);
  w.u32(static_cast<std::uint32_t>(records.size()));
  for (const AdmissionRecord& one : records) w.bytes16(one.record);
  out.resize(w.close(kIssuedDomain));
  return out;
}

std::optional<std::vector<AdmissionRecord>> Issued::decode(const ClusterId& cluster, Bytes bytes) {
  ContainerReader r(bytes, kIssuedDomain);
  const ClusterId stored_cluster = r.array<32>();
  const std::size_t count = r.u32();
  if (r.magic() != kIssuedMagic || stored_cluster != cluster || count > kRecordsMax) return std::nullopt;
  std::vector<AdmissionRecord> out;
  for (std::size_t i = 0; i < count; ++i) {
    auto admission = decode_admission_record(r.bytes16());
    if (!admission) return std::nullopt;
    out.push_back(std::move(*admission));
  }
  if (!r.finish()) return std::nullopt;
  return out;
}

}  // namespace quorumor
