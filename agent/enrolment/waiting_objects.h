// GET /v1/status of an agent that waits for admission, or for its network. Fields that api::Status has too mean the
// same there.
#pragma once

#include "node/api/json/objects.h"

#include <string>
#include <string_view>

namespace quorumor::api {

// `invitation` is the id that the authority lists, and `reason` says why the node is not admitted yet.
QUORUMOR_JSON_OBJECT(Application, (Text, invitation), (Text, file), (Text, expires), (Text, reason));
// `seeds` are the addresses that the node applies to. An admitted node's status has no `admission`.
// `waiting_for` is what the machine still lacks (agent/start_wait.h).
QUORUMOR_JSON_OBJECT(WaitingStatus, (Text, cluster), (Text, label), (Text, name), (bool, joined),
                     (Omittable<Application>, admission), (vector<Seed>, seeds), (Texts, listening), (Text, version),
                     (Integer, pid), (Integer, uptime_ms), (Omittable<Text>, waiting_for));

// The beginning of the error with which such an agent answers other requests.
inline constexpr std::string_view kNotAdmitted = "this node is not admitted yet";
inline constexpr std::string_view kNotStarted = "this node is waiting to start";

inline std::string waiting_line(const WaitingStatus& status) {
  if (status.waiting_for) return std::string(kNotStarted) + ": " + *status.waiting_for;
  return std::string(kNotAdmitted) + ": " + status.admission.value_or(Application{}).reason;
}

}  // namespace quorumor::api
