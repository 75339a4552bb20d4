// A hash of ids for tables that are never iterated. The authority chose the ids at random, so their own bytes are good
// enough: nobody can choose an id for a certain bucket.
#pragma once

#include "base/bytes.h"
#include "crypto/identity/cluster.h"

namespace quorumor {

struct IdHash {
  std::size_t operator()(const NodeId& id) const noexcept {
    return static_cast<std::size_t>(load_le<std::uint64_t>(id.data()) ^ load_le<std::uint64_t>(id.data() + 8));
  }
};
struct IdEqual {  // std::equal_to compares byte by byte (base/bytes.h)
  bool operator()(const NodeId& a, const NodeId& b) const noexcept { return a == b; }
};

}  // namespace quorumor
