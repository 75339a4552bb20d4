#include "crypto/identity/credential.h"

#include <algorithm>

#include "base/assert.h"
#include "base/codec.h"
#include "crypto/identity/invitation.h"

namespace quorumor {
namespace {

constexpr std::uint8_t kVersionPlain = 1;
constexpr std::uint8_t kVersionWithDraws = 2;
// The end of the year 9999. Times are read from strangers as seconds and kept as milliseconds: without a
// bound the conversion overflows.
constexpr std::int64_t kLatest = 253'402'300'799;

std::string to_string(Bytes bytes) { return std::string(as_text(bytes)); }

bool has_valid_names(const Credential& c) noexcept {
  return is_valid_member_name(c.name) && (c.zone.empty() || is_valid_name(c.zone)) &&
         std::all_of(c.roles.begin(), c.roles.end(), [](const std::string& r) { return is_valid_name(r); });
}

}  // namespace

bool Credential::has_role(std::string_view role) const noexcept {
  return std::find(roles.begin(), roles.end(), role) != roles.end();
}

bool fits_credential(const Credential& c) noexcept {
  std::size_t size = 1 + 16 + 32 + 3 * 8 + 1 + c.name.size() + 1 + c.zone.size() + 1 + (c.draws ? 8 + 32 : 0);
  for (const std::string& role : c.roles) size += 1 + role.size();
  return size <= kCredentialContentMax;
}

ByteVector encode_credential(const Credential& c) {
  QUORUMOR_ASSERT(has_valid_names(c) && c.roles.size() <= kRolesMax && !c.admitted);
  QUORUMOR_ASSERT(!c.draws || c.has_role(kKeymasterRole));
  const std::int64_t not_before = unix_seconds(c.not_before);
  const std::int64_t not_after = unix_seconds(c.not_after);
  QUORUMOR_ASSERT(c.not_before == wall_from_seconds(not_before) && c.not_after == wall_from_seconds(not_after));
  QUORUMOR_ASSERT(not_before >= 0 && not_before < not_after && not_after <= kLatest);

  ByteArray<kCredentialContentMax> buffer;
  Writer w(buffer);
  w.u8(c.draws ? kVersionWithDraws : kVersionPlain);
  w.raw(c.id);
  w.raw(c.identity);
  w.u64(c.serial.value);
  w.i64(not_before);
  w.i64(not_after);
  w.bytes8(as_bytes(c.name));
  w.bytes8(as_bytes(c.zone));
  w.u8(static_cast<std::uint8_t>(c.roles.size()));
  for (const std::string& role : c.roles) w.bytes8(as_bytes(role));
  if (c.draws) {
    w.u64(c.draws->first.value);
    w.raw(c.draws->tip);
  }
  QUORUMOR_ASSERT(!w.failed());
  return to_vector(w.finish());
}

Result<Credential, CredentialError> decode_credential(Bytes content) {
  if (content.size() > kCredentialContentMax) return CredentialError::malformed;
  Reader r(content);
  const std::uint8_t version = r.u8();
  if (version == kVersionInvited) return decode_admission(content);
  Credential out;
  out.id = r.array<16>();
  out.identity = r.array<32>();
  out.serial = Serial{r.u64()};
  const std::int64_t not_before = r.i64();
  const std::int64_t not_after = r.i64();
  out.name = to_string(r.bytes8());
  out.zone = to_string(r.bytes8());
  const std::size_t roles = r.u8();
  const bool is_known = version == kVersionPlain || version == kVersionWithDraws;
  if (r.failed() || !is_known || roles > kRolesMax) return CredentialError::malformed;
  for (std::size_t i = 0; i < roles; ++i) out.roles.push_back(to_string(r.bytes8()));
  if (version == kVersionWithDraws) out.draws = DrawOrigin{DrawNumber{r.u64()}, r.array<32>()};
  if (!r.finish() || (out.draws && !out.has_role(kKeymasterRole))) return CredentialError::malformed;

  if (!has_valid_names(out)) return CredentialError::bad_name;
  if (not_before < 0 || not_before >= not_after || not_after > kLatest) return CredentialError::bad_validity;
  out.not_before = wall_from_seconds(not_before);
  out.not_after = wall_from_seconds(not_after);
  return out;
}

SignedCredential issue_credential(const SigningKey& authority, const ClusterId& cluster, Credential credential) {
  QUORUMOR_ASSERT(is_valid_public_key(credential.identity));
  // The content carries whole seconds; what this returns must say exactly what was signed.
  credential.not_before = wall_from_seconds(unix_seconds(credential.not_before));
  credential.not_after = wall_from_seconds(unix_seconds(credential.not_after));
  SignedCredential out;
  out.content = encode_credential(credential);
  out.signature = authority.sign(SignDomain::credential, cluster, out.content);
  out.credential = std::move(credential);
  return out;
}

Result<SignedCredential, CredentialError> verify_credential(const PublicKey& authority, const ClusterId& cluster,
                                                            Bytes content, const Signature& signature) {
  return verify_credential(Authorities(authority, cluster), content, signature);
}

Result<SignedCredential, CredentialError> verify_credential(const Authorities& authorities, Bytes content,
                                                            const Signature& signature) {
  BOOST_OUTCOME_TRY(auto decoded, decode_credential(content));
  BOOST_OUTCOME_TRY(auto verified, verify_credential(authorities, std::move(decoded), content, signature));
  const Credential& c = verified.credential;
  if (!c.admitted && !is_valid_public_key(c.identity)) return CredentialError::bad_key;
  return verified;
}

Result<SignedCredential, CredentialError> verify_credential(const Authorities& authorities, Credential decoded,
                                                            Bytes content, const Signature& signature) {
  const bool is_signed = decoded.admitted ? verify_admission(authorities, content, signature)
                                          : authorities.verify(SignDomain::credential, content, signature);
  if (!is_signed) return CredentialError::bad_signature;
  if (decoded.admitted && !is_valid_public_key(decoded.identity)) return CredentialError::bad_key;
  return SignedCredential{to_vector(content), signature, std::move(decoded)};
}

Validity check_validity(const Credential& credential, WallTime now) noexcept {
  if (now < credential.not_before - kClockTolerance) return Validity::not_yet;
  if (now > credential.not_after + kClockTolerance) return Validity::expired;
  return Validity::valid;
}

}  // namespace quorumor
