// Tells which of a cluster's authorities has signed a record.
#pragma once

#include "crypto/identity/authorities.h"

#include <optional>

namespace quorumor {

// The key of the term's authority or of a standby. Empty if none of them has signed the record (content || signature).
inline std::optional<PublicKey> signer_of(const Authorities& authorities, SignDomain domain, Bytes record) noexcept {
  if (!is_signed_record(record)) return std::nullopt;
  const auto has_signed = [&](const PublicKey& key) {
    return verify(key, domain, authorities.cluster(), content_of(record), signature_of(record));
  };
  if (has_signed(authorities.term().authority)) return authorities.term().authority;
  for (const PublicKey& standby : authorities.endorsed()) {
    if (has_signed(standby)) return standby;
  }
  return std::nullopt;
}

}  // namespace quorumor
