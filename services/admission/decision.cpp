#include "services/admission/decision.h"

#include "base/codec.h"
#include "wire/admission_records.h"
#include "wire/closure.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kDecisionHead = 1 + sizeof(Digest) + 2;  // outcome, digest and the record's length
constexpr std::size_t kDecisionRecordMax = std::max(kClosureContentMax + limits::kSignature, kRepeatRecordMax);
static_assert(kTermRecordMax <= kDecisionRecordMax);
static_assert(is_record_size(kDecisionRecord, kDecisionHead + kDecisionRecordMax));

// A rumor of a service's kind must be longer than a signature.
constexpr std::size_t decision_size(std::size_t record) noexcept {
  return std::max(kDecisionHead + record, limits::kSignature + 1);
}

}  // namespace

Digest used_up_statement(const Grant& grant) noexcept { return hash("quorumor used up", {grant.invitation}); }

bool proves_used_up(const ClusterId& cluster, const Grant& grant, Bytes signature) noexcept {
  return signature.size() == limits::kSignature &&
         verify(grant.keymaster, SignDomain::denial, cluster, used_up_statement(grant), signature_of(signature));
}

ByteVector encode_decision(const Decision& decision) {
  ByteVector out(decision_size(decision.record.size()));
  Writer w(out);
  w.u8(static_cast<std::uint8_t>(decision.outcome));
  w.raw(decision.application);
  w.bytes16(decision.record);
  return out;
}

std::optional<Decision> decode_decision(Bytes bytes) {
  Reader r(bytes);
  const auto outcome = static_cast<Outcome>(r.u8());
  const Digest application = r.array<32>();
  const Bytes record = r.bytes16();
  const bool is_assigned = outcome <= Outcome::no_answer || outcome == Outcome::not_signed || outcome == Outcome::busy;
  if (r.failed() || !is_assigned || record.size() > kDecisionRecordMax ||
      bytes.size() != decision_size(record.size())) {
    return std::nullopt;
  }
  return Decision{outcome, application, to_vector(record)};
}

}  // namespace quorumor
