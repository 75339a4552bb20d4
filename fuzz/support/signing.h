// Signatures for contents that a mutation has changed: nobody finds them by chance.
#pragma once

#include "base/assert.h"
#include "wire/records.h"

namespace quorumor::fuzz {

// Requires: is_signed(kind).
inline SignDomain domain_of(RumorKind kind) {
  switch (kind) {
    case RumorKind::credential: return SignDomain::credential;
    case RumorKind::core: return SignDomain::core;
    case RumorKind::accusation: return SignDomain::accusation;
    case RumorKind::announcement: return SignDomain::announcement;
    case RumorKind::revocation: return SignDomain::revocation;
    case RumorKind::force_leave: return SignDomain::force_leave;
    case RumorKind::event: return SignDomain::event;
    case RumorKind::endorsement: return SignDomain::endorsement;
    case RumorKind::features: return SignDomain::features;
    case RumorKind::body:
    case RumorKind::proof: break;
  }
  QUORUMOR_ASSERT(false);
  return {};
}

// content || signature. The content may be of any bytes; of an announcement, the signature covers the statement.
inline ByteVector sign_content(const SigningKey& key, const ClusterId& cluster, RumorKind kind, Bytes content) {
  const bool has_statement = kind == RumorKind::announcement && content.size() > kStatementContent;
  if (!has_statement) return join_record(content, key.sign(domain_of(kind), cluster, content));
  return join_record(content, key.sign(domain_of(kind), cluster, statement_of(content)));
}

}  // namespace quorumor::fuzz
