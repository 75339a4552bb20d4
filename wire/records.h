// The other signed contents that rumors carry. Each names its signer and the credential serial that it is
// signed under; layouts are little-endian and exact (base/layout.h), ranges are checked here, signatures are not.
//
// Accusation   version u8 = 1 | accuser 16 | serial u64 | generation u64 | epoch count u8 (1..4) | epoch u64 ...
//              (ascending, distinct) | subject count u8 (1..24) | {id 16 | generation u64 | incarnation u64} ...
//              (ascending by id, distinct, never the accuser)
// Revocation   version u8 = 1 | id 16 | serial u64 | time i64 ms | reason str8          (signed by the authority)
// ForceLeave   version u8 = 1 | id 16 | generation u64 | time i64 ms                    (signed by the authority)
// Endorsement  version u8 = 1 | key 32 | time i64 ms       (signed by an authority; crypto/identity/authorities.h)
// FeatureOrder version u8 = 1 | features u32 (not 0) | time i64 ms | fields (wire/fields.h; none is defined yet)
//              (signed by an authority)
// Event        version u8 = 1 | origin 16 | serial u64 | generation u64 | sequence u64 | time i64 ms | ttl u32 ms
//              | policy u8 | name str8 (valid name) | payload length u16 | payload digest 32
// Proof        kind u8 (core, event or announcement) | two of: {bytes16 content || signature}, the lesser content first
//              | credential bytes16 content || signature   (unsigned: it proves itself, to all who know the authority)
//              An announcement is there by its statement (crypto/keys/announcement.h). It may convict by itself: then
//              the second is empty. With the kind `credential`, both are statements of admissions
//              (crypto/identity/invitation.h).
//
// Times lie between 1970 and kRecordTimeMax, so that no sum with a ttl, and no conversion to nanoseconds, can overflow,
// whatever a member signs. Here a proof is two different byte strings of the right sizes; whether they contradict each
// other, and who signed them, is for defense/proof/equivocation.h to say.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "wire/claims.h"

#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

enum class RumorKind : std::uint8_t {  // wire values, in order of dependency except the last two
  credential = 1,
  core = 2,
  body = 3,
  accusation = 4,
  announcement = 5,
  revocation = 6,
  force_leave = 7,
  proof = 8,
  event = 9,
  endorsement = 10,  // depends on nothing (place_in_datagram)
  features = 11      // depends on endorsements alone
};

inline constexpr unsigned kRumorKinds = 11;
// Never assigned. The simulator sends it, to keep the skipping of unknown kinds tested.
inline constexpr RumorKind kReservedRumor{0xff};
inline constexpr RumorKind kTermRumor{77};  // the record that names the root (crypto/identity/term.h)
// Kinds of rumors and of messages that a service defines for itself. Their content is opaque to this layer.
inline constexpr std::uint8_t kFirstServiceKind = 64, kLastServiceKind = 127;
template <class Kind>
constexpr bool is_service_kind(Kind kind) noexcept {
  return kind >= Kind{kFirstServiceKind} && kind <= Kind{kLastServiceKind};
}
constexpr bool is_valid(RumorKind kind) noexcept {
  return (kind >= RumorKind{1} && kind <= RumorKind{kRumorKinds}) || is_service_kind(kind);
}
// A kind of a later release: receivers skip it.
constexpr bool is_unknown(RumorKind kind) noexcept { return kind != RumorKind{0} && !is_valid(kind); }
// The order of the kinds in one datagram: a record that is needed to judge another comes before it. So endorsements
// come first, because a standby authority's signature is not accepted without them. Feature orders follow, because
// a body with fields is not accepted without one.
constexpr unsigned place_in_datagram(RumorKind kind) noexcept {
  if (kind == RumorKind::endorsement) return 0;
  return kind == RumorKind::features ? 1 : 1 + static_cast<unsigned>(kind);
}
// A body is checked by its core's digest; a proof contains signed records. All other kinds end in a signature.
constexpr bool is_signed(RumorKind kind) noexcept { return kind != RumorKind::body && kind != RumorKind::proof; }

inline constexpr std::size_t kAccusationContentMax =
    1 + 16 + 8 + 8 + 1 + 8 * limits::kAccusationEpochs + 1 + 32 * limits::kAccusedSubjects;
inline constexpr std::size_t kRevocationContentMax = 1 + 16 + 8 + 8 + 1 + limits::kRevocationReason;
inline constexpr std::size_t kForceLeaveContent = 1 + 16 + 8 + 8;
inline constexpr std::size_t kFeatureOrderContentMin = 1 + 4 + 8;
inline constexpr std::size_t kFeatureOrderContentMax = kFeatureOrderContentMin + limits::kOrderFields;
inline constexpr std::size_t kEventContentMax = 1 + 16 + 8 + 8 + 8 + 8 + 4 + 1 + 1 + kNameMax + 2 + 32;
inline constexpr std::size_t kProofContentMax =
    1 + 2 * (2 + kEventContentMax + limits::kSignature) + 2 + kCredentialContentMax + limits::kSignature;
static_assert(kProofContentMax <= limits::kBody, "a proof must fit a datagram as a body does");
static_assert(kEventContentMax > limits::kCoreContent, "the greater of a proof's two kinds bounds it");

// The sizes that a kind's content may have, signature excluded (bytes); other sizes are refused unread.
struct SizeRange {
  std::size_t min = 1;
  std::size_t max = 0;
  constexpr bool contains(std::size_t n) const noexcept { return min <= n && n <= max; }
};
constexpr SizeRange content_size(RumorKind kind) noexcept {
  switch (kind) {
    case RumorKind::credential: return {1, kCredentialContentMax};
    case RumorKind::core: return {limits::kCoreContent, limits::kCoreContent};
    case RumorKind::body: return {1, limits::kBody};
    case RumorKind::accusation: return {1, kAccusationContentMax};
    case RumorKind::announcement: return {1, kAnnouncementContentMax};
    case RumorKind::revocation: return {1, kRevocationContentMax};
    case RumorKind::force_leave: return {kForceLeaveContent, kForceLeaveContent};
    case RumorKind::proof: return {1, kProofContentMax};
    case RumorKind::event: return {1, kEventContentMax};
    case RumorKind::endorsement: return {kEndorsementContent, kEndorsementContent};
    case RumorKind::features: return {kFeatureOrderContentMin, kFeatureOrderContentMax};
  }
  return {1, is_service_kind(kind) ? limits::kBody - limits::kSignature : 0};
}
// The same for a whole record: content || signature, or content alone where there is none.
constexpr bool is_record_size(RumorKind kind, std::size_t size) noexcept {
  const std::size_t signature = is_signed(kind) ? limits::kSignature : 0;
  return size > signature && content_size(kind).contains(size - signature);
}

inline constexpr WallTime kRecordTimeMax = wall_from_millis(7'258'118'400'000);  // the year 2200
static_assert(kRecordTimeMax == kEndorsementTimeMax, "every time that the authority signs has one range");
inline constexpr std::chrono::milliseconds kEventTtlMin{1};
inline constexpr std::chrono::milliseconds kEventTtlMax{3'600'000};

// malformed: the bytes do not have the layout. bad_value: they do, with a value that no honest member sends.
enum class RecordError : std::uint8_t { malformed, bad_value };

struct AccusedSubject {
  NodeId id{};
  Generation generation;
  Incarnation incarnation;
  friend auto operator<=>(const AccusedSubject&, const AccusedSubject&) = default;
  static void layout(auto& s, auto& field) {
    field("id", s.id);
    field("generation", s.generation);
    field("incarnation", s.incarnation);
  }
};

struct Accusation {
  NodeId accuser{};
  Serial serial;
  Generation generation;
  std::vector<Epoch> epochs;
  std::vector<AccusedSubject> subjects;
  friend bool operator==(const Accusation&, const Accusation&) = default;
  static void layout(auto& a, auto& field) {
    field("accuser", a.accuser);
    field("serial", a.serial);
    field("generation", a.generation);
    field("epochs", a.epochs, limits::kAccusationEpochs);
    field("subjects", a.subjects, limits::kAccusedSubjects);
  }
};

struct Revocation {
  NodeId id{};
  Serial serial;
  WallTime at;
  std::string reason;
  friend bool operator==(const Revocation&, const Revocation&) = default;
  static void layout(auto& r, auto& field) {
    field("id", r.id);
    field("serial", r.serial);
    field("at", r.at);
    field("reason", r.reason);
  }
};

struct ForceLeave {
  NodeId id{};
  Generation generation;
  WallTime at;
  friend bool operator==(const ForceLeave&, const ForceLeave&) = default;
  static void layout(auto& f, auto& field) {
    field("id", f.id);
    field("generation", f.generation);
    field("at", f.at);
  }
};

// Switches features on for the whole cluster. Orders add up: none switches a feature off.
struct FeatureOrder {
  Features features = 0;
  WallTime at;
  ByteVector fields{};  // encoded
  friend bool operator==(const FeatureOrder&, const FeatureOrder&) = default;
  static void layout(auto& o, auto& field) {
    field("features", o.features);
    field("at", o.at);
    field("unknown_fields", o.fields);
  }
};
// The number of the order's fields, none of which this release knows. Empty if they are not valid.
std::optional<std::size_t> skipped_fields(const FeatureOrder& o) noexcept;

enum class EventPolicy : std::uint8_t {  // wire values
  origin_signed = 1,
  corroborated = 2,
  question = 3  // a query: its payload begins with who is asked (services/events/selection.h)
};

struct EventHeader {
  NodeId origin{};
  Serial serial;
  Generation generation;
  Sequence sequence;
  WallTime at;
  std::chrono::milliseconds ttl{};  // kEventTtlMin to kEventTtlMax
  EventPolicy policy = EventPolicy::origin_signed;
  std::string name;
  std::uint16_t payload_size = 0;
  Digest payload_digest{};
  bool is_large = false;  // the payload is a manifest (manifest.h); never of a query
  friend bool operator==(const EventHeader&, const EventHeader&) = default;
  static void layout(auto& e, auto& field) {
    field("origin", e.origin);
    field("serial", e.serial);
    field("generation", e.generation);
    field("sequence", e.sequence);
    field("at", e.at);
    field("ttl_ms", e.ttl);
    field("policy", e.policy);
    field("name", e.name);
    field.implied("large", e.is_large);
    field("payload_size", e.payload_size);
    field("payload_digest", e.payload_digest);
  }
};

struct Proof {
  RumorKind kind = RumorKind::core;  // core, event or announcement
  ByteVector first;                  // content || signature; of an announcement, statement || signature
  ByteVector second;                 // empty if the first convicts by itself
  ByteVector credential;             // whose identity key signed them
  friend bool operator==(const Proof&, const Proof&) = default;
};

// Check counts, sizes, order and ranges as above: what decode_* accepts and encode_* requires. A reason is printable
// ASCII, because it appears in log lines.
bool is_valid(const Accusation& a) noexcept;
bool is_valid(const Revocation& r) noexcept;
bool is_valid(const ForceLeave& f) noexcept;
bool is_valid(const FeatureOrder& o) noexcept;
bool is_valid(const EventHeader& e) noexcept;
bool is_valid(const Proof& p) noexcept;
bool is_valid_reason(std::string_view text) noexcept;

// Requires: is_valid.
ByteVector encode_accusation(const Accusation& a);
ByteVector encode_revocation(const Revocation& r);
ByteVector encode_force_leave(const ForceLeave& f);
ByteVector encode_feature_order(const FeatureOrder& o);
ByteVector encode_event(const EventHeader& e);
ByteVector encode_proof(const Proof& p);
Result<Accusation, RecordError> decode_accusation(Bytes content);
Result<Revocation, RecordError> decode_revocation(Bytes content);
Result<ForceLeave, RecordError> decode_force_leave(Bytes content);
Result<FeatureOrder, RecordError> decode_feature_order(Bytes content);
Result<EventHeader, RecordError> decode_event(Bytes content);
Result<Proof, RecordError> decode_proof(Bytes content);

// The digest by which announcements name a revocation: the same content under another valid signature is the same
// revocation.
inline Digest revocation_digest(Bytes content) noexcept { return hash("quorumor revocation", {content}); }
inline Digest event_payload_digest(Bytes payload) noexcept { return hash("quorumor event payload", {payload}); }

}  // namespace quorumor
