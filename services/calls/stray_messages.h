// Limits the rate of *stray* messages: answers to no open call, and pieces of no arriving payload. They are dropped, so
// no slot or memory limit slows their sender down. A member above the rate has that channel paused.
//
// An honest member still answers a call that this node has given up. That answer is exempt, so that it delays no other.
#pragma once

#include "services/calls/call_limits.h"

#include <map>

namespace quorumor {

class StrayMessages {
 public:
  // This node has given up a call whose request was sent.
  void expect_late_answer(const NodeId& from);
  Reading on_message(const NodeId& from, Instant now);
  void on_closed(const NodeId& member) { senders_.erase(member); }
  void on_timer(Channels& channels, Instant now);
  std::optional<Instant> next_deadline() const { return resume_at_; }

 private:
  struct Sender {
    Gcra rate;
    std::size_t exempt = 0;  // messages
    bool is_paused = false;
  };

  std::map<NodeId, Sender> senders_;  // at most one for each connection, and one for this node
  std::optional<Instant> resume_at_;
};

}  // namespace quorumor
