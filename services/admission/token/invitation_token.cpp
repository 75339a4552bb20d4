#include "services/admission/token/invitation_token.h"

#include "base/assert.h"
#include "base/codec.h"
#include "crypto/identity/endorsement_list.h"

namespace quorumor {
namespace {

constexpr std::uint8_t kTokenVersion = 1;

}  // namespace

Authorities InvitationToken::authorities() const {
  Authorities out(authority, cluster());
  out.carry_all(endorsements);
  return out;
}

ByteVector encode_invitation(const InvitationToken& token) {
  QUORUMOR_ASSERT(token.grants.size() <= kGrantsMax);
  ByteVector out(kInvitationTokenMax);
  Writer w(out);
  w.u8(kTokenVersion);
  w.raw(token.authority);
  w.bytes8(as_bytes(token.label));
  write_endorsements(w, token.endorsements);
  const Secret<32> seed = token.key.seed();
  w.raw(seed.bytes());
  w.u8(static_cast<std::uint8_t>(token.grants.size()));
  for (const ByteVector& grant : token.grants) w.bytes16(grant);
  w.bytes16(token.introducers);
  QUORUMOR_ASSERT(!w.failed());
  out.resize(w.finish().size());
  return out;
}

std::optional<InvitationToken> decode_invitation(Bytes bytes) {
  Reader r(bytes);
  const std::uint8_t version = r.u8();
  InvitationToken out;
  out.authority = r.array<32>();
  out.label = as_text(r.bytes8());
  if (r.failed() || version != kTokenVersion || !is_valid_label(out.label)) return std::nullopt;
  Authorities authorities(out.authority, out.cluster());
  const std::size_t endorsements = r.u8();
  for (std::size_t i = 0; i < endorsements; ++i) {
    // `carry` adds one record to the chain of authorities. An invalid or repeated record is not `news`.
    if (authorities.carry(r.bytes16()) != Authorities::Fit::news) return std::nullopt;
  }
  out.endorsements = authorities.chain();
  const Bytes seed = r.raw(32);
  const std::size_t grants = r.u8();
  if (r.failed() || grants == 0 || grants > kGrantsMax) return std::nullopt;
  out.key = SigningKey::from_seed(seed.first<32>());
  for (std::size_t i = 0; i < grants; ++i) {
    const Bytes record = r.bytes16();
    const auto grant = decode_grant(record);
    if (!grant || grant->invitation != out.key.public_key()) return std::nullopt;
    if (!authorities.verify(SignDomain::grant, content_of(record), signature_of(record))) return std::nullopt;
    out.grants.push_back(to_vector(record));
  }
  out.introducers = to_vector(r.bytes16());
  if (!r.finish() || out.told().addresses.empty()) return std::nullopt;
  return out;
}

}  // namespace quorumor
