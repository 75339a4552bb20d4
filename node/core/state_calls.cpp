// The core's calls for member state.
#include "node/core/impl.h"
#include "services/state/member_state.h"

namespace quorumor {

Fallible<std::span<const Output>> NodeCore::change_state(Instant now, std::span<const StateChange> changes) {
  impl_->begin(now);
  BOOST_OUTCOME_TRYV(impl_->state.services.get<MemberStates>().change(changes));
  return impl_->end();
}

std::vector<StateView> NodeCore::states(std::string_view member, std::string_view prefix) const {
  return impl_->state.services.get<MemberStates>().views(member, prefix);
}

Fallible<void> NodeCore::check_state(std::span<const StateChange> changes) const {
  return impl_->state.services.get<MemberStates>().check(changes);
}

}  // namespace quorumor
