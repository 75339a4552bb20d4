#include "services/succession/root_endorsements.h"

#include "services/revocation/revocations.h"

namespace quorumor {

std::vector<ByteVector> verified_root_endorsements(const SuccessionHead& head, Bytes list) {
  if (list.empty() || list.size() % kEndorsementRecord != 0) return {};
  Authorities first(head.first.authority, head.cluster());
  for (; !list.empty(); list = list.subspan(kEndorsementRecord)) {
    // `endorse` verifies and adds one record. Any result but `news` means that it was not added.
    if (first.endorse(list.first(kEndorsementRecord)) != Authorities::Fit::news) return {};
  }
  if (!first.verify(SignDomain::term, encode_term(head.first), head.first_signature)) return {};
  return first.endorsements();
}

constexpr ServiceDeclaration RootEndorsements::kDeclaration{.name = "root_endorsements",
                                                            .make = make_service<RootEndorsements>,
                                                            .file = kFile};

RootEndorsements::RootEndorsements(const ServiceHost& host)
    : s_(host), slot_(host.own_slot), list_(to_vector(host.own_file)) {}

bool RootEndorsements::are_missing_for(const SuccessionHead& head) const {
  return head.first_signature != Signature{} &&
         !verify(head.first.authority, SignDomain::term, head.cluster(), encode_term(head.first),
                 head.first_signature) &&
         verified_root_endorsements(head, list_).empty();
}

void RootEndorsements::keep_own(const SuccessionHead& head) {
  ByteVector own;
  for (const ByteVector& record : s_.authorities.endorsements()) own.insert(own.end(), record.begin(), record.end());
  if (!verified_root_endorsements(head, own).empty() && are_missing_for(head)) store(own);
}

void RootEndorsements::take(const SuccessionHead& head, Bytes offered) {
  const std::vector<ByteVector> records = verified_root_endorsements(head, offered);
  if (records.empty()) return;
  // In a later term the list is only kept for others. In term 1 this node adopts the endorsements, so that it can
  // verify the root.
  if (s_.authorities.term().number > 1) return store(offered);
  auto& revocations = s_.services.get<Revocations>();
  const std::size_t known = s_.authorities.endorsed().size();
  // `endorse` returns an error, or nothing on success.
  if (!revocations.endorse(records) && s_.authorities.endorsed().size() > known)
    revocations.persist(/*before_sending=*/true);
}

// A failed write does not hold up the change of term, because other members have the list too.
void RootEndorsements::store(Bytes verified) {
  list_ = to_vector(verified);
  s_.out.push(Persist{slot_, /*before_sending=*/true, list_});
}

}  // namespace quorumor
