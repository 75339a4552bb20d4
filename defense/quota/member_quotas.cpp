#include "defense/quota/member_quotas.h"

#include <algorithm>
#include <limits>
#include <type_traits>
#include <utility>

namespace quorumor {

MemberQuotas::MemberQuotas(const MemberTable& table, std::span<const Budget> budgets, const Duration& period,
                           const std::size_t& live)
    : table_(table), budgets_(budgets), refused_at_(table), refused_(budgets.size()), period_(period), live_(live) {
  QUORUMOR_ASSERT(budgets.size() <= std::numeric_limits<std::underlying_type_t<Channel>>::max());
  buckets_.reserve(budgets.size());
  while (buckets_.size() < budgets.size()) buckets_.push_back(std::make_unique<PerMember<Bucket>>(table));
}

Channel MemberQuotas::channel_of(const Budget& budget) const noexcept {
  const auto found = std::ranges::find(budgets_, budget.name, &Budget::name);
  QUORUMOR_ASSERT(found != budgets_.end());
  return static_cast<Channel>(found - budgets_.begin());
}

void MemberQuotas::set_rates() const {
  rates_for_ = live_;
  rates_.clear();
  rates_.reserve(budgets_.size());
  for (const Budget& budget : budgets_) rates_.push_back(budget.rate(crowd()));
}

// A bucket counts in time. When members go, a budget refills faster, and the same time would stand for more uses. So
// each bucket keeps its share of the burst.
void MemberQuotas::follow_live(Instant now) const {
  rates_for_ = live_;
  if (rates_.empty()) return set_rates();
  for (std::size_t i = 0; i < budgets_.size(); ++i) {
    const Rate before = std::exchange(rates_[i], budgets_[i].rate(crowd()));
    const Rate& after = rates_[i];
    if (after.time_of(1) >= before.time_of(1)) continue;
    for (const Member* const member : table_.all()) {
      const Duration owed = std::as_const(*buckets_[i])[*member].spent.ready_at(before, before.burst()) - now;
      if (owed <= Duration::zero()) continue;
      const auto units = std::min<std::int64_t>(owed / before.time_of(1), after.burst());
      Gcra& spent = buckets_[i]->own(*member).spent;
      spent = {};
      spent.take(now, after, static_cast<std::uint32_t>(units));
    }
  }
}

void MemberQuotas::set_event_rate(std::uint32_t rate) {
  if (rate == event_rate_) return;
  event_rate_ = rate;
  checks_rate_ = budgets::with_events(kChecks.burst() / 2, kChecks.burst(), crowd());
  set_rates();
}

}  // namespace quorumor
