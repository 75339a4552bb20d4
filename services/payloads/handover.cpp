// Keeps a leaving node until another member has each public payload that it holds. Payloads are not on disk, so the
// last holder would take them along: the sender just after an event, or any member in a quick rolling restart.
//
// A peer confirms a payload by a `have` that lists all chunks and has `asks` unset. `LeaveConfirmations` counts it only
// if this node asked for it during the leave, and the peer is staying.
#include "services/payloads/swarm.h"

#include <algorithm>
#include <string>

namespace quorumor {

bool PayloadSwarm::needs_handover(const PayloadKey& key, const Holding& holding) const noexcept {
  return s_.leaving && key.is_public() && holding.content.is_complete() && holding.confirmations.count(s_.table) == 0;
}

bool PayloadSwarm::delays_leave(LeaveStep step) const noexcept {
  if (step != LeaveStep::claim || s_.live < 2) return false;
  return std::ranges::any_of(holdings_, [this](const auto& held) { return needs_handover(held.first, held.second); });
}

// Asks the neighbours, which are connected and have most payloads already, and the newest heir.
void PayloadSwarm::hand_over(Heirs heirs) {
  const auto ask = [this](const Member* member) {
    for (auto& [key, holding] : holdings_) {
      if (needs_handover(key, holding) && !partner_of(holding, member->id()).is_banned)
        send_have(key, holding, *member);
    }
  };
  const auto neighbours = broadcast_.chosen();
  std::ranges::for_each(neighbours, ask);
  if (!heirs.empty() && std::ranges::count(neighbours, heirs.back()) == 0) ask(heirs.back());
}

// The last member of a cluster reports only its own payloads that never reached another member.
void PayloadSwarm::on_leave_step(LeaveStep step) {
  if (step != LeaveStep::claim) return;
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
