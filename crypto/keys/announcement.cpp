#include "crypto/keys/announcement.h"

#include "base/assert.h"
#include "base/codec.h"
#include "crypto/identity/record.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::uint8_t kAnnouncementVersion = 4;
static_assert(kAnnouncementContentMax <= kSignedContentMax);

bool is_valid_head(const AnnouncementHead& a) noexcept {
  const std::int64_t signed_at = unix_millis(a.signed_at);
  return (a.kind == AnnouncementKind::begin || a.kind == AnnouncementKind::retire) && a.epoch.value >= 1 &&
         signed_at >= 0 && signed_at <= kSignedTimeMax;
}

void write_head(Writer& w, const AnnouncementHead& a) noexcept {
  w.u8(kAnnouncementVersion);
  w.u8(static_cast<std::uint8_t>(a.kind));
  w.raw(a.signer);
  w.u64(a.signer_serial.value);
  w.u64(a.generation.value);
  w.u64(a.epoch.value);
  w.i64(unix_millis(a.signed_at));
  w.raw(a.link);
}

// False if the version is another one.
bool read_head(Reader& r, AnnouncementHead& out) noexcept {
  const std::uint8_t version = r.u8();
  out.kind = static_cast<AnnouncementKind>(r.u8());
  out.signer = r.array<16>();
  out.signer_serial = Serial{r.u64()};
  out.generation = Generation{r.u64()};
  out.epoch = Epoch{r.u64()};
  out.signed_at = wall_from_millis(r.i64());
  out.link = r.array<32>();
  return version == kAnnouncementVersion;
}

bool is_version_1(Bytes content) noexcept { return !content.empty() && content.front() == std::byte{1}; }

// False if the list is too long, or cut off.
bool read_revocations(Reader& r, Announcement& out) {
  const std::size_t count = r.u8();
  if (r.failed() || count > kAnnouncedRevocationsMax) return false;
  for (std::size_t i = 0; i < count; ++i) out.revocations.push_back(r.array<32>());
  return !r.failed();
}

// False if they are stated as 0: an announcement without features omits the field, so it has only one encoding.
bool read_features(Reader& r, Announcement& out) noexcept {
  if (r.left() == 0) return true;
  out.parameters.features = r.u32();
  return out.parameters.features != 0;
}

Result<Announcement, AnnouncementError> decode_version_1(Bytes content) {
  Reader r(content.subspan(1));
  Announcement out;
  ClusterParameters& p = out.parameters;
  out.is_version_1 = true;
  out.kind = static_cast<AnnouncementKind>(r.u8());
  out.signer = r.array<16>();
  out.signer_serial = Serial{r.u64()};
  out.epoch = Epoch{r.u64()};
  store_le<std::uint64_t>(out.link.data(), out.epoch.value);
  out.predecessor = r.array<32>();
  out.commitment = r.array<32>();
  p.suite = static_cast<Suite>(r.u8());
  const std::uint8_t defense = r.u8();
  p.defense = defense != 0;
  p.beta_ppm = r.u32();
  const std::uint8_t epsilon_exponent = r.u8();
  p.epsilon_exponent = std::max(epsilon_exponent, kEpsilonExponentMin);
  p.min_interval_s = std::clamp(r.u32(), kIntervalFloorLeast, kIntervalMost);
  p.interval_floor_s = std::min(p.interval_floor_s, p.min_interval_s);
  out.signed_at = wall_from_millis(std::min(r.i64(), kSignedTimeMax));
  if (!read_revocations(r, out) || !r.finish()) return AnnouncementError::malformed;
  if (defense > 1 || epsilon_exponent == 0 || !is_valid(out)) return AnnouncementError::bad_value;
  return out;
}

}  // namespace

bool is_valid(const Announcement& a) noexcept {
  const ClusterParameters& p = a.parameters;
  return is_valid_head(a) && (p.suite == Suite::chacha20_poly1305 || p.suite == Suite::aes256_gcm) &&
         p.beta_ppm <= kBetaMax && (!p.path_attacker || (p.defense && p.beta_ppm <= kBetaMaxOnPath)) &&
         p.epsilon_exponent >= kEpsilonExponentMin && p.epsilon_exponent <= kEpsilonExponentMax &&
         p.interval_floor_s >= kIntervalFloorLeast && p.min_interval_s >= p.interval_floor_s &&
         p.min_interval_s <= kIntervalMost && a.revocations.size() <= kAnnouncedRevocationsMax;
}

ByteVector encode_announcement(const Announcement& a) {
  QUORUMOR_ASSERT(is_valid(a));
  ByteArray<kAnnouncementContentMax> buffer;
  Writer w(buffer);
  write_head(w, a);
  w.raw(a.predecessor);
  w.raw(a.commitment);
  w.u8(static_cast<std::uint8_t>(a.parameters.suite));
  w.u8(a.parameters.path_attacker ? 2 : a.parameters.defense ? 1 : 0);
  w.u32(a.parameters.beta_ppm);
  w.u8(a.parameters.epsilon_exponent);
  w.u32(a.parameters.min_interval_s);
  w.u32(a.parameters.interval_floor_s);
  w.u32(a.census);
  w.u8(static_cast<std::uint8_t>(a.revocations.size()));
  for (const Digest& revocation : a.revocations) w.raw(revocation);
  if (a.parameters.features != 0) w.u32(a.parameters.features);
  QUORUMOR_ASSERT(!w.failed());
  return to_vector(w.finish());
}

Result<Announcement, AnnouncementError> decode_announcement(Bytes content) {
  if (is_version_1(content)) return decode_version_1(content);
  Reader r(content);
  Announcement out;
  const bool is_version = read_head(r, out);
  out.predecessor = r.array<32>();
  out.commitment = r.array<32>();
  out.parameters.suite = static_cast<Suite>(r.u8());
  const std::uint8_t defense = r.u8();
  out.parameters.defense = defense != 0;
  out.parameters.path_attacker = defense == 2;
  out.parameters.beta_ppm = r.u32();
  out.parameters.epsilon_exponent = r.u8();
  out.parameters.min_interval_s = r.u32();
  out.parameters.interval_floor_s = r.u32();
  out.census = r.u32();
  if (!is_version || !read_revocations(r, out) || !read_features(r, out) || !r.finish())
    return AnnouncementError::malformed;
  if (defense > 2 || !is_valid(out)) return AnnouncementError::bad_value;
  return out;
}

ByteArray<kStatementContent> statement_of(Bytes content) noexcept {
  QUORUMOR_ASSERT(content.size() >= kAnnouncementHead);
  ByteArray<kStatementContent> out;
  Writer w(out);
  w.raw(content.first(kAnnouncementHead));
  w.raw(hash("quorumor announcement rest", {content.subspan(kAnnouncementHead)}));
  return out;
}

ByteVector statement_record(Bytes announcement) {
  return join_record(statement_of(content_of(announcement)), signature_of(announcement));
}

ByteVector signed_record_of(Bytes announcement) {
  return is_version_1(announcement) ? to_vector(announcement) : statement_record(announcement);
}

Result<AnnouncementHead, AnnouncementError> decode_statement(Bytes statement) {
  Reader r(statement);
  AnnouncementHead out;
  const bool is_version = read_head(r, out);
  static_cast<void>(r.array<32>());
  if (!r.finish() || !is_version) return AnnouncementError::malformed;
  if (!is_valid_head(out)) return AnnouncementError::bad_value;
  return out;
}

bool share_number(const AnnouncementHead& one, const AnnouncementHead& other) noexcept {
  if (one.is_version_1 || other.is_version_1) return false;
  return one.signer == other.signer && one.generation == other.generation && one.kind == other.kind &&
         one.epoch == other.epoch;
}

SignedAnnouncement sign_announcement(const SigningKey& keymaster, const ClusterId& cluster, Announcement a) {
  a.is_version_1 = false;
  SignedAnnouncement out;
  out.content = encode_announcement(a);
  out.signature = keymaster.sign(SignDomain::announcement, cluster, statement_of(out.content));
  out.announcement = std::move(a);
  return out;
}

Result<SignedAnnouncement, AnnouncementError> verify_announcement(const PublicKey& signer_key, const ClusterId& cluster,
                                                                  Bytes content, const Signature& signature) {
  BOOST_OUTCOME_TRY(auto announcement, decode_announcement(content));
  const auto statement = statement_of(content);
  const Bytes covered = announcement.is_version_1 ? content : Bytes(statement);
  if (!verify(signer_key, SignDomain::announcement, cluster, covered, signature)) {
    return AnnouncementError::bad_signature;
  }
  return SignedAnnouncement{to_vector(content), signature, std::move(announcement)};
}

bool may_follow(const ClusterParameters& before, const ClusterParameters& next) noexcept {
  const std::uint32_t features = before.features | (next.features & kPostQuantumEpoch);
  // At most kIntervalMost each: doubling does not overflow.
  return next.interval_floor_s == before.interval_floor_s && next.min_interval_s <= 2 * before.min_interval_s &&
         before.min_interval_s <= 2 * next.min_interval_s && next.features == features;
}

bool shows_due_link(const AnnouncementHead& a, const std::optional<DrawOrigin>& draws) noexcept {
  if (a.is_version_1) return !draws;
  return a.kind == AnnouncementKind::retire || (draws && is_link(*draws, draw_number(a.signed_at), a.link));
}

}  // namespace quorumor
