// Tracks which voters are able to vote, by their own word (views.h defines the terms). A member says *yes* or *no* in
// its reply to a check: yes if it has a recent view on a working disk. Its pings and acks also tell of a failing disk.
//
// A voter that answers probes may still be of no use: its disk is full, or it lacks the view. And the detector needs
// seconds to notice a crash, while a leave is decided at once. So a change of the voters needs fresh answers from a
// quorum of the new ones. Otherwise the change itself could stop the views.
//
// A liar can have itself counted as unable, and each of its leaves makes this node check the voters again.
// Bound: one entry for each member of the table.
#pragma once

#include "services/views/view_outbox.h"

#include <map>
#include <set>

namespace quorumor {

class AbleVoters {
 public:
  // An answer is fresh for this many periods. A voter that says no for as long counts as unable.
  static constexpr int kAnswerPeriods = 2;

  // `view` must outlive this object.
  AbleVoters(const ServiceHost& host, const ViewPtr& view, ViewOutbox& outbox)
      : s_(host), view_(view), outbox_(outbox) {}

  void set_own(bool is_able) noexcept { is_self_able_ = is_able; }
  // Takes what a ping or an ack says of its sender's disk. Returns true if is_unable has changed.
  bool on_note(const Member& member, bool is_disk_failing);
  void on_reply(const Member& member, bool is_able);
  void on_erase(const Member& member) { answers_.erase(member.id()); }
  void on_view();  // answers count for one decision
  // Asks the voters that have said no again, and all voters if a decision takes long.
  void on_period(bool is_stalled);

  bool is_unable(const NodeId& id) const;
  // The member has said yes lately, and is not leaving.
  bool has_answered(const NodeId& id) const;
  // True if `next` has the present voters, or a quorum of its voters has said yes. Otherwise the next `advance` asks
  // them.
  bool has_quorum(const AgreedView& next);
  // Sends the checks that are due, and returns the time of the next.
  std::optional<Instant> advance();

 private:
  struct Answer {
    std::optional<Instant> able_at{};         // its last yes, unless a no has followed
    std::optional<Instant> refusing_since{};  // its first no since the last yes
    std::optional<Instant> failing_at{};      // when it last said that its disk fails, or that it leaves
    bool has_refused_long = false;            // it has said no for kAnswerPeriods
  };
  void clear_old_failure(Answer& answer) const;
  bool has_said_yes_within(const NodeId& id, Duration age) const;

  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsLeaving> s_;
  const ViewPtr& view_;
  ViewOutbox& outbox_;
  std::map<NodeId, Answer> answers_;
  std::set<NodeId> to_ask_;
  Instant ask_at_;  // the earliest time for the next checks
  bool is_self_able_ = true;
};

}  // namespace quorumor
