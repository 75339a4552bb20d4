#include "wire/records.h"

#include "base/assert.h"
#include "base/layout.h"
#include "crypto/identity/invitation.h"
#include "wire/event_names.h"
#include "wire/fields.h"
#include "wire/manifest.h"

#include <algorithm>

namespace quorumor {
namespace {

bool is_valid_time(WallTime at) noexcept { return at >= WallTime{} && at <= kRecordTimeMax; }

template <std::size_t SizeMax>
ByteVector encode_valid(const auto& record, std::uint8_t version = kRecordVersion) {
  QUORUMOR_ASSERT(is_valid(record));
  return write_layout<SizeMax>(version, record);
}

template <class Record>
Result<Record, RecordError> decode_valid(Bytes content) {
  Record record;
  const LayoutFit fit = read_layout(content, kRecordVersion, record);
  if (fit == LayoutFit::malformed) return RecordError::malformed;
  if (fit == LayoutFit::bad_value || !is_valid(record)) return RecordError::bad_value;
  return record;
}

// An event header whose name still lies in the content, so that a malformed one allocates nothing.
struct EventInPlace : EventHeader {
  std::string_view name;
};

}  // namespace

// --- accusation ------------------------------------------------------------------------------------------------

bool is_valid(const Accusation& a) noexcept {
  if (a.epochs.empty() || a.epochs.size() > limits::kAccusationEpochs) return false;
  if (a.subjects.empty() || a.subjects.size() > limits::kAccusedSubjects) return false;
  Epoch last_epoch{0};  // no epoch: the first must be greater
  for (const Epoch epoch : a.epochs) {
    if (epoch <= last_epoch) return false;
    last_epoch = epoch;
  }
  const NodeId* last_subject = nullptr;
  for (const AccusedSubject& subject : a.subjects) {
    if (last_subject != nullptr && subject.id <= *last_subject) return false;
    if (subject.id == a.accuser) return false;
    last_subject = &subject.id;
  }
  return true;
}

ByteVector encode_accusation(const Accusation& a) { return encode_valid<kAccusationContentMax>(a); }

Result<Accusation, RecordError> decode_accusation(Bytes content) { return decode_valid<Accusation>(content); }

// --- what the authority signs ----------------------------------------------------------------------------------

bool is_valid_reason(std::string_view text) noexcept {
  return text.size() <= limits::kRevocationReason &&
         std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
}

bool is_valid(const Revocation& r) noexcept { return is_valid_time(r.at) && is_valid_reason(r.reason); }

ByteVector encode_revocation(const Revocation& r) { return encode_valid<kRevocationContentMax>(r); }

Result<Revocation, RecordError> decode_revocation(Bytes content) { return decode_valid<Revocation>(content); }

bool is_valid(const ForceLeave& f) noexcept { return is_valid_time(f.at); }

ByteVector encode_force_leave(const ForceLeave& f) { return encode_valid<kForceLeaveContent>(f); }

Result<ForceLeave, RecordError> decode_force_leave(Bytes content) { return decode_valid<ForceLeave>(content); }

// --- feature order ---------------------------------------------------------------------------------------------

std::optional<std::size_t> skipped_fields(const FeatureOrder& o) noexcept {
  if (o.fields.size() > limits::kOrderFields) return std::nullopt;
  return read_fields(o.fields, [](std::uint8_t, Bytes) { return FieldReading::unknown; });
}

bool is_valid(const FeatureOrder& o) noexcept {
  return o.features != 0 && is_valid_time(o.at) && skipped_fields(o).has_value();
}

ByteVector encode_feature_order(const FeatureOrder& o) { return encode_valid<kFeatureOrderContentMax>(o); }

Result<FeatureOrder, RecordError> decode_feature_order(Bytes content) {
  if (!content_size(RumorKind::features).contains(content.size())) return RecordError::malformed;
  FeatureOrder o;
  const LayoutFit fit = read_layout(content, kRecordVersion, o);
  if (!skipped_fields(o)) return RecordError::malformed;
  if (fit != LayoutFit::exact || !is_valid(o)) return RecordError::bad_value;
  return o;
}

// --- event -----------------------------------------------------------------------------------------------------

constexpr std::uint8_t kLargeEventVersion = 2;

bool is_valid(const EventHeader& e) noexcept {
  if (e.policy < EventPolicy::origin_signed || e.policy > EventPolicy::question) return false;
  if (e.is_large && (e.policy == EventPolicy::question || e.payload_size != Manifest::kEncodedSize)) return false;
  return is_valid_time(e.at) && e.ttl >= kEventTtlMin && e.ttl <= kEventTtlMax && is_event_name(e.name) &&
         e.payload_size <= limits::kEventPayload;
}

ByteVector encode_event(const EventHeader& e) {
  return encode_valid<kEventContentMax>(e, e.is_large ? kLargeEventVersion : kRecordVersion);
}

Result<EventHeader, RecordError> decode_event(Bytes content) {
  EventInPlace read;
  EventHeader& e = read;
  e.is_large = !content.empty() && content.front() == std::byte{kLargeEventVersion};
  const LayoutFit fit = read_layout(content, e.is_large ? kLargeEventVersion : kRecordVersion, read);
  if (fit != LayoutFit::exact) return fit == LayoutFit::malformed ? RecordError::malformed : RecordError::bad_value;
  e.name = read.name;  // at most 255 bytes
  if (!is_valid(e)) return RecordError::bad_value;
  return std::move(e);
}

// --- proof -----------------------------------------------------------------------------------------------------

bool has_proof_sizes(RumorKind kind, std::size_t first, std::size_t second, std::size_t credential) noexcept {
  const auto is_story = [&](std::size_t size) {
    if (kind == RumorKind::announcement) return size == kStatementContent + limits::kSignature;
    if (kind == RumorKind::credential) return size == kAdmissionStatement + limits::kSignature;
    return (kind == RumorKind::core || kind == RumorKind::event) && is_record_size(kind, size);
  };
  const bool is_single = kind == RumorKind::announcement && second == 0;
  return is_story(first) && (is_single || is_story(second)) && is_record_size(RumorKind::credential, credential) &&
         1 + 3 * 2 + first + second + credential <= kProofContentMax;
}

bool is_valid(const Proof& p) noexcept {
  if (!has_proof_sizes(p.kind, p.first.size(), p.second.size(), p.credential.size())) return false;
  if (p.second.empty()) return true;
  // Strictly less: equal contents under two signatures are one statement made twice, and prove nothing.
  const Bytes first = content_of(p.first);
  const Bytes second = content_of(p.second);
  return std::lexicographical_compare(first.begin(), first.end(), second.begin(), second.end());
}

ByteVector encode_proof(const Proof& p) {
  QUORUMOR_ASSERT(is_valid(p));
  ByteArray<kProofContentMax> buffer;
  Writer out(buffer);
  out.u8(static_cast<std::uint8_t>(p.kind));
  out.bytes16(p.first);
  out.bytes16(p.second);
  out.bytes16(p.credential);
  QUORUMOR_ASSERT(!out.failed());
  return to_vector(out.finish());
}

Result<Proof, RecordError> decode_proof(Bytes content) {
  Reader in(content);
  const auto kind = static_cast<RumorKind>(in.u8());
  const Bytes first = in.bytes16();
  const Bytes second = in.bytes16();
  const Bytes credential = in.bytes16();
  if (!in.finish()) return RecordError::malformed;
  // Before they are copied: these lengths are the sender's.
  if (!has_proof_sizes(kind, first.size(), second.size(), credential.size())) return RecordError::bad_value;
  Proof p{kind, to_vector(first), to_vector(second), to_vector(credential)};
  if (!is_valid(p)) return RecordError::bad_value;
  return p;
}

}  // namespace quorumor
