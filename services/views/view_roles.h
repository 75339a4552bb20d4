// Who proposes the next view, and who tells whom of it. Both follow from the views alone.
#pragma once

#include "services/views/chain/view.h"

namespace quorumor {

// Indexes into `view.voters`; round r belongs to entry r modulo the size. A voter's place depends only on its id and
// the view's number, so no proposer can choose the next one by the change that it proposes.
std::vector<std::uint32_t> proposer_order(const AgreedView& view);

// The members that `teller` notifies when it gets `after`. Each member of either view has two tellers. These are voters
// of `before`, unless a voter would have to serve more than 16 members.
std::vector<NodeId> members_to_notify(const AgreedView& before, const AgreedView& after, const NodeId& teller);

}  // namespace quorumor
