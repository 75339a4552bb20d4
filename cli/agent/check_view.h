// `quorumor check`: what is wrong with a node, from what it answers. Pure, so that each finding can be tested.
#pragma once

#include "base/time.h"
#include "node/api/access_report.h"
#include "node/api/json/objects.h"
#include "services/keys/keymaster/keys_json.h"
#include "services/operations/interface.h"

#include <boost/json/object.hpp>

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {

struct CheckLimits {
  std::int64_t suspects = 0;          // members that are suspect or unreachable
  std::int64_t credential_days = 14;  // that its credential must still be valid
  std::int64_t health = 3;            // 0 healthy to 7
  double lost_percent = 1;            // datagrams that the kernel dropped, of those that came
  std::int64_t disk_free_mb = 100;    // in the node's directory
  std::optional<Duration> epoch_age;  // of the newest epoch; empty: of any age
};

// `disk_free`: bytes, empty if unknown.
std::vector<CheckResult> find_faults(const api::Received<api::Status>& status, const api::Keys& keys,
                                     std::optional<std::uint64_t> disk_free, const CheckLimits& limits);
// Everything that `check` and the dashboard report. `access`: empty on the read-only socket, which lacks that route.
std::vector<CheckResult> find_all_faults(const api::Received<api::Status>& status, const api::Keys& keys,
                                         api::Members members, const std::optional<api::GetAccess::Result>& access,
                                         std::optional<std::uint64_t> disk_free, const CheckLimits& limits);
// For `check --local`: no other member can make one of these fail.
std::vector<CheckResult> find_local_faults(const api::Status& status, std::optional<std::uint64_t> disk_free,
                                           const CheckLimits& limits);
// A node without the cluster's key reaches no member, whatever its network. Replaces the advice on ports and relays.
void blame_missing_key(std::vector<CheckResult>& findings);
// Fails if most members have no working path: direct, relayed or TCP. One broken link is not this node's fault, and
// members that were not probed yet count only in the total. `others`: as for count_paths.
CheckResult find_closed_paths(const api::Members& others);
// Warnings that name the setting which would give this node a direct path to a member; three at most.
std::vector<CheckResult> advise_on_paths(const api::Status& status, const api::Members& others);
// Fails for each name that two answering members have; three at most.
std::vector<CheckResult> find_namesakes(const api::Members& members);
// "ok      quorum  ..." a line each, faults first.
std::string findings_text(const std::vector<CheckResult>& findings);
bool is_all_well(const std::vector<CheckResult>& findings);
boost::json::object findings_json(const std::vector<CheckResult>& findings);

}  // namespace quorumor
