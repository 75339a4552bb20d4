// What a node knows about the size of each pool, for `quorumor sites`.
#pragma once

#include "base/time.h"
#include "crypto/identity/cluster.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

struct SiteView {
  struct Report {
    std::string gateway{};  // a member of that pool, which has signed the counts
    NodeId id{};
    std::size_t live = 0, failed = 0;
    WallTime at{};
  };
  std::string name{};  // empty for this node's own pool
  ClusterId cluster{};
  std::vector<Report> reports{};                   // the newest of each gateway, sorted by name
  std::uint32_t term = 1;                          // whose authority this node believes
  std::optional<std::uint32_t> unfollowed_term{};  // a later one that a gateway has stated
};

}  // namespace quorumor
