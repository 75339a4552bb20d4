#include "defense/quota/member_quotas.h"

namespace quorumor {

MemberQuotas::MemberQuotas(const MemberTable& table, std::span<const Budget> budgets, const Duration& period,
                           const std::size_t& live)
    : budgets_(budgets), refused_at_(table), period_(period), live_(live) {
  for (const Budget& budget : budgets) {
    QUORUMOR_ASSERT(static_cast<std::size_t>(budget.channel) == buckets_.size() && buckets_.size() < kChannelsMost);
    buckets_.push_back(std::make_unique<PerMember<Bucket>>(table));
  }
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
