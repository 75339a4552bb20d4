// The removals from the agreed view that a script of the target `core` has ordered.
//
// A forced leave may remove a member that is still running (docs/protocol/views.md). The simulator's checkers do not
// see a script's commands, so they report such a removal as false.
#pragma once

#include "services/views/chain/view_chain.h"
#include "services/views/view_notices.h"
#include "services/views/views.h"
#include "sim/check/checker.h"
#include "sim/world/world.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::fuzz {

class ForcedLeaves {
 public:
  // `by` is about to publish an order for `subject`. Requires: this object outlives `world`.
  void add(sim::World& world, sim::World::Index subject, sim::World::Index by) {
    world.peek(by).for_each_member([&](const MemberView& member) {
      if (member.id != world.id(subject)) return;
      subjects_[member.id].name = world.spec(subject).name;
      subjects_[member.id].ordered.insert(member.at.generation);
    });
    for (; watched_ < world.size(); ++watched_) {
      world.add_meddler(watched_, [this](NodeCore& core, std::span<const Output> outputs) {
        if (std::ranges::any_of(outputs, is_new_view)) note_removals(core.services().get<Views>().export_chain());
        return outputs;
      });
    }
  }

  // True only if the voters removed the subject of an order as `evicted`, and at most once for each generation.
  bool explains(const sim::Violation& violation) const {
    const std::string removal = violation.what.substr(0, violation.what.find(','));
    return violation.promise == "no-false-removal" &&
           std::ranges::any_of(subjects_, [&](const auto& each) { return each.second.removals.contains(removal); });
  }

 private:
  struct Subject {
    std::string name;
    std::set<Generation> ordered;
    std::set<std::string> removals;  // in the checker's words
  };

  static bool is_new_view(const Output& output) {
    const Event* const notice = notice_in(output);
    return notice != nullptr && notice->kind == kViewNotice;
  }

  void note_removals(Bytes exported) {
    const auto chain = decode_view_chain(exported);
    if (!chain) return;
    ViewNumber number = chain->first->number;
    for (const ViewStep& step : chain->steps) {
      ++number.count;
      const ViewChange change = decode_view_change(step.change).value();
      for (const ViewRemoval& removal : change.removed) {
        Subject& subject = subjects_[removal.id];
        if (removal.reason != RemovalReason::evicted || subject.removals.size() >= subject.ordered.size()) continue;
        subject.removals.insert("view " + to_string(number) + " removes " + subject.name);
      }
    }
  }

  std::map<NodeId, Subject> subjects_;
  sim::World::Index watched_ = 0;  // the nodes below it have a meddler
};

}  // namespace quorumor::fuzz
