// Keeps the endorsements of term 1 in later terms, if a standby has named the first root (docs/protocol/authority.md).
// A *standby* is a second key of the authority, and an *endorsement* is the record that authorizes it.
//
// A member that has been off since then has neither the root nor the standby's endorsement, and an order has no room
// for endorsements. So it asks the member that shows the order (term_exchange.h). In a later term the records give no
// right.
//
//   list  endorsement record 105 ...   (at most kEndorsedMax; the founding key or an earlier one has signed each)
//
// The file has that list. Each use verifies it, so a damaged file only counts as a missing one.
#pragma once

#include "membership/parts/service.h"
#include "services/succession/order/succession_head.h"

namespace quorumor {

// The records of `list`, if they lead from the founding key to the signer of the head's first root. Otherwise empty.
std::vector<ByteVector> verified_root_endorsements(const SuccessionHead& head, Bytes list);

class RootEndorsements final : public Service {
 public:
  static constexpr StoredFile kFile{"root-endorsements", kEndorsedMax* kEndorsementRecord,
                                    [](const ClusterId&, Bytes) { return true; }};
  static const ServiceDeclaration kDeclaration;

  explicit RootEndorsements(const ServiceHost& host);

  Bytes list() const noexcept { return list_; }
  // True if a key other than the founding one has signed the head's first root, and list() does not vouch for it.
  bool are_missing_for(const SuccessionHead& head) const;
  // Stores the endorsements that this node holds, before it enters the head's term and drops them.
  void keep_own(const SuccessionHead& head);
  // Takes a peer's list if it vouches for the head. Requires: the head is of this cluster.
  void take(const SuccessionHead& head, Bytes offered);

 private:
  void store(Bytes verified);

  Needs<ReadsAuthorities, UsesOutputs, UsesServices> s_;
  Persist::What slot_;
  ByteVector list_;
};

}  // namespace quorumor
