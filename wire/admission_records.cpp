#include "wire/admission_records.h"

#include "base/codec.h"
#include "crypto/identity/record.h"

#include <utility>

namespace quorumor {
namespace {

// The grant record lies between the name and the signatures of the invitation and the keymaster.
constexpr std::size_t kAfterGrant = 2 * limits::kSignature;

std::size_t grant_offset(const AdmissionRecord& admission) noexcept {
  return kCredentialContentMax - kApplicationRecordMax + sizeof(PublicKey) + 1 + admission.credential.name.size();
}

Bytes grant_bytes(const AdmissionRecord& admission) noexcept {
  return Bytes(admission.record).first(admission.record.size() - kAfterGrant).subspan(grant_offset(admission));
}

bool is_ordered_repeat(const AdmissionRecord& first, const AdmissionRecord& second) noexcept {
  return first.credential.id == second.credential.id && first.credential.identity < second.credential.identity &&
         equal(grant_bytes(first), grant_bytes(second));
}

}  // namespace

std::optional<AdmissionRecord> decode_admission_record(Bytes record) {
  if (!is_signed_record(record) || record.size() > kAdmissionRecordMax) return std::nullopt;
  auto decoded = decode_credential(content_of(record));
  if (!decoded) return std::nullopt;
  const std::optional<Admitted> admitted = decoded.value().admitted;
  if (!admitted) return std::nullopt;
  return AdmissionRecord{to_vector(record), std::move(decoded).value(), *admitted};
}

std::optional<Repeat> decode_repeat(Bytes record) {
  if (record.size() > kRepeatRecordMax) return std::nullopt;
  Reader r(record);
  auto first = decode_admission_record(r.bytes16());
  if (!first || r.left() < kAfterGrant) return std::nullopt;
  ByteVector whole = to_vector(r.raw(r.left() - kAfterGrant));
  for (const Bytes part : {grant_bytes(*first), record.last(kAfterGrant)}) {
    whole.insert(whole.end(), part.begin(), part.end());
  }
  auto second = decode_admission_record(whole);
  if (!second || !is_ordered_repeat(*first, *second)) return std::nullopt;
  return Repeat{std::move(*first), std::move(*second)};
}

std::optional<ByteVector> encode_repeat(const AdmissionRecord& one, const AdmissionRecord& other) {
  const bool is_ascending = one.credential.identity < other.credential.identity;
  const AdmissionRecord& first = is_ascending ? one : other;
  const AdmissionRecord& second = is_ascending ? other : one;
  if (!is_ordered_repeat(first, second)) return std::nullopt;
  ByteVector out(2 + first.record.size() + grant_offset(second) + kAfterGrant);
  Writer w(out);
  w.bytes16(first.record);
  w.raw(Bytes(second.record).first(grant_offset(second)));
  w.raw(Bytes(second.record).last(kAfterGrant));
  return out;
}

bool is_genuine(const Authorities& authorities, const AdmissionRecord& admission) {
  return verify_credential(authorities, content_of(admission.record), signature_of(admission.record)).has_value();
}

}  // namespace quorumor
