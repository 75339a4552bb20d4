// Rate limits of events and queries.
//
//  * events, by origin: above it they are dropped unverified, and fetched later (events.h). All members share 50 a
//    second in the long run, so that it does not matter how many of them flood; a member of a small cluster has 10. Its
//    own node allows less, because jitter on the way makes bursts.
//  * answers, by the peer that answers a query, or confirms an answer: above it they are dropped, and sent again. An
//    honest peer answers each of this node's queries twice, and confirms two answers to each of its own.
//  * knocks, by the member that asks: short answers to an address that it claims and has not proven. A thousand members
//    that answer a liar's queries send 16 KB a second to an address that is not its own.
#pragma once

#include "membership/parts/budgets.h"

namespace quorumor {

namespace budgets {

inline constexpr Rate kKnocks{1, 10s, 4};

// The figures below are for the default event rate, and grow in proportion to the cluster's.
constexpr std::uint32_t at_event_rate(std::uint32_t figure, const Crowd& c) {
  return figure * c.event_rate / kEventRateDefault;
}
constexpr std::uint32_t backlog_scale(const Crowd& c) { return std::max(c.event_rate / 250, 1U); }
constexpr std::int64_t sharing(const Crowd& c) { return std::max<std::int64_t>(c.over(1, 500), 5); }

constexpr Rate events(const Crowd& c) {
  return {at_event_rate(50, c), Duration{1s} * sharing(c), at_event_rate(100, c)};
}
constexpr Rate own_events(const Crowd& c) {
  return {at_event_rate(40, c), Duration{1s} * sharing(c), at_event_rate(50, c)};
}
constexpr Rate answers(const Crowd& c) { return {at_event_rate(32, c), 1s, at_event_rate(200, c)}; }
// The rate of `events`, with a burst of what that rate allows in the longest TTL. No more can be live at once than an
// origin has room for in the store (services/events/event_store.h).
constexpr Rate event_backlog(const Crowd& c) {
  const std::int64_t in_an_hour = at_event_rate(100, c) + std::int64_t{at_event_rate(50, c)} * 3600 / sharing(c);
  return {at_event_rate(50, c), Duration{1s} * sharing(c),
          static_cast<std::uint32_t>(std::min(in_an_hour, std::int64_t{4608} * backlog_scale(c)))};
}
// Events that syncs send to one peer: enough for the backlogs of four busy origins at once.
constexpr Rate events_synced(const Crowd& c) { return {256 * backlog_scale(c), 1s, 16'384 * backlog_scale(c)}; }

static_assert(own_events({}).burst() < events({}).burst(), "an honest origin stays below what others take");
static_assert(4 * own_events({}).burst() <= answers({}).burst(), "two members may both ask at full pace");

}  // namespace budgets
}  // namespace quorumor
