// Agreed views, and what follows from them: leaders, leases and the owners of keys.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace quorumor {

// A member of an agreed view, as its credential describes it.
struct ViewMemberInfo {
  std::string id;
  std::string name;
  std::string zone;
  std::vector<std::string> roles;
  bool self = false;
  bool voter = false;  // it votes on the next view
};

// An agreed view. All honest members that hold a view with this token hold the same one.
struct ViewInfo {
  // The fencing token: it rises with every view, also from one era to the next. Send it with each write, and let the
  // store refuse a token that is lower than one it has seen.
  std::uint64_t token = 0;
  std::string number;                   // the same for people, as ERA.COUNT: "1.17"
  std::vector<ViewMemberInfo> members;  // never empty; in order of entry, so the first one is the leader
};

// Limits a choice to members with this role and this zone in their credential. An empty text matches all.
struct AmongOptions {
  std::string role{}, zone{};
};

// A leader may be cut off, or replaced in a view that this node has not got yet. Only the token makes writes safe.
struct LeaderInfo {
  ViewMemberInfo member;
  std::uint64_t token = 0;  // of the view in which it leads
};

// The result of Node::ask_lease. No two honest members hold the lease of one scope (AmongOptions) at once.
struct LeaseInfo {
  bool held = false;
  // If `held`: when the lease ends, on CLOCK_BOOTTIME, which counts suspended time. It runs from before the request.
  std::chrono::nanoseconds until{};
  std::uint64_t token = 0;  // send it with each write: a process can be paused between its check and its write
  std::string leader{};     // the name of the member that leads the scope
  // Above 0 if this node leads, but its predecessor's lease may last this long. Keep asking: a release ends the wait.
  std::chrono::milliseconds wait{};
  std::string reason{};  // one line that says why the lease is not held
};

struct OwnersInfo {
  std::vector<ViewMemberInfo> members;  // the primary first; fewer than asked for if too few members match
  std::uint64_t token = 0;              // of the view in which they own the key; 0: this node has no view
};

// Whether this node can expect further views, as far as its failure detector knows.
struct QuorumInfo {
  bool enabled = false;   // the cluster has agreed views
  bool in_touch = false;  // this node reaches a quorum of the voters; if not, its view may be out of date
  std::size_t voters = 0, voters_reachable = 0, voters_needed = 0;
  std::string reason{};  // one line that says why there is no view or no quorum
};

}  // namespace quorumor
