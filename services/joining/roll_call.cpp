#include "services/joining/roll_call.h"

#include "membership/parts/peers/sampler.h"

#include <algorithm>

namespace quorumor {

void RollCall::begin() {
  at_ = s_.now + kPause;
  for (const Member* const m : s_.table.all()) {
    const bool had_gone = m->state != MemberState::unknown && m->state != MemberState::unreachable;
    if (m == s_.self || had_gone || !endpoint_of(s_, *m)) continue;
    if (called_.size() <= m->slot) called_.resize(m->slot + 1);
    called_[m->slot] = true;
    ++left_;
  }
}

void RollCall::strike_off(const Member& member) noexcept {
  if (!is_called(member)) return;
  called_[member.slot] = false;
  --left_;
}

bool RollCall::dial(const Member& member) {
  Endpoints all = endpoints_of(s_, member);
  if (all.size() < 2 || has_relays(member)) all = {*dial_address_of(s_, member)};
  const auto is_dialled = [this](const Endpoint& at) { return sessions_.begin(at, SyncCause::lost).has_value(); };
  return std::count_if(all.begin(), all.end(), is_dialled) == std::ssize(all);
}

void RollCall::on_erase(const Member& member) { strike_off(member); }

std::optional<Instant> RollCall::next_deadline() const {
  const bool calls = left_ > 0 && s_.joined && !s_.leaving && s_.policy->probes_itself();
  return calls ? std::optional(at_) : std::nullopt;
}

void RollCall::on_timer() {
  if (!next_deadline() || s_.now < at_) return;
  const bool is_enough = knows_enough(s_) && may_judge(s_);
  at_ = s_.now + (is_enough ? kPause : s_.config.rejoin_interval);
  for (const Member* const m : s_.table.all()) {
    if (m->heard || m->state == MemberState::left || is_revoked(*m) || !endpoint_of(s_, *m)) strike_off(*m);
  }
  const auto is_missing = [this](const Member& m) { return is_called(m) && !m.counts(); };
  for (const Member* const m : s_.sampler.draw_spread(s_.table.all(), kAtOnce, is_missing)) {
    if (dial(*m) && is_enough) strike_off(*m);
  }
}

}  // namespace quorumor
