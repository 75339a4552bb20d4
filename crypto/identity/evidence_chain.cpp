#include "crypto/identity/evidence_chain.h"

namespace quorumor {

std::vector<ByteVector> evidence_chain(const Authorities& authorities) {
  return authorities.term().number == 1 ? authorities.endorsements() : authorities.chain();
}

Fallible<Authorities> trust_evidence_chain(const PublicKey& trusted, const ClusterId& cluster,
                                           std::span<const ByteVector> chain) {
  const auto stated = chain.empty() ? std::nullopt : decode_term_record(chain.front());
  const std::string advice = wrong_authority_advice(stated ? stated->number : 1);
  if (stated && stated->authority != trusted) return fail("the file names another authority; " + advice);
  Authorities out(trusted, cluster);
  if (!out.carry_all(chain)) return fail("the authority did not endorse the keys that the file names; " + advice);
  return out;
}

// A cluster without a root has no terms to speak of. In a later term, the key of the file's own term may be stolen.
std::string wrong_authority_advice(std::uint32_t term) {
  if (term == 1) return "check --authority";
  return "the file says that it is of term " + std::to_string(term) + ", but trust only the present authority's key";
}

}  // namespace quorumor
