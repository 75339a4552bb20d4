// The setting, the counters and the time unit of agreed views.
#pragma once

#include "membership/parts/service.h"

namespace quorumor {

inline constexpr ConfigKey kViewSettings[] = {
    {"view_quarantine", 60s, 1s, 1h,
     "How long a member that was removed from the agreed view for silence or packet loss must answer before it "
     "returns. "
     "The time doubles with each further removal. Use the same value on all nodes."}};

inline Duration view_quarantine(const Config& config) noexcept { return Duration{kViewSettings[0].read(config)}; }

// The budget for one member's messages. A voter sends up to three in a round, and a member that catches up sends one
// for each view that it lacks.
inline constexpr Rate kViewsRate{100, 1s, 200};

// The unit of this service's timeouts and repetitions. It covers a round trip and a disk write: 250 ms with the preset
// `lan`.
inline Duration view_timeout(const Config& config) noexcept { return config.probe_timeout / 2; }

// The least pause before a message to all voters is repeated. With many voters the first copies take long to leave a
// slow uplink, and repeats would keep it full.
inline Duration view_repeat_pause(const Config& config, std::size_t voters) noexcept {
  constexpr std::size_t kVotersPerTimeout = 32, kTimeoutsMax = 4;
  const auto counted = std::clamp(voters, kVotersPerTimeout, kTimeoutsMax * kVotersPerTimeout);
  return view_timeout(config) * static_cast<Duration::rep>(counted) / Duration::rep{kVotersPerTimeout};
}

// A member that is at most this many views behind counts as current.
inline constexpr std::uint32_t kViewsBehindMax = 2;

// Advice for the operator, at the end of a message.
inline constexpr const char* kRestartViews =
    "restart the views with `quorumor authority start-views --from EXPORT --authority DIR --out FILE`";

inline constexpr ServiceCounter kViewCounters[] = {
    {"views_adopted", "Agreed views that this node has adopted."},
    {"view_votes", "Prevotes and precommits that this node has cast."},
    {"view_contradictions", "Voters that signed two different votes or proposals for one step, once for each view."},
    {"view_forgeries", "Votes, certificates, views and orders that failed verification."},
    {"view_bytes_out", "Bytes of the messages that this node sent for agreed views, without framing."},
};
using ViewCounters = OwnCounters<kViewCounters>;

}  // namespace quorumor
