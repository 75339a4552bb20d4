// The invitations that can still admit nodes, as far as a node knows. It learns of a grant from its admissions, so it
// cannot tell whether other keymasters have uses left. An invitation counts until it is closed or has expired.
#pragma once

#include "crypto/identity/invitation.h"
#include "membership/parts/needs.h"

#include <vector>

namespace quorumor {

struct OpenInvitation {
  Grant grant{};                  // one of its grants
  std::vector<NodeId> members{};  // the members in the table that it has admitted
  std::vector<NodeId> evicted{};  // the evicted ids that it has admitted, including forgotten ones
};

using OpenInvitationNeeds = Needs<ReadsClock, ReadsTable, ReadsFloors, ReadsVerdicts>;
// Costs one hash for each use of these invitations.
std::vector<OpenInvitation> find_open_invitations(const OpenInvitationNeeds& node);

// How many uses and how much time an invitation has left. The counts end with the last share from which this node knows
// an admission, because it cannot know of later shares.
struct InvitationStock {
  Grant grant{};  // one of its grants
  std::size_t uses = 0, uses_left = 0;
  bool is_nearly_used_up = false;  // at most 20 % of the uses are left
  bool is_expiring = false;        // at most a week is left, and at most 20 % of the time from its first admission on

  bool is_ending() const noexcept { return is_nearly_used_up || is_expiring; }
};
// Returns the ending invitations first. An invitation is left out a day after its expiry. An ending one is also left
// out as soon as another one for the same pattern and zone is in use and not ending.
std::vector<InvitationStock> find_invitation_stocks(const OpenInvitationNeeds& node);

}  // namespace quorumor
