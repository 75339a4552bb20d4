// Reads a service's counter by its name.
#pragma once

#include "node/core/counter_list.h"

namespace quorumor {

// Throws if there is no such counter.
inline std::uint64_t counter_named(const Counters& counters, const std::string& name) {
  std::map<std::string, std::uint64_t> all;
  add_counters(all, list_counters(counters));
  return all.at(name);
}

}  // namespace quorumor
