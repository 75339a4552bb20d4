// How a target ends in which the simulator's checkers have found a broken promise.
#pragma once

#include "base/assert.h"
#include "sim/check/checker.h"

#include <cstdio>

namespace quorumor::fuzz {

inline void assert_none(const std::vector<sim::Violation>& violations) {
  for (const sim::Violation& v : violations) {
    std::fprintf(stderr, "broken promise %s: %s\n", v.promise.c_str(), v.what.c_str());
    for (const std::string& line : v.trace) std::fprintf(stderr, "    %s\n", line.c_str());
  }
  QUORUMOR_ASSERT(violations.empty());
}

}  // namespace quorumor::fuzz
