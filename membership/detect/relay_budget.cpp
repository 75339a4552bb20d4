#include "membership/detect/relay_budget.h"

#include "membership/parts/limits/budgets.h"

#include <algorithm>
#include <tuple>

namespace quorumor {

RelayBudget::Place RelayBudget::place_of(const NodeId& asker, const NodeId& target) {
  return std::lower_bound(served_.begin(), served_.end(), std::tie(asker, target),
                          [](const Served& s, const auto& key) { return std::tie(s.asker, s.target) < key; });
}

bool RelayBudget::take(Instant now, const Member& asker, const Member& target, bool accused) {
  Place at = place_of(asker.id(), target.id());
  const bool known = at != served_.end() && at->asker == asker.id() && at->target == target.id();
  if (known && !at->pings.allows(now, budgets::kRelayedPings)) return false;

  Carried& carried = carried_.own(target);
  if (now - carried.since >= std::chrono::seconds{1}) carried = {0, now};
  const unsigned most = accused ? kTargetPerSecond : kTargetPerSecond - kForAccused;
  const bool served_lately = known && now - at->last < kLately;
  if (carried.requests >= (served_lately ? most / 2 : most)) return false;

  ++carried.requests;
  if (!known) {
    if (served_.size() >= kServedMost) {
      make_room(now);
      at = place_of(asker.id(), target.id());
    }
    at = served_.insert(at, {asker.id(), target.id(), {}, now});
  }
  at->pings.take(now, budgets::kRelayedPings);
  at->last = now;
  return true;
}

// Those of one asker lie together.
void RelayBudget::make_room(Instant now) {
  std::erase_if(served_, [&](const Served& s) { return now - s.last >= kLately; });
  if (served_.size() < kServedMost) return;
  Place victim = served_.begin();
  std::ptrdiff_t most = 0;
  for (Place first = served_.begin(); first != served_.end();) {
    const Place last = std::find_if(first, served_.end(), [&](const Served& s) { return s.asker != first->asker; });
    if (last - first > most) {
      most = last - first;
      victim = std::min_element(first, last, [](const Served& a, const Served& b) { return a.last < b.last; });
    }
    first = last;
  }
  served_.erase(victim);
}

}  // namespace quorumor
