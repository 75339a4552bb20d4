// The cluster's keys and its authority.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace quorumor {

// The cluster's keys as this node knows them. It never contains a key.
struct KeysInfo {
  std::uint64_t epoch = 0;                          // of the newest key that this node holds; 0: none yet
  std::uint64_t retired_through = 0;                // all epochs up to this one are retired
  std::size_t alive = 0, holders = 0;               // live members, and how many of them hold `epoch`
  std::vector<std::string> laggards{};              // names of live members that are not known to hold it; at most 32
  bool keymaster = false;                           // this node may rotate
  std::chrono::milliseconds rotation_allowed_in{};  // the rest of the cluster's minimum time between rotations
};

// A term is the time in which one authority rules the cluster. Only an order of the root begins the next.
struct TermInfo {
  std::uint32_t number = 1;
  std::string authority{};  // its public key, 64 hex digits
  std::string root{};       // the fingerprint of the root that this node obeys; empty: it has none
};

}  // namespace quorumor
