// Finds out what each member has sent while this node was absent: stopped, paused or cut off. An event that lived and
// ended meanwhile leaves no gap if it was its origin's last.
//
// After an absence, each listed member is *in doubt* until one of its frames or its leave states its next sequence.
// The cursor (event_cursors.h) then shows the loss exactly.
//
// Rules:
// * A member that is known to send events is asked for its claim, because a frame may take long in a large cluster. If
//   it had left before the absence, other members are asked whether it has been back.
// * If the member stays gone without a leave, or has started its numbers again, nobody can tell what it has sent. The
//   node then reports that it has perhaps missed events. Only the member's own signed or authenticated word ends the
//   doubt, so a liar can cause that notice only by hiding the member.
//
// Without an absence this class does nothing. It sets no timer, and sends nothing about members that never sent events.
#pragma once

#include "membership/spread/sender.h"
#include "services/events/event_cursors.h"

#include <map>
#include <optional>

namespace quorumor {

class AbsenceCheck {
 public:
  // These count from the end of catching up.
  static constexpr Duration kAskAfter = 3s;
  static constexpr Duration kWaitForGone = 15s;
  static constexpr Duration kWaitForUnknown = 60s;  // after an outage, the member may be starting too
  static constexpr Duration kWaitForLive = 10min;
  static constexpr unsigned kAsksMax = 5;  // for one member
  static constexpr unsigned kAsksASecondMax = 8;

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesTable, UsesSampler, ReadsContacts, ReadsJoined, ReadsRejoins,
                                UsesSnapshot>;

  AbsenceCheck(const Needs& needs, Sender& sender, const SyncProgress& syncs, EventCursors& cursors,
               MissedEvents& missed)
      : s_(needs), sender_(sender), syncs_(syncs), cursors_(cursors), missed_(missed) {}

  // Call at the start, after the members and the cursors are restored.
  void on_restored();
  // Call before the cursors learn anything from a frame or a sync.
  void note_return();
  void on_listed(const Member& member);
  void on_heard(const Member& member);
  void on_erase(const Member& member);
  void on_timer();
  // True if the member was present before the absence, has not left, is in doubt, and this node hears other members.
  bool may_owe_notice_of(const Member& member) const;

 private:
  struct Doubt {
    std::optional<EventPosition> last{};  // the member's last event before the absence, if it had any
    bool was_gone = false;
    unsigned asks = 0;
  };

  void begin();
  void add(const Member& member, bool was_gone);
  void check_numbers(const Member& member, const Doubt& doubt);
  bool is_over(const Member& member, Doubt& doubt, Duration waited);
  bool ask(Member& member);

  Needs s_;
  Sender& sender_;
  const SyncProgress& syncs_;
  EventCursors& cursors_;
  MissedEvents& missed_;
  std::map<NodeId, Doubt> doubts_;  // of listed members
  Instant returned_at_;             // SyncProgress::returned_at, when this class last looked
  bool is_returning_ = false;       // members that appear now may have joined during the absence
  std::optional<Instant> caught_up_at_;
  Instant look_at_;
};

}  // namespace quorumor
