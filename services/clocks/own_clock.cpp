#include "services/clocks/own_clock.h"

#include "base/duration_text.h"

namespace quorumor {

std::optional<std::string> doubt_of_own_clock(const Needs<ReadsClock, ReadsSelf>& state) {
  const Credential own = state.self->credential->whole();
  if (check_validity(own, state.wall_now()) == Validity::valid) return std::nullopt;
  return "this machine's clock says " + to_text(state.wall_now()) + ", and this node's credential is valid from " +
         to_text(own.not_before) + " to " + to_text(own.not_after) +
         ": if the clock is wrong, set it; else have the credential renewed. Nobody lets this node in meanwhile";
}

}  // namespace quorumor
