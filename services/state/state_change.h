// Member state (member_state.h) as applications see it: its changes, and the notices that report them.
#pragma once

#include "membership/parts/results/output.h"

#include <map>

namespace quorumor {

// The state of the member `id` (perhaps this node) has changed. The detail is a StateChangeList, sorted by key. When
// the member is forgotten or evicted, all its keys are deleted.
inline constexpr Event::Kind kStateNotice{kFirstNoticeKind + 1};

// The results of the health checks of the member `id` (perhaps this node) have changed. The detail has all its
// CheckResults (check_results.h). `large` has a line for each, "web passing", and is null if there are none.
inline constexpr Event::Kind kChecksNotice{kFirstNoticeKind + 8};

// Handlers run once for each changed key. This returns an event for one change, with the key as its topic and the value
// as its `large` payload, which is null after a deletion.
Delivery state_key_event(const Delivery& notice, const StateChange& change);

// A member's state as this node knows it.
struct StateView {
  NodeId id{};
  std::string member{};  // its name
  Generation generation{};
  std::uint64_t version = 0;
  std::map<std::string, Payload, std::less<>> values{};
};

}  // namespace quorumor
