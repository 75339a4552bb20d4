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

}  // namespace quorumor
