// Rate limits of events and queries. A pack counts as one event. For a trusted origin, the caller passes a smaller
// crowd (event_rates.h).
//
//  * events, for each origin: events above the limit are dropped unverified, and fetched later (events.h). All members
//    share 50 events a second, so the load does not depend on how many of them flood. One member gets at most 10.
//  * own_events: the lower limit that an origin applies to itself (40 in place of 50), because network jitter bunches
//    its events.
//  * excess_events, excess_backlog: the same as `events` and `event_backlog`, for all that trusted origins together
//  send
//    above their equal shares.
//  * event_kibibytes, for each origin that is not trusted: a payload above the limit is fetched later. All members
//  share
//    200 KiB a second. own_event_kibibytes is the lower limit that an origin applies to itself.
//  * answers, for each peer that answers a query or confirms an answer: messages above the limit are dropped, and sent
//    again. An honest peer answers each of this node's queries twice, and confirms two answers to each of its own.
//  * knocks, for each asker: a knock is a short answer to an address that the asker claims and has not proven. The
//    limit bounds reflection: 1,000 members that answer a liar's queries send its victim 16 KB a second.
#pragma once

#include "membership/parts/limits/budgets.h"

namespace quorumor {

namespace budgets {

inline constexpr Rate kKnocks{1, 10s, 4};

// The *event rate* is the number of events a second that all members together may send: 40 by default, or 200, 1000 or
// 2000 by an order of the authority. The figures in this file are for the default, and grow in proportion.
constexpr std::uint32_t at_event_rate(std::uint32_t figure, const Crowd& c) {
  return figure * c.event_rate / kEventRateDefault;
}
// The factor by which backlogs and the shares of the store grow: 1 at the event rates 40 and 200, 4 at 1000, and 8 at
// 2000. An unscaled share is enough up to a rate of 250, where it holds 80 s of the fastest origin's events.
constexpr std::uint32_t backlog_scale(const Crowd& c) { return std::max(c.event_rate / 250, 1U); }
// The number of equal shares of the cluster's event rate: one for each live member, but from 5 to 500.
constexpr std::int64_t event_shares(const Crowd& c) {
  return std::max<std::int64_t>(c.over(/*each=*/1, /*most=*/500), 5);
}

constexpr Rate events(const Crowd& c) {
  return {at_event_rate(50, c), Duration{1s} * event_shares(c), at_event_rate(100, c)};
}
constexpr Rate own_events(const Crowd& c, std::uint32_t reserve = 0) {
  return {at_event_rate(40, c), Duration{1s} * event_shares(c), at_event_rate(50, c) + reserve};
}
constexpr Rate excess_events(const Crowd& c) { return {at_event_rate(50, c), 1s, at_event_rate(500, c)}; }
constexpr Rate excess_backlog(const Crowd& c) { return {at_event_rate(50, c), 1s, 65'536 * backlog_scale(c)}; }
constexpr Rate event_kibibytes(const Crowd& c) {
  return {at_event_rate(200, c), Duration{1s} * event_shares(c), at_event_rate(64 * 1024, c)};
}
constexpr Rate own_event_kibibytes(const Crowd& c) {
  return {at_event_rate(160, c), Duration{1s} * event_shares(c), at_event_rate(64 * 1024, c)};
}
constexpr Rate answers(const Crowd& c) { return {at_event_rate(32, c), 1s, at_event_rate(200, c)}; }
// Limits all events of an origin, including the *backlog* that a member gets when it catches up. This is the rate of
// `events`, with a burst of what that rate allows in the longest TTL, one hour. No more can be live at once than an
// origin has room for in the store: 4608 is EventStore::kOfOrigin.
constexpr Rate event_backlog(const Crowd& c) {
  const std::int64_t in_an_hour = at_event_rate(100, c) + std::int64_t{at_event_rate(50, c)} * 3600 / event_shares(c);
  return {at_event_rate(50, c), Duration{1s} * event_shares(c),
          static_cast<std::uint32_t>(std::min(in_an_hour, std::int64_t{4608} * backlog_scale(c)))};
}
// Events that syncs send to one peer: enough for the backlogs of four busy origins at once.
constexpr Rate events_synced(const Crowd& c) { return {256 * backlog_scale(c), 1s, 16'384 * backlog_scale(c)}; }

static_assert(own_events({}).burst() < events({}).burst(), "an honest origin stays below what others take");
static_assert(4 * own_events({}).burst() <= answers({}).burst(), "two members may both ask at full pace");

}  // namespace budgets
}  // namespace quorumor
