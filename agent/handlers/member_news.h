// Events about members on their way to handlers: each waits, in order, until the member's address is known, for a
// claim's parts arrive one after another, and a script that adds a member to a load balancer needs all of them. Pure:
// the caller passes the time.
#pragma once

#include "agent/handlers/member_roster.h"
#include "agent/handlers/occasion.h"

#include <deque>
#include <functional>
#include <map>

namespace quorumor {

class MemberNews {
 public:
  static constexpr Duration kPatience = 2s;        // for an address; then the event goes without it
  static constexpr std::size_t kWaiting = 10'000;  // events; the oldest goes first

  using Known = std::map<NodeId, HandlerMember>;  // members with an address

  void add(Instant now, const Event& event);
  bool empty() const noexcept { return waiting_.empty(); }
  // The members whom the events that wait are about.
  bool is_about(const NodeId& id) const;
  // Removes and returns, oldest first, what is ready before the first event that still waits.
  std::vector<Occasion> take(Instant now, const Known& known);

 private:
  struct One {
    Instant at;
    Event event;
  };
  std::deque<One> waiting_;
  std::map<NodeId, std::size_t> ids_;  // how many events wait for each
};

// Puts the notices and the roster changes of one moment into one sequence. A change absorbs the last notice about its
// member if Serf's word for both is the same: a handler for both `dead` and `member-failed` then runs once, and
// QUORUMOR_EVENT and QUORUMOR_REASON say what caused the change.
std::vector<Occasion> merge_news(std::vector<Occasion> notices, const std::vector<MemberRoster::Change>& changes);

}  // namespace quorumor
