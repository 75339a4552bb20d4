// The limits, settings and counters of calls.
#pragma once

#include "base/gcra.h"
#include "membership/parts/service.h"

namespace quorumor {

inline constexpr std::size_t kOpenCallsMax = 8192;      // that one node has made
inline constexpr std::size_t kCallsToMemberMax = 2048;  // so that a member that never answers cannot use them all
// Of all callers together. A caller with no running call is exempt, so that others cannot lock it out.
inline constexpr std::size_t kRunningCallsMax = 16'384;
static_assert(kOpenCallsMax < kRunningCallsMax, "handlers that wait for calls of their own must not fill the node");

inline constexpr Rate kRefusedCallRate{100, 1s, 320};  // for each caller; the same as the budget of messages
// Of requests that have expired or are cancelled when they are read. They take no slot, so nothing else slows them.
inline constexpr Rate kExpiredCallRate{20'000, 1s, kCallsToMemberMax};
inline constexpr Rate kStrayMessageRate{1000, 1s, 1000};  // for each connection (stray_messages.h)
// The deadline for progress, while a payload arrives or answers wait to be read.
inline constexpr Duration kCallStallMax = 30s;
inline constexpr Duration kCallSweepInterval = 500ms;  // between checks for stalls and unused entries
// A stalled caller gets so many further slots at each sweep. Each returned probe adds half (incoming_calls.h).
inline constexpr std::size_t kCallReserveStep = 4;
inline constexpr std::size_t kCallProbesMax = 64;  // that a node forwards between two sweeps
// Cancellations of requests that are still unread, for each channel of a caller. Further ones are ignored.
inline constexpr std::size_t kEarlyCancellationsMax = kCallsToMemberMax;
// After its last answer, a leaving node waits so long for callers to confirm.
inline constexpr Duration kCallDrainWait = 1s;
inline constexpr Duration kAbandonedCallHold = 1s;  // see ExpireCalls
inline constexpr Duration kCallOwnerCheck = 25ms;   // see CallMember::owner

inline constexpr ConfigKey kCallSlotsSetting{
    "call_slots", 256, 1, 4096,
    "How many calls of one member may be with this node's handlers at once. Further calls wait. Lower it if each call "
    "needs much memory."};
inline constexpr ConfigKey kCallRateSetting{
    "call_rate", 10'000'000, 1, 10'000'000,
    "Calls per second that this node takes from one member. Further calls wait. The default is never reached, and "
    "callers take turns. Lower it to limit the work that one member can cause."};

inline constexpr ServiceCounter kCallCounters[] = {
    {"calls_made", "Calls that this node's application has made."},
    {"calls_unanswered", "Calls of this node that have ended with another outcome than `answered`."},
    {"calls_delivered", "Calls to this node that its application has got."},
    {"calls_refused", "Calls to this node that a rule has refused."},
    {"calls_expired", "Calls to this node that were cancelled, or whose deadline passed, before they had their turn."},
    {"calls_delayed", "Times that this node has stopped reading a member's calls because of a limit."},
    {"call_answers_dropped", "Large answers that exceeded the bound on their memory, or were not read in time."},
    {"call_connections_closed", "Connections that were closed for a stalled transfer or a malformed call."},
};

}  // namespace quorumor
