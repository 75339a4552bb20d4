#include "services/keys/retirement_probes.h"

#include "membership/parts/sampler.h"

#include <algorithm>

namespace quorumor {

void RetirementProbes::on_ring() {
  const auto pending = epochs_.retirement();
  if (!pending || !pending->newer_key || pending->through <= retiring_through_) return;
  retiring_through_ = pending->through;
  probed_.clear();
  probe_at_ = s_.now;
}

void RetirementProbes::on_timer() {
  if (!probe_at_ || s_.now < *probe_at_) return;
  probe_at_ = probe_next() ? std::optional(s_.now + Duration{1s} / s_.config.proving_pings) : std::nullopt;
}

// Returns false when probing is over. Half of the room for probes stays free for the failure detector.
bool RetirementProbes::probe_next() {
  const auto pending = epochs_.retirement();
  if (!pending || pending->acked >= pending->needed || !s_.joined || s_.leaving) return false;
  if (probed_.size() == kProbesMax) return false;
  if (probes_.running() >= Probes::kProbesMost / 2) return true;
  Member* const member = s_.sampler.draw_one(s_.table.all(), [this](const Member& m) {
    return is_peer(s_, m) && m.state == MemberState::alive && epochs_.acked_by(m) <= retiring_through_ &&
           std::ranges::count(probed_, m.id()) == 0;
  });
  if (member == nullptr) return false;
  probed_.push_back(member->id());
  probes_.begin(*member, ProbeKind::check);
  return true;
}

}  // namespace quorumor
