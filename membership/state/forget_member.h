// The command `quorumor forget`.
#pragma once

#include <optional>
#include <string>
#include "base/failure.h"
#include "membership/table/precedence.h"

namespace quorumor {

class Services;

// Why a member was not forgotten.
struct NotForgotten {
  std::string name;
  MemberState state = MemberState::unknown;  // unknown: there is no such member
  bool is_self = false;
  bool is_voter = false;
};
std::string to_string(const NotForgotten& why);  // a sentence for a person
inline Failure to_failure(const NotForgotten& why) {
  return fail(why.state == MemberState::unknown ? ErrorCode::not_found : ErrorCode::failed, to_string(why));
}

// Removes from this node's list the members of this name, or the member of this id, that are neither alive nor suspect.
// They return if they speak again (membership/table/floors.h). The other members' lists do not change.
struct ForgetMember {
  std::string_view name;
  std::optional<NotForgotten> apply(const Services& services) const;
};

}  // namespace quorumor
