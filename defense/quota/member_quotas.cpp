#include "defense/quota/member_quotas.h"

#include "membership/parts/budgets.h"

namespace quorumor {

void MemberQuotas::set_rates() const {
  rates_for_ = live_;
  rates_.clear();
  for (std::size_t i = 0; i < kChannels; ++i) {
    rates_.push_back(budgets::of(static_cast<Channel>(i), {period_, live_}));
  }
}

}  // namespace quorumor
