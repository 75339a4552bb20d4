#include "cli/client/waiting_agent.h"

#include "cli/client/asking.h"
#include "cli/common/table.h"
#include "node/api/operations.h"
#include "node/api/readings.h"

#include <chrono>
#include <utility>
#include <vector>

namespace quorumor {

std::optional<api::WaitingStatus> waiting_status(const api::Received<api::Status>& status) {
  auto out = api::from_json<api::WaitingStatus>(status.source);
  return out.admission || out.waiting_for ? std::optional(std::move(out)) : std::nullopt;
}

std::string waiting_text(const api::WaitingStatus& s) {
  const api::Application application = s.admission.value_or(api::Application{});
  std::vector<std::pair<const char*, std::string>> lines = {
      {"node", text(s.name)},
      {"cluster", text(s.label) + " (" + text(s.cluster) + ")"},
      {"state", s.waiting_for ? "waiting to start" : "waiting for admission"},
      {"reason", text(s.waiting_for.value_or(application.reason))},
  };
  if (s.admission) {
    lines.emplace_back("invitation", text(application.invitation) + " from " + text(application.file) +
                                         ", valid until " + text(application.expires));
  }
  if (!s.waiting_for) lines.emplace_back("listening", text(s.listening));
  lines.emplace_back("agent",
                     "version " + text(s.version) + ", pid " + text(s.pid) + ", up " + format_age(s.uptime_ms));
  for (const api::Seed& seed : s.seeds) lines.emplace_back("seed", seed_line(seed));
  std::string out;
  for (const auto& [key, value] : lines) out += padded(key, 12) + printable(value) + "\n";
  return out;
}

// The log's stream ends when the directory is free, also if the node is admitted just before the request arrives.
Fallible<bool> stop_if_waiting(const std::string& dir) {
  constexpr std::chrono::seconds kStopPatience{15};
  BOOST_OUTCOME_TRY(const auto status, ask_any_status(dir));
  if (!waiting_status(status)) return false;
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(dir));
  client.set_urgent();
  BOOST_OUTCOME_TRYV(client.follow(request_of(api::FollowLog{})));
  BOOST_OUTCOME_TRYV(call_agent(dir, api::LeaveCluster{}));
  for (;;) {
    BOOST_OUTCOME_TRY(const auto line, client.next_line(kStopPatience));
    if (!line) return true;
  }
}

}  // namespace quorumor
