#include "cli/agent/check_view.h"

#include "base/duration_text.h"
#include "cli/client/admin_views.h"
#include "cli/cluster/access_command.h"
#include "cli/cluster/paths_view.h"
#include "cli/common/suggestions.h"
#include "cli/common/table.h"
#include "node/io/runtime/path_advice.h"
#include "services/keys/keymaster/keys_json.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>

namespace quorumor {

namespace json = boost::json;

namespace {

std::string counted(std::integral auto n, const char* one, const char* several) {
  return std::to_string(n) + " " + (n == 1 ? one : several);
}

CheckResult quorum_of(const api::Status& status) {
  const api::Observers& o = status.observers;
  if (!status.joined) return {"cluster", false, "this node has not joined; see `quorumor status`"};
  if (const auto& deaths = status.declares_deaths; deaths && !deaths->allowed) {
    return {"quorum", false, "this node cannot declare deaths: " + text(deaths->message)};
  }
  if (!o.quorum) return {"quorum", false, "no death quorum: too few members are alive"};
  if (o.m == 0) return {"quorum", true, "this node is alone, and needs no death quorum"};
  const std::string said = "the death quorum is " + text(o.k) + " of " + counted(o.m, "observer", "observers");
  if (o.tolerated > 0 && o.k > 1) return {"quorum", true, said};
  return CheckResult::warning("quorum", said + ", which is not safe against a lying member");
}

CheckResult suspects_of(const api::Status& status, std::int64_t most) {
  const std::size_t found = api::value_at(status.counts, "suspect") + api::value_at(status.counts, "unreachable");
  if (const std::size_t failed = status.failed.alive; failed > 0 && std::cmp_greater(found + failed, most)) {
    return {"suspects", false,
            counted(found + failed, "member is", "members are") +
                " suspect, unreachable or failed; see `quorumor members`"};
  }
  return {"suspects", std::cmp_less_equal(found, most),
          found == 0 ? "no member is suspect or unreachable"
                     : counted(found, "member is", "members are") + " suspect or unreachable; see `quorumor members`"};
}

CheckResult keymasters_of(const api::Status& status) {
  if (status.rotation_problem) return {"keymasters", false, text(status.rotation_problem)};
  const std::size_t alive = status.keymasters_alive.value_or(0);
  return {"keymasters", alive > 0,
          alive > 0 ? counted(alive, "keymaster is", "keymasters are") + " alive" : kNoKeymaster};
}

CheckResult credential_of(const api::Status& status, std::int64_t least) {
  const std::int64_t days = status.credential.days_left;
  return {"credential", days >= least,
          (days < 0 ? "has expired" : "valid for " + counted(days, "day", "days")) + ", until " +
              text(status.credential.not_after)};
}

// Another member's expiry is not this node's fault, so it is only a warning.
CheckResult renewal_of(const api::MemberExpiry& first, std::int64_t least) {
  const std::int64_t days = first.credential.days_left;
  const std::string when = days < 0 ? " has expired" : " expires first, in " + counted(days, "day", "days");
  const std::string said = "the credential of " + text(first.member) + when;
  if (days >= least) return {"renewal", true, said};
  return CheckResult::warning("renewal", said + "; run `quorumor authority renew --all --from EXPORT`");
}

CheckResult epoch_of(const api::Keys& keys, const std::optional<Duration>& most) {
  std::int64_t age = -1;
  for (const api::KeyEpoch& epoch : keys.epochs) {
    if (epoch.state == "newest") age = epoch.age_ms;
  }
  if (age < 0) return {"epoch", false, "this node holds no key of the cluster"};
  const bool is_well = !most || std::chrono::milliseconds(age) <= *most;
  return {"epoch", is_well, "the cluster's key is " + format_age(age) + " old"};
}

CheckResult disk_of(const api::Status& status, std::optional<std::uint64_t> free, std::int64_t least_mb) {
  const api::DiskFailure last = status.disk.last_failure.value_or(api::DiskFailure{});
  if (status.disk.failing) return {"disk", false, text(last.message)};
  if (!free) return {"disk", false, "cannot tell how much room is left"};
  constexpr std::uint64_t kMegabyte = 1'000'000;
  return {"disk", *free >= static_cast<std::uint64_t>(least_mb) * kMegabyte, format_bytes(*free) + " free"};
}

CheckResult census_of(const api::Status& status) {
  if (!status.holds_all_members.value_or(true)) {
    return {"members", false, "no room for all members: this node declares nobody dead; raise members_max"};
  }
  const bool is_well = !status.census || status.census->knows_enough;
  return {"members", is_well,
          is_well ? "this node knows enough members"
                  : "possibly eclipsed: this node knows a small part of about " + text(status.census->members) +
                        " members"};
}

CheckResult reachable_of(const api::Status& status) {
  if (status.network && status.network->hidden && status.network->relays.empty()) {
    return {"address", false, std::string(kNoRelayAdvice)};
  }
  if (!status.often_accused) return {"address", true, "this node answers other members' probes"};
  return {"address", false,
          "this node often misses other members' probes; can they reach it at " + text(status.advertised) + "?"};
}

CheckResult clock_of(const api::Status& status) {
  const auto& warning = status.clock_warning;
  if (!warning) return {"clock", true, "no problem with this machine's clock was seen"};
  return {"clock", false, text(warning->message)};
}

CheckResult kernel_of(const api::Status& status, double most_percent) {
  const api::Datagrams counts = status.recent_datagrams.value_or(api::Datagrams{});
  const std::uint64_t lost = counts.lost.value(), came = counts.received.value() + lost;
  const double percent = came == 0 ? 0 : 100.0 * static_cast<double>(lost) / static_cast<double>(came);
  return {"kernel", percent <= most_percent,
          "dropped " + std::to_string(lost) + " of " + counted(came, "datagram", "datagrams")};
}

// Problems that this node survives, or that another member can cause. Each has a line only while it lasts.
void add_warnings(const api::Status& status, std::vector<CheckResult>& out) {
  const auto warn = [&out](const char* subject, const std::string& said) {
    out.push_back(CheckResult::warning(subject, said));
  };
  if (status.foreign_chains > 0)
    warn("keys", "some members use another key chain than this node; see `quorumor keys list`");
  if (status.tls && status.tls->key_exchange == "post-quantum" && status.tls->classical_keys > 0)
    warn("keys", "frames are not post-quantum yet; if this lasts, run `quorumor keys rotate --dir KEYMASTERDIR`");
  if (status.key_memory.unlocked_bytes > 0) warn("memory", "keys may be swapped to disk; raise LimitMEMLOCK");
  if (!status.address_conflicts.empty()) warn("conflict", "two members claim one address; see `quorumor status`");
  if (status.lag && status.lag->recent_ms > 0)
    warn("overload", "this node ran up to " + text(status.lag->recent_ms) + " ms late; check the host's load");
  for (const api::OwnCheck& check : status.health_checks.value_or(std::vector<api::OwnCheck>{})) {
    if (check.status != "passing")
      warn("checks", "the health check " + text(check.name) + " is failing; see `quorumor status`");
  }
}

CheckResult old_protocol_of(std::size_t members) {
  return {"protocol", false,
          counted(members, "member runs", "members run") +
              " release 0.7 or earlier without protocol-3, and cannot work with this release; upgrade all members, or "
              "run `quorumor authority enable protocol-3 --authority DIR --out FILE` and `quorumor apply FILE`"};
}

std::vector<Endpoint> parse_endpoints(const api::Texts& texts) {
  std::vector<Endpoint> out;
  for (const std::string& each : texts) {
    if (const auto at = Endpoint::parse(each)) out.push_back(*at);
  }
  return out;
}

}  // namespace

std::vector<CheckResult> find_faults(const api::Received<api::Status>& status, const api::Keys& keys,
                                     std::optional<std::uint64_t> disk_free, const CheckLimits& limits) {
  const std::int64_t health = status.health;
  std::vector<CheckResult> out{quorum_of(status),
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
  if (status.protocol && status.protocol->members_old_protocol > 0)
    out.insert(out.begin(), old_protocol_of(status.protocol->members_old_protocol));
  for (const auto& [section, value] : sections_of(status)) out.push_back(section->check(*value));
  if (status.earliest_expiry) out.push_back(renewal_of(*status.earliest_expiry, limits.credential_days));
  add_warnings(status, out);
  return out;
}

std::vector<CheckResult> find_all_faults(const api::Received<api::Status>& status, const api::Keys& keys,
                                         api::Members members, const std::optional<api::GetAccess::Result>& access,
                                         std::optional<std::uint64_t> disk_free, const CheckLimits& limits) {
  std::vector<CheckResult> out = find_faults(status, keys, disk_free, limits);
  const auto add = [&out](const std::vector<CheckResult>& more) { std::ranges::copy(more, std::back_inserter(out)); };
  // The status does not count lapsed members, such as one that stays down after all nodes have restarted.
  const auto is_missing = [](const api::Member& m) { return m.state == "dead" && !m.superseded; };
  if (const auto dead = static_cast<std::size_t>(std::ranges::count_if(members, is_missing)); dead > 0) {
    out.push_back(CheckResult::warning("dead", counted(dead, "member is", "members are") +
                                                   " dead; see `quorumor members --failed`"));
  }
  const std::vector<CheckResult> namesakes = find_namesakes(members);
  std::erase_if(members, [](const api::Member& m) { return m.self || m.state == "left" || m.state == "evicted"; });
  out.push_back(find_closed_paths(members));
  add(advise_on_paths(status, members));
  add(namesakes);
  if (access) add(advise_on_access(*access));
  blame_missing_key(out);
  return out;
}

std::vector<CheckResult> find_local_faults(const api::Status& status, std::optional<std::uint64_t> disk_free,
                                           const CheckLimits& limits) {
  // A reboot or a rollback renews nothing, and a late renewal would cause one on a whole batch of devices.
  CheckResult credential = credential_of(status, limits.credential_days);
  if (!credential.is_well && status.credential.days_left >= 0)
    credential = CheckResult::warning(credential.subject, credential.text);
  std::vector<CheckResult> out{credential, disk_of(status, disk_free, limits.disk_free_mb)};
  // Seeds can refuse a join, and the clock is judged by those of other members. So these two only warn.
  out.push_back(status.joined ? CheckResult{"cluster", true, "this node has joined"}
                              : CheckResult::warning("cluster", quorum_of(status).text));
  const CheckResult clock = clock_of(status);
  out.push_back(clock.is_well ? clock : CheckResult::warning(clock.subject, clock.text));
  return out;
}

void blame_missing_key(std::vector<CheckResult>& findings) {
  const auto chain = std::ranges::find(findings, "chain", &CheckResult::subject);
  if (chain == findings.end() || chain->is_well) return;
  std::rotate(findings.begin(), chain, chain + 1);
  for (CheckResult& f : findings) {
    if (f.subject == "paths" || (!f.is_well && (f.subject == "network" || f.subject == "address")))
      f.text = "no datagram of a member arrives, probably because this node lacks the cluster's key";
  }
}

CheckResult find_closed_paths(const api::Members& others) {
  const PathCounts counts = count_paths(others);
  if (counts.direct + counts.detoured >= counts.probe_only + counts.doubted)
    return {"network", true, paths_summary(counts)};
  return {"network", false,
          "only " + paths_summary(counts) + ": open its port for UDP, both ways; see `quorumor reachability`"};
}

std::vector<CheckResult> advise_on_paths(const api::Status& status, const api::Members& others) {
  constexpr std::size_t kWarningsMax = 3;
  const std::vector<Endpoint> own = parse_endpoints(status.advertised);
  const bool has_udp = !status.network || status.network->udp;
  std::vector<CheckResult> out;
  for (const api::Member& m : others) {
    if (m.state == "dead" || !m.path || own.empty() || out.size() == kWarningsMax) continue;
    const std::vector<Endpoint> claimed = parse_endpoints(m.endpoints);
    const PathFacts facts{.name = m.name,
                          .claimed = claimed,
                          .has_path = m.path != "none",
                          .has_detour = m.path == "relayed" && !m.hidden && has_udp,
                          .is_hidden = m.hidden,
                          .answers_indirectly = m.answers == "relay",
                          .is_doubted = m.failed || m.state != "alive"};
    if (std::string advice = advise_on_path(own, facts); !advice.empty())
      out.push_back(CheckResult::warning("paths", std::move(advice)));
  }
  return out;
}

std::vector<CheckResult> find_namesakes(const api::Members& members) {
  constexpr std::size_t kNamesMax = 3;
  std::map<std::string_view, std::string_view> ids;
  std::vector<CheckResult> out;
  for (const api::Member& m : members) {
    if (m.state != "alive" || m.failed || m.lapsed || out.size() == kNamesMax) continue;
    if (const auto [first, is_new] = ids.try_emplace(m.name, m.id); !is_new) {
      out.push_back({"names", false,
                     "two members that answer are named " + text(m.name) + ", with the ids " +
                         text(std::string(first->second)) + " and " + text(m.id) + "; stop or revoke one"});
    }
  }
  return out;
}

bool is_all_well(const std::vector<CheckResult>& findings) {
  return std::all_of(findings.begin(), findings.end(), [](const CheckResult& f) { return f.is_well; });
}

std::string findings_text(const std::vector<CheckResult>& findings) {
  std::vector<CheckResult> sorted = findings;
  std::stable_partition(sorted.begin(), sorted.end(), [](const CheckResult& f) { return !f.is_well; });
  std::string out;
  for (const CheckResult& f : sorted) {
    const char* const verdict = f.is_warning ? "warning " : "ok      ";
    out += (f.is_well ? verdict : "FAILED  ") + padded(f.subject, 12) + printable(complete_suggestions(f.text)) + "\n";
  }
  return out;
}

json::object findings_json(const std::vector<CheckResult>& findings) {
  json::array list;
  for (const CheckResult& f : findings) {
    json::object finding{{"subject", f.subject}, {"ok", f.is_well}, {"text", complete_suggestions(f.text)}};
    if (f.is_warning) finding["warning"] = true;
    list.push_back(std::move(finding));
  }
  json::object out;
  out["ok"] = is_all_well(findings);
  out["findings"] = std::move(list);
  return out;
}

}  // namespace quorumor
