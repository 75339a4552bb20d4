#include "membership/parts/peers/silence.h"

namespace quorumor {

SilenceStep decide_step(const Silence& silence, const SilenceInputs& in) noexcept {
  const bool is_alive = in.state == MemberState::alive;
  if (!is_alive && in.state != MemberState::suspect && in.state != MemberState::unreachable) return SilenceStep::wait;
  const bool is_doubted = is_alive && silence.doubted_since;  // a suspect's own timeout decides its state
  if (silence.misses >= Silence::kMisses) {
    const Duration span = (silence.is_whole || !in.has_address ? 2 : 6) * in.window;
    if (!in.is_failed && silence.last_miss_at >= silence.first_miss_at + span) return SilenceStep::failed;
    if (is_doubted && in.now >= *silence.doubted_since + 6 * in.window) return SilenceStep::unreachable;
  }
  if (in.is_failed && !is_doubted)
    return silence.wants_recheck && in.now >= silence.recheck_at ? SilenceStep::check : SilenceStep::wait;
  // Each sync can cause a first probe. These try no stream, so they must not keep postponing the probe that does.
  const bool lacks_only_stream = silence.misses >= Silence::kMisses && !silence.probed_at && !silence.is_whole &&
                                 silence.last_miss_at >= silence.first_miss_at + 2 * in.window && !in.is_failed;
  if (silence.misses > 0 && in.now < silence.last_miss_at + in.window && !lacks_only_stream) return SilenceStep::wait;
  return is_doubted ? SilenceStep::verify : SilenceStep::check;
}

}  // namespace quorumor
