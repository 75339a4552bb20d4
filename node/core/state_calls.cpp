// The core's calls for member state.
#include "node/core/impl.h"

namespace quorumor {

Fallible<std::span<const Output>> NodeCore::change_state(Instant, std::span<const StateChange>) {
  return fail("no such service");
}
std::vector<StateView> NodeCore::states(std::string_view, std::string_view) const { return {}; }
Fallible<void> NodeCore::check_state(std::span<const StateChange>) const { return fail("no such service"); }

}  // namespace quorumor
