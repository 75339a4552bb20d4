#include "defense/quota/member_quotas.h"

#include <algorithm>
#include <limits>
#include <type_traits>

namespace quorumor {

MemberQuotas::MemberQuotas(const MemberTable& table, std::span<const Budget> budgets, const Duration& period,
                           const std::size_t& live)
    : budgets_(budgets), refused_at_(table), refused_(budgets.size()), period_(period), live_(live) {
  QUORUMOR_ASSERT(budgets.size() <= std::numeric_limits<std::underlying_type_t<Channel>>::max());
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
  for (const Budget& budget : budgets_) rates_.push_back(budget.rate(crowd()));
}

void MemberQuotas::set_event_rate(std::uint32_t rate) {
  if (rate == event_rate_) return;
  event_rate_ = rate;
  checks_rate_ = budgets::with_events(kChecks.burst() / 2, kChecks.burst(), crowd());
  set_rates();
}

}  // namespace quorumor
