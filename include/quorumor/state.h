// Member state: the keys and values that each member publishes to all others.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace quorumor {

// Keys of member state with their new values. An empty optional deletes the key.
using StateChanges = std::map<std::string, std::optional<std::string>>;

// Keys that have changed together in the state of a member, which may be this node.
struct StateUpdate {
  std::string member;  // its name
  std::string id;
  StateChanges changes;
};

// A member's state as this node knows it.
struct PublishedState {
  std::string member;  // its name
  std::string id;
  std::uint64_t generation = 0;  // (generation, version) rises with each change
  std::uint64_t version = 0;
  std::map<std::string, std::string> values;
};

}  // namespace quorumor
