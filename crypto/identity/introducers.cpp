#include "crypto/identity/introducers.h"

#include "base/assert.h"
#include "base/codec.h"

namespace quorumor {

bool fits_introducers(const Introducers& told) noexcept {
  std::size_t size = 16 + 1 + 4 + 4;
  for (const std::string& address : told.addresses) {
    if (address.empty() || address.size() > kIntroducerMax) return false;
    size += 1 + address.size();
  }
  return !told.empty() && told.addresses.size() <= kIntroducersMax && size <= kSignedContentMax;
}

ByteVector sign_introducers(const SigningKey& authority, const ClusterId& cluster, const NodeId& id,
                            const Introducers& told) {
  QUORUMOR_ASSERT(fits_introducers(told));
  ByteArray<kIntroducersRecordMax> buffer;
  Writer w(buffer);
  w.raw(id);
  w.u8(static_cast<std::uint8_t>(told.addresses.size()));
  for (const std::string& address : told.addresses) w.bytes8(as_bytes(address));
  if (told.members != 0) {
    w.u32(told.members);
    w.u32(told.told_at);
  }
  const Bytes content = w.finish();
  return join_record(content, authority.sign(SignDomain::introducers, cluster, content));
}

Introducers verify_introducers(const Authorities& authorities, const NodeId& id, Bytes record) {
  if (!is_signed_record(record) || record.size() > kIntroducersRecordMax) return {};
  const Bytes content = content_of(record);
  Reader r(content);
  const NodeId named = r.array<16>();
  const std::size_t count = r.u8();
  if (named != id || count > kIntroducersMax) return {};
  Introducers out;
  for (std::size_t i = 0; i < count; ++i) out.addresses.emplace_back(as_text(r.bytes8()));
  if (r.left() > 0) {
    out.members = r.u32();
    out.told_at = r.u32();
    if (out.members == 0) return {};
  }
  if (!r.finish() || !fits_introducers(out)) return {};
  if (!authorities.verify(SignDomain::introducers, content, signature_of(record))) return {};
  return out;
}

}  // namespace quorumor
