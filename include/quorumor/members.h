// The members of a cluster as one node sees them, and the distances between them.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace quorumor {

// `unconfirmed`: the member claims to be alive, but this process has not heard from it yet. After a start, each live
// member is `unconfirmed` for a moment. A claim may also be older than its member's death.
enum class State { alive, suspect, unreachable, dead, left, evicted, unconfirmed };
const char* to_string(State state) noexcept;

struct MemberInfo {
  std::string id;  // 32 hex digits
  std::string name;
  std::string zone;
  State state = State::alive;
  std::uint64_t generation = 0;
  std::uint64_t incarnation = 0;
  std::vector<std::string> endpoints;
  std::map<std::string, std::string> tags{};
  bool self = false;
  // Stop using this member: it is dead, or it does not answer this node's own probes. Needs no quorum, so `state` may
  // still be alive, suspect or unreachable.
  bool failed = false;
  unsigned protocol = 0;                // the highest protocol version that it speaks; 0: not known yet
  std::string release{};                // empty: not known yet
  std::vector<std::string> features{};  // that it supports, such as "post-quantum"
  // How this node sends to it: "direct", "punched" (through its NAT), "relayed", "tcp" or "none". Empty for this node.
  std::string path{};
  std::string relay{};  // the relay's name, if `path` is "relayed"
  bool hidden = false;  // it cannot be reached directly, so it uses relays
  // Another member holds this name. Notices, events and answers then give this member's id in place of its name.
  bool superseded = false;
  // The authority has signed `name`, `zone` and these roles. A member chooses its own `tags`, so grant nothing by them.
  std::vector<std::string> roles{};
  std::map<std::string, bool> checks{};  // its own report of its health checks, by name: true if the check passes
};

// The time for a datagram to go from one member to another and back.
struct RoundTripInfo {
  std::chrono::microseconds time{};
  bool measured = false;  // by this node's own probes; otherwise it is estimated from network coordinates
};

struct NearMember {
  MemberInfo member;
  std::optional<RoundTripInfo> round_trip{};  // empty: no figure yet
};

}  // namespace quorumor
