#include "crypto/identity/invitation.h"

#include "base/assert.h"
#include "base/codec.h"

#include <algorithm>
#include <limits>

namespace quorumor {
namespace {

constexpr std::uint8_t kGrantVersion = 1;
constexpr std::size_t kAdmissionHead = kCredentialContentMax - kApplicationRecordMax;
constexpr std::size_t kApplicationOverhead = 32 + 1 + 64;
static_assert(kApplicationOverhead + kNameMax + kGrantRecordMax <= kApplicationRecordMax,
              "a host name must fit under any grant");

ByteArray<16> first_half_of(const Digest& digest) noexcept {
  ByteArray<16> out{};
  std::copy_n(digest.begin(), out.size(), out.begin());
  return out;
}

Digest admission_digest(Bytes content) noexcept { return hash("quorumor admission", {content}); }

ByteArray<kAdmissionStatement> admission_statement(Bytes content) noexcept {
  ByteArray<kAdmissionStatement> out{};
  Writer w(out);
  w.raw(content.subspan(1, sizeof(NodeId)));
  w.raw(admission_digest(content));
  return out;
}

// Requires: the application decodes.
Bytes grant_record_in(Bytes application) noexcept {
  Reader r(content_of(application));
  r.raw(sizeof(PublicKey));
  r.bytes8();
  return r.raw(r.left());
}

}  // namespace

bool is_valid_pattern(std::string_view pattern) noexcept {
  const auto is_allowed = [](char c) { return c == '*' || is_valid_name({&c, 1}); };
  return !pattern.empty() && pattern.size() <= kNameMax && std::all_of(pattern.begin(), pattern.end(), is_allowed);
}

// Takes each literal part at its first place, so that no pattern causes backtracking.
bool matches_pattern(std::string_view pattern, std::string_view name) noexcept {
  std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == name;
  if (!name.starts_with(pattern.substr(0, star))) return false;
  name.remove_prefix(star);
  for (;;) {
    pattern.remove_prefix(star + 1);
    star = pattern.find('*');
    if (star == std::string_view::npos) return name.ends_with(pattern);
    const std::size_t found = name.find(pattern.substr(0, star));
    if (found == std::string_view::npos) return false;
    name.remove_prefix(found + star);
  }
}

bool is_valid(const Grant& g) noexcept {
  const bool has_times = g.expires > WallTime{} && g.expires <= kEndorsementTimeMax &&
                         g.expires == wall_from_seconds(unix_seconds(g.expires)) && g.lifetime.count() > 0 &&
                         g.lifetime.count() <= std::numeric_limits<std::uint32_t>::max();
  return has_times && g.first < g.end && g.end <= kInvitationUsesMax && is_valid_pattern(g.pattern) &&
         (g.zone.empty() || is_valid_name(g.zone));
}

ByteVector sign_grant(const SigningKey& authority, const ClusterId& cluster, const Grant& g) {
  QUORUMOR_ASSERT(is_valid(g));
  ByteArray<kGrantRecordMax> buffer{};
  Writer w(buffer);
  w.u8(kGrantVersion);
  w.raw(g.invitation);
  w.raw(g.keymaster);
  w.i64(unix_seconds(g.expires));
  w.u32(static_cast<std::uint32_t>(g.lifetime.count()));
  w.u16(g.first);
  w.u16(g.end);
  w.bytes8(as_bytes(g.pattern));
  w.bytes8(as_bytes(g.zone));
  const Bytes content = w.finish();
  return join_record(content, authority.sign(SignDomain::grant, cluster, content));
}

std::optional<Grant> decode_grant(Bytes record) {
  if (!is_signed_record(record) || record.size() > kGrantRecordMax) return std::nullopt;
  Reader r(content_of(record));
  const std::uint8_t version = r.u8();
  Grant out;
  out.invitation = r.array<32>();
  out.keymaster = r.array<32>();
  const std::int64_t expires = r.i64();
  out.lifetime = std::chrono::seconds{r.u32()};
  out.first = r.u16();
  out.end = r.u16();
  out.pattern = as_text(r.bytes8());
  out.zone = as_text(r.bytes8());
  if (!r.finish() || version != kGrantVersion || expires < 0 || expires > unix_seconds(kEndorsementTimeMax)) {
    return std::nullopt;
  }
  out.expires = wall_from_seconds(expires);
  if (!is_valid(out)) return std::nullopt;
  return out;
}

std::size_t longest_name(const Grant& g) noexcept {
  const std::size_t grant = kGrantRecordMax - 2 * kNameMax + g.pattern.size() + g.zone.size();
  return kApplicationRecordMax - kApplicationOverhead - grant;
}

ByteVector sign_application(const SigningKey& invitation, const ClusterId& cluster, Bytes grant,
                            const PublicKey& identity, std::string_view name) {
  ByteArray<kApplicationRecordMax - sizeof(Signature)> buffer{};
  Writer w(buffer);
  w.raw(identity);
  w.bytes8(as_bytes(name));
  w.raw(grant);
  QUORUMOR_ASSERT(!w.failed());
  const Bytes content = w.finish();
  return join_record(content, invitation.sign(SignDomain::application, cluster, content));
}

std::optional<Application> decode_application(Bytes record) {
  if (!is_signed_record(record) || record.size() > kApplicationRecordMax) return std::nullopt;
  Reader r(content_of(record));
  const auto identity = r.array<32>();
  const std::string_view name = as_text(r.bytes8());
  if (r.failed() || !is_valid_member_name(name)) return std::nullopt;
  auto grant = decode_grant(r.raw(r.left()));
  if (!grant) return std::nullopt;
  return Application{identity, std::string(name), std::move(*grant)};
}

bool verify_application(const Authorities& authorities, Bytes record) {
  const Bytes granted = grant_record_in(record);
  const auto grant = decode_grant(granted);
  return grant && authorities.verify(SignDomain::grant, content_of(granted), signature_of(granted)) &&
         verify(grant->invitation, SignDomain::application, authorities.cluster(), content_of(record),
                signature_of(record));
}

NodeId invitation_id(const PublicKey& invitation) noexcept {
  return first_half_of(hash("quorumor invitation", {invitation}));
}

std::string invitation_text(const PublicKey& invitation) { return to_hex(invitation_id(invitation)).substr(0, 12); }

NodeId invited_id(const PublicKey& invitation, std::uint16_t number) noexcept {
  ByteArray<sizeof(number)> digits{};
  store_le(digits.data(), number);
  return first_half_of(hash("quorumor invited id", {invitation, digits}));
}

ByteVector sign_admission(const SigningKey& keymaster, const ClusterId& cluster, Bytes application,
                          std::uint16_t number, WallTime not_before) {
  const auto decoded = decode_application(application);
  QUORUMOR_ASSERT(decoded.has_value());
  ByteArray<kCredentialContentMax> buffer{};
  Writer w(buffer);
  w.u8(kVersionInvited);
  w.raw(invited_id(decoded->grant.invitation, number));
  w.u16(number);
  w.i64(unix_seconds(not_before));
  w.raw(application);
  const Bytes content = w.finish();
  return join_record(content, keymaster.sign(SignDomain::admission, cluster, admission_statement(content)));
}

Result<Credential, CredentialError> decode_admission(Bytes content) {
  Reader r(content);
  const std::uint8_t version = r.u8();
  Credential out;
  out.id = r.array<16>();
  const std::uint16_t number = r.u16();
  const std::int64_t not_before = r.i64();
  if (r.failed() || version != kVersionInvited) return CredentialError::malformed;
  auto application = decode_application(r.raw(r.left()));
  if (!application) return CredentialError::malformed;
  const Grant& grant = application->grant;
  if (number < grant.first || number >= grant.end || out.id != invited_id(grant.invitation, number)) {
    return CredentialError::malformed;
  }
  if (!matches_pattern(grant.pattern, application->name)) return CredentialError::bad_name;
  if (not_before < 0 || not_before > unix_seconds(grant.expires)) return CredentialError::bad_validity;
  out.identity = application->identity;
  out.serial = kInvitedSerial;
  out.not_before = wall_from_seconds(not_before);
  out.not_after = out.not_before + grant.lifetime;
  out.name = std::move(application->name);
  out.zone = grant.zone;
  out.admitted = Admitted{grant.invitation, grant.keymaster, number, first_half_of(admission_digest(content))};
  return out;
}

bool verify_admission(const Authorities& authorities, Bytes content, const Signature& signature) {
  const Bytes application = content.subspan(kAdmissionHead);
  const auto grant = decode_grant(grant_record_in(application));
  return grant &&
         verify(grant->keymaster, SignDomain::admission, authorities.cluster(), admission_statement(content),
                signature) &&
         verify_application(authorities, application);
}

ByteVector admission_statement_record(Bytes credential) {
  return join_record(admission_statement(content_of(credential)), signature_of(credential));
}

Grant grant_of(Bytes credential) {
  auto grant = decode_grant(grant_record_in(content_of(credential).subspan(kAdmissionHead)));
  QUORUMOR_ASSERT(grant.has_value());
  return std::move(*grant);
}

}  // namespace quorumor
