// Which voters are able to vote, by their own word.
//
// A voter that answers probes may still be of no use: its disk is full, or it lacks the view. And the detector needs
// seconds to notice a crash, while a leave is decided at once. So a change of the voters needs fresh answers from a
// quorum of the new ones. Otherwise the change itself could stop the views.
//
// A liar can exclude itself, and cost one round of checks with each leave. Bound: one entry for each member of the
// table.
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
  // Returns true if is_unable has changed.
  bool on_note(const Member& member, bool is_disk_failing);
  void on_reply(const Member& member, bool is_able);
  void on_erase(const Member& member) { answers_.erase(member.id()); }
  void on_view();  // answers count for one decision
  // Asks the voters that have said no again, and all voters if a decision takes long.
  void on_period(bool is_stalled);

  bool is_unable(const NodeId& id) const;
  // The member has said yes lately, and is not leaving.
  bool has_answered(const NodeId& id) const;
  // True if `next` has the present voters, or a quorum of its voters has answered. Asks them at the next `advance`.
  bool has_quorum(const AgreedView& next);
  // Sends the checks that are due, and returns the time of the next.
  std::optional<Instant> advance();

 private:
  struct Answer {
    std::optional<Instant> able_at{}, refusing_since{};
    std::optional<Instant> failing_at{};  // when it last said that its disk fails, or that it leaves
    bool refuses = false;                 // for kAnswerPeriods
  };
  void end_failure(Answer& answer) const;
  bool is_fresh(const NodeId& id, Duration age) const;

  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsLeaving> s_;
  const ViewPtr& view_;
  ViewOutbox& outbox_;
  std::map<NodeId, Answer> answers_;
  std::set<NodeId> to_ask_;
  Instant ask_at_;
  bool is_self_able_ = true;
};

}  // namespace quorumor
