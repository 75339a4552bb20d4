// Keeps credentials that the member table has replaced or erased, for as long as events that they signed can live. An
// event names only the serial of its credential, so without these a node could not tell a routine renewal from a
// promotion.
//
// Bounds: kCredentialsMax, and kOfMemberMax of one id. If a credential finds no room, its events count as signed
// without a role. Callers must verify a credential before they keep it.
#pragma once

#include "membership/table/member_table.h"

#include <map>
#include <span>
#include <vector>

namespace quorumor {

class FormerCredentials {
 public:
  static constexpr std::size_t kCredentialsMax = kLinksMax;  // as many as a node can have peer links
  static constexpr std::size_t kOfMemberMax = 8;

  struct Entry {
    Shared<HeldCredential> held;
    PublicKey authority{};  // of its term
    Instant until{};
  };

  // The credential may still be in force. The time for which it is kept begins once the table no longer has it.
  void keep(Instant now, const Shared<HeldCredential>& held, const PublicKey& authority);
  std::span<const Entry> of(const NodeId& id) const noexcept;  // in the order in which they were kept
  void expire(Instant now, const MemberTable& table);

 private:
  std::map<NodeId, std::vector<Entry>> entries_;
  std::size_t size_ = 0;
  Instant expire_at_;
};

}  // namespace quorumor
