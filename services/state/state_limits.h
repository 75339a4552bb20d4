// The setting, rate limits and counters of member state (member_state.h defines the terms). A Rate is {count, period,
// burst}. `c.over(1, 16'384)` is the number of live members, up to 16,384. So each period below grows with the cluster,
// and all owners together stay within `count` heads a second.
#pragma once

#include "membership/parts/service.h"
#include "services/state/state_image.h"

namespace quorumor {

inline constexpr ConfigKey kStateSettings[] = {
    {"state_max", std::int64_t{64} << 10, 1024, static_cast<std::int64_t>(kStateSizeMax),
     "The most bytes of keys and values in one member's state. This node refuses larger changes of its own state, and "
     "shows no keys of a member with a larger state. Use the same value on all nodes. Each node may hold this much for "
     "every member."}};

inline std::size_t state_max(const Config& config) noexcept {
  return static_cast<std::size_t>(kStateSettings[0].read(config));
}

namespace budgets {

// Heads of one owner that a node takes from rumors. The cluster shares 100 a second, and one owner gets at most 10.
constexpr Rate state_heads(const Crowd& c) {
  return {100, Duration{1s} * std::max<std::int64_t>(10, c.over(1, 16'384)), 32};
}
// The owner stays below that, because members count the cluster differently and datagrams arrive in bunches.
constexpr Rate own_state_heads(const Crowd& c) {
  return {90, Duration{1s} * std::max<std::int64_t>(10, c.over(1, 16'384)), 20};
}
// Heads that only change the results of health checks get a third of that, and at most one a second. They count as
// the owner's heads too, so flapping checks leave it two thirds.
constexpr Rate own_check_heads(const Crowd& c) {
  return {30, Duration{1s} * std::max<std::int64_t>(30, c.over(1, 16'384)), 8};
}
// A head counts once, and once more for each 16 KiB that it changes. A cost above the burst could never be paid.
constexpr std::uint32_t state_head_cost(std::size_t changed_bytes) noexcept {
  return static_cast<std::uint32_t>(std::min<std::size_t>(1 + (changed_bytes >> 14), own_state_heads({}).burst()));
}

}  // namespace budgets

inline constexpr ServiceCounter kStateCounters[] = {
    {"state_heads_signed", "Versions of its own state that this node has signed and sent."},
    {"state_heads_applied", "Versions of other members' states that this node has verified and applied."},
    {"state_pulls", "Requests for changes of state that did not come in a datagram."},
    {"state_reconciliations", "Requests for missed changes of state, after a summary differed."},
    {"state_mismatches", "Deltas of state that did not lead to the root that the owner signed."},
    {"state_too_large", "Versions of other members' states that were refused because they exceed state_max."},
    {"state_not_handed_over", "Leaves that ended before another member had confirmed this node's newest state."},
};
using StateCounters = OwnCounters<kStateCounters>;

}  // namespace quorumor
