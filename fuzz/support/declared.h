// The message kinds, rumor kinds, channels and stored files that the services declare, and which of them an input has
// got accepted. `replay --declared` fails for each of the others, so a new service needs fuzz inputs.
#pragma once

#include <map>
#include <string>

namespace quorumor::fuzz {

struct Declared {
  bool is_wanted = false;                   // only then do targets spend time on `is_accepted`
  std::map<std::string, bool> is_accepted;  // by a description, such as "lease: message kind 82"
};

inline Declared& declared() {
  static Declared all;
  return all;
}

}  // namespace quorumor::fuzz
