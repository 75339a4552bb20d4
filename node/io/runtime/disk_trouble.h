// Write failures in a node's state directory, for operators.
#pragma once

#include "base/time.h"

#include <optional>
#include <string>

namespace quorumor {

struct DiskTrouble {
  struct Last {
    std::string message;  // one line: the file, the system's reason, what to do
    WallTime at;
  };
  std::optional<Last> last;  // the last write that failed
  bool failing = false;      // this node cannot store at present: a restart may find less than it holds
};

}  // namespace quorumor
