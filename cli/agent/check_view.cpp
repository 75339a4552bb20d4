#include "cli/agent/check_view.h"

#include "base/duration_text.h"
#include "cli/client/admin_views.h"
#include "cli/client/json_fields.h"
#include "cli/common/table.h"

#include <algorithm>

namespace quorumor {

namespace json = boost::json;

namespace {

constexpr std::int64_t kClockDoubted = 3'600'000;  // ms: a warning of the last hour counts

std::string counted(std::int64_t n, const char* one, const char* several) {
  return std::to_string(n) + " " + (n == 1 ? one : several);
}

CheckResult quorum_of(const json::object& status) {
  const json::object& o = inner(status, "observers");
  if (!is_true(status, "joined")) return {"cluster", false, "this node has not joined; see `quorumor status`"};
  if (const json::object& deaths = inner(status, "declares_deaths"); !deaths.empty() && !is_true(deaths, "allowed")) {
    return {"quorum", false, "this node cannot declare deaths: " + text(deaths, "message")};
  }
  if (!is_true(o, "quorum")) return {"quorum", false, "too few members are alive to declare anybody dead"};
  return {"quorum", true, text(o, "k") + " of " + text(o, "m") + " observers must agree on a death"};
}

CheckResult suspects_of(const json::object& status, std::int64_t most) {
  const json::object& counts = inner(status, "counts");
  const std::int64_t found = number(counts, "suspect") + number(counts, "unreachable");
  if (const std::int64_t failed = number(inner(status, "failed"), "alive"); failed > 0 && found + failed > most) {
    return {"suspects", false,
            counted(found + failed, "member is", "members are") +
                " suspect, unreachable or failed; see `quorumor members`"};
  }
  return {"suspects", found <= most,
          found == 0 ? "no member is in doubt"
                     : counted(found, "member is", "members are") + " suspect or unreachable; see `quorumor members`"};
}

CheckResult keymasters_of(const json::object& status) {
  if (!status.contains("keymasters_alive")) return {"keymasters", true, "this agent does not report them"};
  if (const auto* problem = status.if_contains("rotation_problem"); problem != nullptr && problem->is_string()) {
    return {"keymasters", false, text(status, "rotation_problem")};
  }
  const std::int64_t alive = number(status, "keymasters_alive");
  return {"keymasters", alive > 0,
          alive > 0 ? counted(alive, "keymaster is", "keymasters are") + " alive" : kNoKeymaster};
}

CheckResult credential_of(const json::object& status, std::int64_t least) {
  const json::object& credential = inner(status, "credential");
  const std::int64_t days = number(credential, "days_left");
  return {"credential", days >= least,
          (days < 0 ? "has expired" : "valid for " + counted(days, "day", "days")) + ", until " +
              text(credential, "not_after")};
}

CheckResult epoch_of(const json::object& keys, const std::optional<Duration>& most) {
  std::int64_t age = -1;
  for (const json::value& one : inner_array(keys, "epochs")) {
    if (one.is_object() && text(one.get_object(), "state") == "newest") age = number(one.get_object(), "age_ms");
  }
  if (age < 0) return {"epoch", false, "this node holds no key of the cluster"};
  const bool is_well = !most || std::chrono::milliseconds(age) <= *most;
  return {"epoch", is_well, "the cluster's key is " + format_age(age) + " old"};
}

CheckResult disk_of(const json::object& status, std::optional<std::uint64_t> free, std::int64_t least_mb) {
  const json::object& disk = inner(status, "disk");
  if (is_true(disk, "failing")) return {"disk", false, "cannot write: " + text(inner(disk, "last_failure"), "message")};
  if (!free) return {"disk", false, "cannot tell how much room is left"};
  constexpr std::uint64_t kMegabyte = 1'000'000;
  return {"disk", *free >= static_cast<std::uint64_t>(least_mb) * kMegabyte, format_bytes(*free) + " free"};
}

CheckResult census_of(const json::object& status) {
  const json::object& census = inner(status, "census");
  if (status.contains("holds_all_members") && !is_true(status, "holds_all_members")) {
    return {"members", false, "no room for all members: this node declares nobody dead; raise members_max"};
  }
  const bool is_well = census.empty() || is_true(census, "knows_enough");
  return {"members", is_well,
          is_well ? "this node knows enough of its cluster"
                  : "possibly eclipsed: this node knows a small part of about " + text(census, "members") + " members"};
}

CheckResult reachable_of(const json::object& status) {
  if (!is_true(status, "often_accused")) return {"address", true, "others seldom find this node silent"};
  return {"address", false,
          "others find this node silent again and again: can they reach it at " + list(status, "advertised") + "?"};
}

CheckResult clock_of(const json::object& status) {
  const json::object& warning = inner(status, "clock_warning");
  if (warning.empty()) return {"clock", true, "no clock was found wrong"};
  const std::int64_t age = number(warning, "age_ms");
  return {"clock", age > kClockDoubted, format_age(age) + " ago: " + text(warning, "message")};
}

CheckResult kernel_of(const json::object& status, double most_percent) {
  const std::int64_t lost = number(inner(status, "driver"), "datagrams_lost");
  const std::int64_t came = number(inner(status, "counters"), "datagrams_in") + lost;
  const double percent = came == 0 ? 0 : 100.0 * static_cast<double>(lost) / static_cast<double>(came);
  return {"kernel", percent <= most_percent,
          "dropped " + std::to_string(lost) + " of " + counted(came, "datagram", "datagrams")};
}

}  // namespace

std::vector<CheckResult> find_faults(const json::object& status, const json::object& keys,
                                     std::optional<std::uint64_t> disk_free, const CheckLimits& limits) {
  const std::int64_t health = number(status, "health");
  return {quorum_of(status),
          suspects_of(status, limits.suspects),
          census_of(status),
          {"health", health <= limits.health, std::to_string(health) + " (0 best, 7 worst)"},
          reachable_of(status),
          epoch_of(keys, limits.epoch_age),
          keymasters_of(status),
          credential_of(status, limits.credential_days),
          disk_of(status, disk_free, limits.disk_free_mb),
          clock_of(status),
          kernel_of(status, limits.lost_percent)};
}

CheckResult find_closed_paths(const json::array& others) {
  std::int64_t direct = 0, answering = 0;
  for (const json::value& one : others) {
    if (!one.is_object() || text(one.get_object(), "state") == "dead") continue;
    const std::string path = text(one.get_object(), "answers");
    answering += path == "direct" || path == "relay" || path == "tls" ? 1 : 0;
    direct += path == "direct" ? 1 : 0;
  }
  const std::string share = std::to_string(direct) + " of " + counted(answering, "member answers", "members answer");
  if (2 * direct >= answering) return {"network", true, share + " this node directly"};
  return {"network", false,
          "only " + share + " this node directly: open its port for UDP, both ways; see `quorumor reachability`"};
}

bool is_all_well(const std::vector<CheckResult>& findings) {
  return std::all_of(findings.begin(), findings.end(), [](const CheckResult& f) { return f.is_well; });
}

std::string findings_text(const std::vector<CheckResult>& findings) {
  std::vector<CheckResult> sorted = findings;
  std::stable_partition(sorted.begin(), sorted.end(), [](const CheckResult& f) { return !f.is_well; });
  std::string out;
  for (const CheckResult& f : sorted) {
    std::string subject = f.subject;
    subject.resize(std::max<std::size_t>(subject.size(), 12), ' ');
    out += std::string(f.is_well ? "ok      " : "FAILED  ") + subject + printable(f.text) + "\n";
  }
  return out;
}

json::object findings_json(const std::vector<CheckResult>& findings) {
  json::array list;
  for (const CheckResult& f : findings) list.push_back({{"subject", f.subject}, {"ok", f.is_well}, {"text", f.text}});
  json::object out;
  out["ok"] = is_all_well(findings);
  out["findings"] = std::move(list);
  return out;
}

}  // namespace quorumor
