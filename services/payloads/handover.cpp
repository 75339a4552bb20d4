// Keeps a leaving node until another member has each public payload that it holds. Payloads are not on disk, so the
// last holder would take them along: the sender just after an event, or any member in a quick rolling restart.
//
// Only offers that arrive during the leave count, because a peer may have restarted or evicted the payload since an
// earlier one. An attacker can still: claim all chunks, and so end the wait.
#include "membership/parts/sampler.h"
#include "services/payloads/swarm.h"

#include <algorithm>
#include <string>

namespace quorumor {

bool PayloadSwarm::needs_handover(const PayloadKey& key, const Holding& holding) const noexcept {
  return s_.leaving && !key.sender && !holding.is_handed_over && holding.content.is_complete();
}

// Members close their channels to a node once its claim says that it leaves.
bool PayloadSwarm::delays_leave() const noexcept {
  if (!s_.leaving || s_.self->core->core.leaving || s_.live < 2) return false;
  return std::ranges::any_of(holdings_, [this](const auto& held) { return needs_handover(held.first, held.second); });
}

void PayloadSwarm::hand_over() {
  const bool is_first = hand_over_at_ == Instant{};
  hand_over_at_ = s_.now + kHandoverPause;
  const auto ask = [this](const Member& member) {
    for (auto& [key, holding] : holdings_) {
      if (needs_handover(key, holding) && !partner_of(holding, member.id()).is_banned) tell(key, holding, member);
    }
  };
  const auto neighbours = broadcast_.chosen();
  for (const Member* const member : neighbours) ask(*member);
  if (is_first && !neighbours.empty()) return;
  const auto fits = [&](const Member& m) { return is_peer(s_, m) && std::ranges::count(neighbours, &m) == 0; };
  if (const Member* const stranger = s_.sampler.draw_one(s_.table.all(), fits)) ask(*stranger);
}

// The last member of a cluster reports only its own payloads that never reached another member.
void PayloadSwarm::on_call_end() {
  if (!s_.leaving || !s_.self->core->core.leaving || std::exchange(has_reported_leave_, true)) return;
  const auto is_lost = [this](const auto& held) {
    const auto& [key, holding] = held;
    const bool is_unsent = holding.is_own && holding.uploaded != holding.content.chunks();
    return needs_handover(key, holding) && (s_.live > 1 || is_unsent);
  };
  const auto lost = static_cast<std::size_t>(std::ranges::count_if(holdings_, is_lost));
  if (lost == 0) return;
  counters_["payloads_not_handed_over"] += lost;
  s_.event(Event::Kind::undeliverable, *s_.self,
           "this node leaves with " + std::to_string(lost) + " event payloads that no staying member has confirmed; " +
               (s_.live > 1 ? "unless all members are stopping, raise leave_linger, or payload_memory on the others"
                            : "no other member is alive"));
}

}  // namespace quorumor
