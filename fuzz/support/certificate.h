// A certificate as if one key had signed all that it holds: then its reader judges what the records say, and mutations
// get past the signatures.
#pragma once

#include "defense/certificate/certificate.h"
#include "signing.h"

namespace quorumor::fuzz {

class OneSigner {
 public:
  OneSigner(const SigningKey& key, const ClusterId& cluster) : key_(key), cluster_(cluster) {}

  // With the same records, signed by the key; it is the identity of everybody whom a credential names.
  Certificate sign(Certificate c) const {
    for (ByteVector* credential : {&c.credential, &c.maker}) sign(RumorKind::credential, *credential);
    sign(RumorKind::core, c.core);
    for (ByteVector& endorsement : c.endorsements) sign_chain_record(endorsement);
    if (c.verdict == Certificate::Verdict::proof) {
      sign_proof(c.record);
    } else {
      sign(kind_of(c.verdict), c.record);
    }
    if (c.death) sign(*c.death);
    return c;
  }

 private:
  void sign(Certificate::Death& death) const {
    sign(RumorKind::announcement, death.announcement);
    sign(RumorKind::credential, death.keymaster);
    for (Certificate::Accuser& accuser : death.accusers) {
      sign(RumorKind::credential, accuser.credential);
      sign(RumorKind::core, accuser.core);
      sign(RumorKind::accusation, accuser.accusation);
    }
  }
  void sign(RumorKind kind, ByteVector& record) const {
    if (record.empty()) return;
    ByteVector content = to_vector(content_of(record));
    if (kind == RumorKind::credential) {
      if (auto credential = decode_credential(content)) {
        credential.value().identity = key_.public_key();
        content = encode_credential(credential.value());
      }
    }
    record = sign_content(key_, cluster_, kind, content);
  }
  void sign_chain_record(ByteVector& record) const {
    auto term = decode_term_record(record);
    if (!term) return sign(RumorKind::endorsement, record);
    term->authority = key_.public_key();
    record = sign_term(key_, cluster_, *term);
  }
  void sign_proof(ByteVector& record) const {
    auto proof = decode_proof(record);
    if (!proof) return;
    Proof& p = proof.value();
    sign(p.kind, p.first);
    sign(p.kind, p.second);
    sign(RumorKind::credential, p.credential);
    record = encode_proof(p);
  }

  const SigningKey& key_;
  const ClusterId& cluster_;
};

}  // namespace quorumor::fuzz
