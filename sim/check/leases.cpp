#include "sim/check/leases.h"

#include "services/views/operations.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <limits>

namespace quorumor::sim {

void LeaseChecker::on_held(const Stage& stage, World::Index member, std::uint64_t token, Instant until) {
  const auto era = static_cast<std::uint32_t>(token >> 32);
  held_[member] = {token, until};
  lacking_since_.erase(member);
  for (const auto& [other, held] : held_) {
    if (other == member || held.token >> 32 != era || (held.until <= stage.world.now() && held.token < token)) continue;
    // A member that has returned with its own key on another machine is still the same leader.
    if (held.until <= stage.world.now() && stage.world.id(other) == stage.world.id(member)) continue;
    if (!history_.is_within_bounds(stage, {era, std::numeric_limits<std::uint32_t>::max()})) continue;
    violated(stage,
             name_of(stage, member) + " gets the lease, although " + name_of(stage, other) +
                 (held.until > stage.world.now() ? " still holds it" : " had it with a token that is not lower"),
             {});
  }
}

void LeaseChecker::on_stopped(const Stage& stage, World::Index member) {
  if (const auto held = held_.find(member); held != held_.end()) {
    held->second.until = std::min(held->second.until, stage.world.now());
  }
}

void LeaseChecker::on_phase(const Stage& /*stage*/, Phase phase) {
  history_.on_phase(phase);
  is_healed_ = phase == Phase::healed;
}

void LeaseChecker::on_second(const Stage& stage) {
  if (!is_healed_) return;
  const Instant now = stage.world.now();
  for (World::Index i = 0; i < stage.cast.size(); ++i) {
    const auto lease = stage.cast.is_reader(i) ? stage.world.peek(i).read(scope_) : Fallible<api::Lease>(fail(""));
    if (!lease || !lease.value().leads || !stage.world.peek(i).read(ReadViewStatus{}).in_touch ||
        (held_.contains(i) && held_[i].until > now)) {
      lacking_since_.erase(i);
      continue;
    }
    const Instant since = lacking_since_.try_emplace(i, now).first->second;
    if (now - since < std::chrono::milliseconds{4 * lease.value().lease_ms}) continue;
    violated(stage, name_of(stage, i) + " leads and is in touch with a quorum, but does not get the lease", {});
    is_healed_ = false;
    return lacking_since_.clear();
  }
}

}  // namespace quorumor::sim
