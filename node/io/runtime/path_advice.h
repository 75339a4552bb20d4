// Says why this node has no direct path to a member, and which setting would help. The log and `quorumor check` share
// these texts.
#pragma once

#include "base/endpoint.h"

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

namespace quorumor {

inline constexpr std::string_view kNoRelayAdvice =
    "this node is hidden and has no relay; a reachable member must have relay_bandwidth above 0";

// What this node knows about its path to one member.
struct PathFacts {
  std::string_view name;
  std::span<const Endpoint> claimed;  // the addresses in the member's claim
  bool has_path = false;              // one that carries all traffic
  bool has_detour = false;            // that path is a relay, although neither end is hidden or lacks UDP
  bool is_hidden = false;
  bool answers_indirectly = false;  // its last answer was to an indirect probe
  bool is_doubted = false;          // failed, suspect or unreachable, but neither dead nor gone
};

// `own`: this node's advertised addresses. Empty if the operator need not act.
inline std::string advise_on_path(std::span<const Endpoint> own, const PathFacts& member) {
  if (member.claimed.empty()) return {};
  const std::string name(member.name);
  const auto same_version = std::ranges::find_first_of(member.claimed, own, {}, &Endpoint::family, &Endpoint::family);
  if (same_version == member.claimed.end()) {
    if (member.has_path || !(member.is_doubted || member.answers_indirectly)) return {};
    return name + " has no IP version in common with this node, and no member relays between them; give a reachable " +
           "member both versions in `bind`, and relay_bandwidth above 0";
  }
  const std::string no_answer = name + " does not answer this node at " + same_version->to_string();
  const char* const remedy = "check that member's `advertise`, and the firewalls between";
  if (member.has_detour) return no_answer + ", so their traffic goes through a relay; " + remedy;
  if (member.has_path) return {};
  if (member.is_hidden) {
    if (!member.is_doubted && !member.answers_indirectly) return {};
    return name + " is hidden, and this node reaches none of its relays; check their `advertise` and relay_bandwidth";
  }
  if (member.answers_indirectly)
    return no_answer + ", and no member relays between them; " + remedy +
           ", or raise relay_bandwidth on a third member";
  return member.is_doubted ? no_answer + "; if it runs, " + remedy : "";
}

}  // namespace quorumor
