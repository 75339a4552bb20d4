// The authorities in a file that a stranger checks with one trusted key: a certificate, or a chain of views.
//
// Anybody can sign a term record for a key of their own. So the record only tells the term's number, and the term's
// authority must be the key that the reader trusts.
#pragma once

#include "base/failure.h"
#include "crypto/identity/authorities.h"

namespace quorumor {

// In term 1 it has no term record, so that earlier releases can read the file.
std::vector<ByteVector> evidence_chain(const Authorities& authorities);
// Fails with one line unless `trusted` is the authority of the chain's term, and each standby follows from it.
Fallible<Authorities> trust_evidence_chain(const PublicKey& trusted, const ClusterId& cluster,
                                           std::span<const ByteVector> chain);
// Ends a message which says that the trusted key has not signed something in a file of this term.
std::string wrong_authority_advice(std::uint32_t term);

}  // namespace quorumor
