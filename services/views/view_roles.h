// Which members may vote, which voter proposes in a round, and which members spread the news of a decided view. views.h
// defines the terms.
#pragma once

#include "membership/parts/needs.h"
#include "services/views/chain/view.h"

namespace quorumor {

// The member's signed claim gives up its vote. The next process of that member asks for a vote again.
inline bool has_retired(const Member& member) noexcept { return member.body && member.body->fields().is_retired; }
// The member has the role of a named voter, and nothing that this node knows has ended its vote.
bool holds_vote(const Member& member);
// True if this role gives its member a vote.
inline bool is_named_vote(std::string_view role, Voting voting) noexcept {
  return voting == Voting::named && role == kVoterRole;
}
// The member has left, and its process may still run and vote.
bool is_lingering(const Needs<ReadsClock, ReadsConfig, ReadsContacts>& node, const Member& member) noexcept;

// Indexes into `view.voters`; round r belongs to entry r modulo the size. A voter's place depends only on its id and
// the view's number, so no proposer can choose the next one by the change that it proposes.
std::vector<std::uint32_t> proposer_order(const AgreedView& view);

// The members that `notifier` notifies when it gets `after`. Each member of either view has two notifiers. These are
// voters of `before`, for up to 16 non-voters per voter. Any further members are notified by non-voters.
std::vector<NodeId> members_to_notify(const AgreedView& before, const AgreedView& after, const NodeId& notifier);

}  // namespace quorumor
