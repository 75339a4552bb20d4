// What watchers and adversaries of agreed views share: the messages in datagrams, and the views that members report.
#pragma once

#include "services/views/view_message.h"
#include "sim/cast/own_frames.h"
#include "sim/cast/watcher.h"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace quorumor::sim {

// Empty if `message` is null or of another kind. The result points into `message`.
std::optional<ViewMessage> view_message_in(const Message* message);

// Null if the machine does not run or has no view.
ViewPtr view_of(const World& world, World::Index node);

// True if the machine's file of votes was wiped or restored, so that it may contradict itself like a liar.
bool has_lost_votes(const World& world, World::Index node);

// The views that honest members have reported; of two under one number, the first. Bound: one for each view change.
class ViewHistory {
 public:
  // Returns true if the event reports a view whose number is new.
  bool note(const Stage& stage, const Recorded& r);
  void on_phase(Phase phase);
  ViewPtr find(const ViewNumber& number) const;
  ViewPtr before(const AgreedView& view) const;  // null for the first of an era
  ViewPtr newest() const { return views_.empty() ? nullptr : views_.rbegin()->second; }
  // The machines that are members of the view before this one, and not of this one.
  std::vector<World::Index> removed_by(const World& world, const AgreedView& view) const;
  // False if this view or an earlier one of its era has more faulty voters than it tolerates. Then nothing is promised
  // of later views. A voter that has lost its votes is faulty in the views that existed at the loss. That affects
  // later views only if the era has forked, or while that voter still holds such a view. A single restored voter is not
  // faulty in a view in which it must abstain.
  bool is_within_bounds(const Stage& stage, const ViewNumber& number) const;

 private:
  struct Loss {
    unsigned wipes = 0;
    ViewNumber newest{};
  };
  bool may_vote_twice(const World& world, World::Index voter, const ViewNumber& number) const;

  std::map<ViewNumber, ViewPtr> views_;
  std::map<World::Index, Loss> losses_;  // the last of each machine
  std::set<std::uint32_t> forked_eras_;
  std::optional<ViewNumber> first_measured_;
};

// Computed here, so that a checker does not rely on the code that it checks.
inline std::size_t least_safe_quorum(const AgreedView& view) { return (view.voters.size() + view.tolerated) / 2 + 1; }

}  // namespace quorumor::sim
