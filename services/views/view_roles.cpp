#include "services/views/view_roles.h"

#include <algorithm>
#include <numeric>

namespace quorumor {

bool holds_vote(const Member& member) {
  if (!member.credential->credential.has_role || member.state == MemberState::evicted) return false;
  // A retirement is stated in the body of the claim, and no node fetches the body of a member that has left. Without
  // the body, the member is assumed to have retired. Syncs omit such members anyway.
  if (member.state == MemberState::left && !member.body) return false;
  return !is_revoked(member) && !is_force_left(member) && !has_retired(member) &&
         member.credential->whole().has_role(kVoterRole);
}

bool is_lingering(const Needs<ReadsClock, ReadsConfig, ReadsContacts>& node, const Member& member) noexcept {
  const Instant heard = node.contacts[member].last_heard;
  return member.state == MemberState::left && !is_force_left(member) && heard != Instant{} &&
         node.now < std::max(member.state_since, heard) + node.config.leave_linger;
}

std::vector<std::uint32_t> proposer_order(const AgreedView& view) {
  ByteArray<16> key{};
  store_le<std::uint64_t>(key.data(), view.number.token());
  std::vector<std::uint64_t> lots;
  lots.reserve(view.voters.size());
  for (const ViewVoter& voter : view.voters) lots.push_back(siphash(key, voter.id));
  std::vector<std::uint32_t> order(view.voters.size());
  std::iota(order.begin(), order.end(), 0U);
  std::ranges::stable_sort(order, {}, [&](std::uint32_t voter) { return lots[voter]; });
  return order;
}

// All members compute the same list and the same two notifiers for each place in it. The voters share the first places
// in rotation. Beyond those, each run of kFanout places is notified by two earlier non-voters, which forms a tree.
std::vector<NodeId> members_to_notify(const AgreedView& before, const AgreedView& after, const NodeId& notifier) {
  constexpr std::size_t kFanout = 16;
  std::vector<NodeId> all;  // the voters, then the others
  for (const ViewVoter& voter : before.voters) all.push_back(voter.id);
  const std::size_t voters = all.size();
  for (const ViewMember& member : after.members) {
    if (!before.voter_index(member.id)) all.push_back(member.id);
  }
  for (const ViewMember& member : before.members) {
    if (after.find(member.id) == nullptr && !before.voter_index(member.id)) all.push_back(member.id);
  }
  const auto own_place = static_cast<std::size_t>(std::ranges::find(all, notifier) - all.begin());
  const std::size_t served_by_voters = voters + voters * kFanout;
  std::vector<NodeId> notified;
  for (std::size_t place = 0; place < all.size() && own_place < all.size(); ++place) {
    const bool is_served_by_voters = place < served_by_voters;
    const std::size_t first =
        is_served_by_voters ? (place + 1) % voters : voters + (place - served_by_voters) / kFanout;
    const std::size_t second = is_served_by_voters ? (place + 2) % voters : first + 1;
    if (place != own_place && (own_place == first || own_place == second)) notified.push_back(all[place]);
  }
  return notified;
}

}  // namespace quorumor
