// The arguments and results of the core's calls for messages, large payloads and member state.
#pragma once

#include "membership/parts/output.h"

#include <map>

namespace quorumor {

struct DirectMessage {
  std::uint64_t ticket = 0;                   // comes back in MessageNews
  std::string member{};                       // its name, or its id in hex
  std::string name{};                         // as an event's name
  Payload payload{};                          // at most limits::kLargePayload bytes; null counts as empty
  std::chrono::milliseconds timeout{10'000};  // 1 ms to 1 h; it starts again whenever the transfer makes progress
};

// A large payload that this node holds or fetches.
struct PayloadView {
  Manifest manifest{};
  std::string member{};      // the name of the member whose share it uses
  bool is_own = false;       // this node has sent it
  std::size_t held = 0;      // bytes that this node has verified
  std::size_t uploaded = 0;  // bytes that at least one other member has got, as far as this node knows
};

// A member's state as this node knows it.
struct StateView {
  NodeId id{};
  std::string member{};  // its name
  Generation generation{};
  std::uint64_t version = 0;
  std::map<std::string, Payload, std::less<>> values{};
};

}  // namespace quorumor
