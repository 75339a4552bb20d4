#include "cli/cluster/paths_view.h"

#include "cli/client/admin_views.h"
#include "cli/common/table.h"

#include <algorithm>
#include <vector>

namespace quorumor {
namespace {

bool has_answered(const api::Member& member) { return member.answers.value_or("none") != "none"; }
// `answers` describes the last probe. A hidden member may have got a direct path since then.
bool has_detour(const api::Member& member) {
  return member.path == "relayed" || member.path == "tcp" || (member.hidden && member.answers == "relay");
}

std::string answer_text(const api::Member& member) {
  if (!has_answered(member)) return "no";
  if (has_detour(member)) return member.path == "tcp" ? "over TCP" : "by a relay";
  if (member.answers == "relay") return "by relays only";
  return member.answers == "tls" ? "over TLS only" : text(member.answers);
}

}  // namespace

std::string path_text(const api::Member& member) {
  if (member.path.value_or("none") == "none") return "-";
  return text(member.path) + (member.relay ? ":" + text(member.relay) : "");
}

PathCounts count_paths(const api::Members& others) {
  PathCounts out;
  for (const api::Member& member : others) {
    if (member.state == "dead") continue;
    ++out.expected;
    if (!has_answered(member)) {
      out.doubted += member.failed || member.state == "suspect" || member.state == "unreachable" ? 1 : 0;
    } else if (has_detour(member)) {
      ++out.detoured;
    } else {
      ++(member.answers == "direct" ? out.direct : out.probe_only);
    }
  }
  return out;
}

std::string paths_summary(const PathCounts& counts) {
  if (counts.expected == 0) return "there is no other live member";
  return std::to_string(counts.direct) + " of " + std::to_string(counts.expected) +
         (counts.expected == 1 ? " member answers" : " members answer") + " this node directly" +
         (counts.detoured == 0 ? "" : ", " + std::to_string(counts.detoured) + " by a relay or TCP");
}

std::string reachability_text(const api::Members& others) {
  std::vector<Row> rows;
  for (const api::Member& m : others) {
    rows.push_back({text(m.name), text(m.state), answer_text(m),
                    m.heard_ms ? format_age(*m.heard_ms) + " ago" : "never",
                    m.round_trip_us ? rtt_text(*m.round_trip_us) : "-", path_text(m)});
  }
  std::sort(rows.begin(), rows.end());
  const PathCounts counts = count_paths(others);
  return (rows.empty() ? "" : render_table({"NAME", "STATE", "ANSWERS", "HEARD", "RTT", "PATH"}, rows)) +
         (counts.expected == 0 ? "There is no other live member" : paths_summary(counts)) + ".\n";
}

std::string rtt_text(std::int64_t microseconds) {
  return std::to_string(microseconds / 1000) + "." + std::to_string(microseconds % 1000 + 1000).substr(1, 2) + "ms";
}

}  // namespace quorumor
