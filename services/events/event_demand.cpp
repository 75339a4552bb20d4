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

// The lowest event rate above the present one for which `is_enough` holds; 0 if there is none.
template <class IsEnough>
std::uint32_t lowest_higher_rate(Crowd crowd, const IsEnough& is_enough) {
  const std::uint32_t present = crowd.event_rate;
  for (const Features order : {kEventRate200, kEventRate1000, kEventRate2000}) {
    crowd.event_rate = event_rate(order);
    if (crowd.event_rate > present && is_enough(crowd)) return crowd.event_rate;
  }
  return 0;
}

std::string order_text(std::uint32_t rate) {
  return "`quorumor authority enable event-rate-" + std::to_string(rate) + "`";
}

}  // namespace

std::string EventDemand::refusal(Instant now, const Crowd& crowd) const {
  const auto milliseconds = static_cast<std::uint64_t>(std::max<Duration>(now - since_, 1ms) / 1ms);
  const auto shares = static_cast<std::uint64_t>(budgets::event_shares(crowd));
  const auto refilled = [&](const Crowd& then) { return then.event_rate * milliseconds / (1000 * shares); };
  const auto steady = lowest_higher_rate(crowd, [&](const Crowd& then) { return attempts_ <= 1 + refilled(then); });
  const auto once = lowest_higher_rate(crowd, [&](const Crowd& then) {
    return attempts_ <= budgets::own_events(then).burst() + refilled(then);
  });
  std::string out = "too many events: each member of this cluster may send " + own_limit_text(crowd) + "; ";
  if (steady == 0) {
    out += "no order lets this sender keep up its pace, so put more into each event, or use calls";
  } else {
    out += "to keep up this sender's pace, use " + order_text(steady);
  }
  return once == steady ? out : out + "; for a single burst of this size, use " + order_text(once);
}

}  // namespace quorumor
