// The one rule by which a leaving node knows that other members hold something of its own: events, state, a payload or
// a view (membership/detect/own_leave.h).
//
// A confirmation counts if it was asked for after both the leave and the last change, and that peer is staying.
//
//  * After the leave: since an earlier answer, the peer may have dropped the thing or begun its own leave.
//  * After the last change: an earlier answer is about something else.
//  * Staying: this is judged at each count, so a confirmation ends when its peer leaves, fails or restarts.
//
// Bound: one entry for each member that this node has chosen to ask since the last change.
#pragma once

#include "base/time.h"
#include "membership/table/member_table.h"

#include <cstddef>
#include <vector>

namespace quorumor {

// True if the member runs and has announced no leave, as far as this node knows.
inline bool is_staying(const Member* member) noexcept {
  return member != nullptr && member->counts() && !member->is_failed();
}

class LeaveConfirmations {
 public:
  // The thing to confirm has changed. Earlier questions and answers no longer count.
  void on_change() noexcept { questions_.clear(); }
  // Requires: this node's leave has begun.
  void on_asked(const Member& peer, Instant now);
  // The peer holds the thing. `exchange_began`: the start of the exchange that has shown this, if it has several steps.
  void on_confirmed(const NodeId& peer, Instant exchange_began = Instant::max()) noexcept;
  // The peer shows signs of a leave that it has not announced yet.
  void withdraw(const NodeId& peer) noexcept;

  std::size_t count(const MemberTable& table) const noexcept;

 private:
  struct Question {
    NodeId peer{};
    Generation process{};
    Instant first_asked_at{};
    bool is_confirmed = false;
  };
  std::vector<Question> questions_;
};

}  // namespace quorumor
