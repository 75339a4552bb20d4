#include "node/embed/told_views.h"

#include "services/views/chain/ownership.h"

#include <algorithm>

namespace quorumor {

namespace {

ViewMemberInfo to_view_member(const AgreedView& view, const NodeId& self, const ViewMember& member) {
  const bool is_voter = view.voter_index(member.id).has_value();
  return {to_hex(member.id), member.name, member.zone, member.roles, member.id == self, is_voter};
}

}  // namespace

ViewInfo to_view(const AgreedView& view, const NodeId& self) {
  std::vector<const ViewMember*> by_entry;
  for (const ViewMember& member : view.members) by_entry.push_back(&member);
  // In a view, `rank` is the order in which the members have entered it.
  std::ranges::stable_sort(by_entry, {}, &ViewMember::rank);
  ViewInfo out{view.number.token(), to_string(view.number), /*members=*/{}};
  for (const ViewMember* member : by_entry) out.members.push_back(to_view_member(view, self, *member));
  return out;
}

std::optional<LeaderInfo> to_leader(const AgreedView& view, const NodeId& self, const AmongOptions& among) {
  const ViewMember* const leader = leader_of(view, {among.role, among.zone});
  if (leader == nullptr) return std::nullopt;
  return LeaderInfo{to_view_member(view, self, *leader), view.number.token()};
}

OwnersInfo to_owners(const AgreedView& view, const NodeId& self, const std::string& key, std::size_t replicas,
                     const AmongOptions& among) {
  OwnersInfo out{/*members=*/{}, view.number.token()};
  for (const ViewMember* owner : owners_of(view, as_bytes(key), replicas, {among.role, among.zone})) {
    out.members.push_back(to_view_member(view, self, *owner));
  }
  return out;
}

QuorumInfo to_quorum(const ViewStatus& status) {
  return {.enabled = status.is_on,
          .in_touch = status.in_touch,
          .voters = status.view ? status.view->voters.size() : 0,
          .voters_reachable = status.voters_reachable,
          .voters_needed = status.view ? status.view->quorum() : 0,
          .reason = status.reason};
}

LeaseInfo to_lease(const AskLease::Result& result, Duration asked_at) {
  return {.held = result.held,
          .until = result.held ? asked_at + std::chrono::milliseconds(result.lease_ms) : Duration{},
          .token = result.token,
          .leader = result.leader,
          .wait = std::chrono::milliseconds(result.wait_ms),
          .reason = result.reason.value_or("")};
}

}  // namespace quorumor
