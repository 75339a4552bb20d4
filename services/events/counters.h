// The counters of the event service.
#pragma once

#include "membership/parts/service.h"

namespace quorumor {

inline constexpr ServiceCounter kEventCounters[] = {
    {"events_sent", "User events sent by this node."},
    {"events_delivered", "User events delivered to the application, including its own."},
    {"events_out_of_time", "User events past their TTL, or ahead of this clock."},
    {"events_too_old", "User events older than the exact record of deliveries."},
    {"events_over_quota", "User events dropped by their sender's rate limit."},
    {"events_without_payload", "User events that ended undelivered, because their large payload had not arrived."},
    {"events_missed", "Notices that events of a member can no longer be delivered here."},
    {"events_not_handed_over",
     "User events of this node, or of members that are gone, that no other member had confirmed when it left."},
    {"events_wanted", "Requests for missed user events."},
    {"events_recovered", "User events delivered after they had been asked for."},
};
using EventCounters = OwnCounters<kEventCounters>;

}  // namespace quorumor
