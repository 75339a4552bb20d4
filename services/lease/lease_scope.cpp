#include "services/lease/lease_scope.h"

#include <algorithm>

namespace quorumor {

std::optional<LeaseLeader> lease_leader_of(const AgreedView& view, const Among& among) noexcept {
  const ViewMember* const leader = leader_of(view, among);
  return leader != nullptr ? std::optional(LeaseLeader{leader->id, leader->identity}) : std::nullopt;
}

bool LeaseScope::on_view(const AgreedView& view, bool is_consecutive, Instant wait_until) {
  const auto leader = lease_leader_of(view, among_);
  if (is_consecutive && leader == leader_) return false;
  predecessor_ = is_consecutive ? leader_ : std::nullopt;
  predecessor_free_at_ = free_at_;
  leader_ = leader;
  free_at_ = std::max(free_at_, wait_until);
  return true;
}

void LeaseScope::on_release() noexcept {
  free_at_ = std::min(free_at_, predecessor_free_at_);
  predecessor_.reset();
}

void LeaseScope::on_end_known(Instant end) noexcept {
  if (predecessor_) free_at_ = std::min(free_at_, std::max(predecessor_free_at_, end));
}

void LeaseScope::hold(const std::string& holder, Instant until, Instant now) {
  std::erase_if(lease_ends_, [now](const auto& held) { return held.second <= now; });
  // A holder above the limit must still delay this node's release, so it is recorded under the empty name.
  Instant& end = lease_ends_[lease_ends_.size() < kHoldersMax || lease_ends_.contains(holder) ? holder : std::string()];
  end = std::max(end, until);
}

bool LeaseScope::is_held(Instant now) const noexcept {
  return std::ranges::any_of(lease_ends_, [now](const auto& held) { return held.second > now; });
}

}  // namespace quorumor
