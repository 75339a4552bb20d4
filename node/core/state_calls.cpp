// The core's calls for member state.
#include "node/core/state_calls.h"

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

OwnStateVersions own_state_versions(const NodeCore& core) {
  const OwnState& own = CoreAccess::impl(core).state.services.get<MemberStates>().own();
  return {own.image().last(), own.accepted().last()};
}

std::size_t count_state_keys(const NodeCore& core) {
  return CoreAccess::impl(core).state.services.get<MemberStates>().keys();
}

}  // namespace quorumor
