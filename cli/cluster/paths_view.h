// How this node reaches the other members, as `members`, `reachability` and `check` show it.
#pragma once

#include "node/api/json/objects.h"

#include <cstddef>
#include <string>

namespace quorumor {

// "direct", "punched", "relayed:NAME", "tcp" or "-".
std::string path_text(const api::Member& member);

struct PathCounts {
  std::size_t expected = 0;    // members that are not dead
  std::size_t direct = 0;      // answer by UDP, with no member in between
  std::size_t detoured = 0;    // answer on a relayed or TCP path, which carries all traffic
  std::size_t probe_only = 0;  // answer only an indirect or TLS probe; gossip does not reach them
  std::size_t doubted = 0;     // do not answer, and are failed, suspect or unreachable

  std::size_t answering() const noexcept { return direct + detoured + probe_only; }
};
// `others`: the member list without this node, and without members that left or were evicted.
PathCounts count_paths(const api::Members& others);
// "2 of 3 members answer this node directly, 1 by a relay or TCP"
std::string paths_summary(const PathCounts& counts);
// NAME STATE ANSWERS HEARD RTT PATH, and the summary.
std::string reachability_text(const api::Members& others);
std::string rtt_text(std::int64_t microseconds);

}  // namespace quorumor
