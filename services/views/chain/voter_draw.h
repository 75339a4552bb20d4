// Chooses the voters of a view among its candidates: the members that may vote, and the retained voters.
//
// Up to kDrawnVotersMin candidates all vote. Above that the view's seed draws them, from the zones in proportion. A
// candidate's lot depends only on the seed and its id, so a change of the members moves few voters.
#pragma once

#include "services/views/chain/view.h"

namespace quorumor {

// Sets `voters` and `tolerated`.
void draw_voters(AgreedView& view);

}  // namespace quorumor
