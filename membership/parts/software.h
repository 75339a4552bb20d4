// What the driver tells the core about the program that runs it.
#pragma once

#include <string>

namespace quorumor {

struct Software {
  std::string release;          // stated to other members, unless it is empty or not is_valid_release
  bool sends_reserved = false;  // adds reserved kinds to some messages; for the simulator
};

}  // namespace quorumor
