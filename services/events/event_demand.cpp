#include "services/events/event_demand.h"

#include "services/events/budgets.h"

namespace quorumor {
namespace {

// Such as "50 at once and 0.4 a second".
std::string own_limit_text(const Crowd& crowd) {
  const std::int64_t hundredths = std::int64_t{crowd.event_rate} * 100 / budgets::event_shares(crowd);
  std::string rate = std::to_string(hundredths / 100) + "." + std::to_string(100 + hundredths % 100).substr(1);
  rate.erase(rate.find_last_not_of('0') + 1);
  if (rate.back() == '.') rate.pop_back();
  return std::to_string(budgets::own_events(crowd).burst()) + " at once and " + rate + " a second";
}

}  // namespace

std::string EventDemand::refusal(Instant now, Crowd crowd) const {
  const std::string limit = "too many events: each member of this cluster may send " + own_limit_text(crowd) + "; ";
  const auto milliseconds = static_cast<std::uint64_t>((now - since_) / 1ms);
  const auto shares = static_cast<std::uint64_t>(budgets::event_shares(crowd));
  const std::uint32_t present = crowd.event_rate;
  std::string advice = "that is the highest event rate";
  for (const Features order : {kEventRate200, kEventRate1000, kEventRate2000}) {
    crowd.event_rate = event_rate(order);
    if (crowd.event_rate <= present) continue;
    advice = "`quorumor authority enable event-rate-" + std::to_string(crowd.event_rate) + "` allows " +
             own_limit_text(crowd);
    const bool admits = milliseconds < 1000 ? attempts_ <= budgets::own_events(crowd).burst()
                                            : (attempts_ - 1) * 1000 * shares <= crowd.event_rate * milliseconds;
    if (admits) return limit + advice + ", which is enough for this sender";
  }
  return limit + advice + "; this sender needs more, so put more into each event, or use calls";
}

}  // namespace quorumor
