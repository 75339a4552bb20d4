#include "services/keys/retirement_probes.h"

#include "membership/parts/peers/sampler.h"

#include <algorithm>

namespace quorumor {

void RetirementProbes::on_ring() {
  const auto pending = epochs_.retirement();
  if (!pending || !pending->newer_key || pending->through <= retiring_through_) return;
  retiring_through_ = pending->through;
  probed_.clear();
  probe_at_ = s_.now;
}

bool RetirementProbes::needs_acks() const {
  const auto pending = epochs_.retirement();
  return pending && pending->acked < pending->needed && s_.joined && !s_.leaving;
}

void RetirementProbes::on_effect(const ProbeResult& result) {
  if (result.kind != ProbeKind::check || !result.answered) return;
  const auto probed = std::ranges::find(probed_, result.target, &Probed::id);
  Member* const member = probed != probed_.end() && !probed->is_repeated ? s_.table.find(result.target) : nullptr;
  if (member == nullptr || retiring_through_ < epochs_.acked_by(*member)) return;
  if (s_.contacts[*member].stated.epoch <= retiring_through_ || !needs_acks()) return;
  probed->is_repeated = true;
  probes_.begin(*member, ProbeKind::check);
  probe_at_ = s_.now;
}

void RetirementProbes::on_timer() {
  if (!probe_at_ || s_.now < *probe_at_) return;
  probe_at_ = probe_next() ? std::optional(s_.now + Duration{1s} / s_.config.proving_pings) : std::nullopt;
}

// Returns false when probing is over. Half of the room for probes stays free for the failure detector.
bool RetirementProbes::probe_next() {
  if (!needs_acks() || probed_.size() == kProbesMax) return false;
  if (probes_.running() >= Probes::kProbesMost / 2) return true;
  Member* const member = s_.sampler.draw_one(s_.table.all(), [this](const Member& m) {
    return is_peer(s_, m) && m.state == MemberState::alive && epochs_.acked_by(m) <= retiring_through_ &&
           std::ranges::count(probed_, m.id(), &Probed::id) == 0;
  });
  if (member == nullptr) return false;
  probed_.push_back({member->id()});
  probes_.begin(*member, ProbeKind::check);
  return true;
}

}  // namespace quorumor
