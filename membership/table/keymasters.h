// Finds the keymaster that a grant names (crypto/identity/invitation.h).
#pragma once

#include "membership/table/member_table.h"

namespace quorumor {

// nullptr if no member with the role keymaster has this identity key. Looks at every member.
inline const Member* find_keymaster(const MemberTable& table, const PublicKey& key) noexcept {
  for (const Member* const member : table.all()) {
    const HeldCredential::Parsed& held = member->credential->credential;
    if (held.is_keymaster && held.identity == key) return member;
  }
  return nullptr;
}

}  // namespace quorumor
