#include "membership/detect/silence.h"

#include <algorithm>

namespace quorumor {

void Silence::on_failed_probe(Member& member) {
  if (!s_.policy->probes_itself() || !member.is_live() || !member.core) return;
  const Coordinate& at = member.core->core.at;
  const auto held = std::find_if(silent_.begin(), silent_.end(), [&](const Silent& s) { return s.id == member.id(); });
  if (held != silent_.end() && held->at == at && s_.contacts[member].last_heard <= held->since) {
    ++held->failed;
    return;
  }
  const Silent fresh{member.id(), at, s_.now, s_.now + transitions_.window_min(), 1};
  if (held != silent_.end()) {
    *held = fresh;
  } else {
    silent_.push_back(fresh);
  }
}

// True once there is no more to be done about it.
bool Silence::step(Silent& silent) {
  Member* const member = s_.table.find(silent.id);
  if (member == nullptr || !member->is_live() || !member->core) return true;
  if (member->core->core.at != silent.at || s_.contacts[*member].last_heard > silent.since) return true;
  if (member->state == MemberState::suspect) return false;  // its window decides; unless its accusers go
  const Duration window = transitions_.window_min();
  if (silent.failed >= kProbesLeast && s_.now >= silent.since + 6 * window) {
    transitions_.on_unheard(*member);
    return true;
  }
  if (s_.now < silent.probe_at || probes_.running() >= Probes::kProbesMost / 2 || !probes_.admit(*member)) return false;
  silent.probe_at = s_.now + window;
  // Without an address there is nothing to probe: that is what a probe would find.
  const bool probes = probes_.begin(*member, ProbeKind::verify) || probes_.is_running(silent.id, ProbeKind::verify);
  if (!probes) ++silent.failed;
  return false;
}

void Silence::on_erase(const Member& member) {
  std::erase_if(silent_, [&](const Silent& silent) { return silent.id == member.id(); });
}

void Silence::on_gap() {
  for (Silent& silent : silent_) silent = {silent.id, silent.at, s_.now, s_.now, 0};
}

void Silence::on_period() {
  std::erase_if(silent_, [this](Silent& silent) { return step(silent); });
}

}  // namespace quorumor
