// The invitations that can still admit nodes, as far as a node knows. It learns of a grant from its admissions, so it
// cannot tell whether other keymasters have uses left. An invitation counts until it is closed or has expired.
#pragma once

#include "crypto/identity/invitation.h"
#include "membership/parts/needs.h"

#include <vector>

namespace quorumor {

struct OpenInvitation {
  Grant grant{};                  // one of its grants
  std::vector<NodeId> members{};  // listed ones that it has admitted
  std::vector<NodeId> evicted{};  // listed or not
};

using OpenInvitationNeeds = Needs<ReadsClock, ReadsTable, ReadsFloors, ReadsVerdicts>;
// Costs one hash for each use of these invitations.
std::vector<OpenInvitation> find_open_invitations(const OpenInvitationNeeds& node);

// What is left of an invitation. It has no uses of keymasters after the last one that has admitted a node.
struct InvitationStock {
  Grant grant{};  // one of its grants
  std::size_t uses = 0, uses_left = 0;
  bool is_nearly_used_up = false;  // at most 20 % of the uses are left
  bool is_expiring = false;        // at most a week is left, and at most 20 % of the time from its first admission on

  bool is_ending() const noexcept { return is_nearly_used_up || is_expiring; }
};
// The ending invitations come first. One is left out a day after its expiry, or as soon as a sound invitation for the
// same pattern and zone is in use.
std::vector<InvitationStock> find_invitation_stocks(const OpenInvitationNeeds& node);

}  // namespace quorumor
