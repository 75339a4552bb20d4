#include "sim/cast/view_watch.h"

#include "node/core/services.h"
#include "services/views/operations.h"
#include "services/views/views.h"

#include <algorithm>

namespace quorumor::sim {

std::optional<ViewMessage> view_message_in(const Message* message) {
  if (message == nullptr || (message->kind != kViewMessage && message->kind != kViewPartMessage)) return std::nullopt;
  return decode_view_message(message->payload);
}

ViewPtr view_of(const World& world, World::Index node) {
  return world.is_running(node) ? world.peek(node).read(ReadViewStatus{}).view : nullptr;
}

bool has_lost_votes(const World& world, World::Index node) {
  return world.disk(node).was_set_back(slot_of(*Votes::kDeclaration.file));
}

namespace {

// With f = 0, a restored voter abstains until the others confirm its view. That needs another voter with all its votes.
bool is_restore_harmless(const World& world, const AgreedView& view, World::Index voter) {
  const auto has_lost_too = [&](const ViewVoter& other) {
    const auto machine = world.find(other.id);
    return machine && *machine != voter && has_lost_votes(world, *machine);
  };
  return view.tolerated == 0 && view.voters.size() > 1 && !world.disk(voter).was_ever_wiped() &&
         std::ranges::none_of(view.voters, has_lost_too);
}

}  // namespace

bool ViewHistory::note(const Stage& stage, const Recorded& r) {
  if (r.event.kind != kViewNotice || !stage.cast.is_honest(r.node)) return false;
  const ViewPtr& view = r.event.details<NewView>().view;
  const auto [first, is_new] = views_.try_emplace(view->number, view);
  const bool is_fork = first->second->digest != view->digest;
  if (is_fork && !is_within_bounds(stage, {view->number.era, view->number.count - 1}))
    forked_eras_.insert(view->number.era);
  const unsigned wipes = stage.world.disk(r.node).wipes();
  if (wipes != 0 && losses_[r.node].wipes != wipes) losses_[r.node] = {wipes, views_.rbegin()->first};
  return is_new;
}

void ViewHistory::on_phase(Phase phase) {
  if (phase == Phase::measured && !views_.empty()) first_measured_ = views_.rbegin()->first;
}

ViewPtr ViewHistory::find(const ViewNumber& number) const {
  const auto found = views_.find(number);
  return found == views_.end() ? nullptr : found->second;
}

ViewPtr ViewHistory::before(const AgreedView& view) const { return find({view.number.era, view.number.count - 1}); }

std::vector<World::Index> ViewHistory::removed_by(const World& world, const AgreedView& view) const {
  std::vector<World::Index> out;
  const ViewPtr previous = before(view);
  if (!previous) return out;
  for (const ViewMember& member : previous->members) {
    const auto machine = world.find(member.id);
    if (machine && view.find(member.id) == nullptr) out.push_back(*machine);
  }
  return out;
}

bool ViewHistory::may_vote_twice(const World& world, World::Index voter, const ViewNumber& number) const {
  if (!has_lost_votes(world, voter)) return false;
  const auto loss = losses_.find(voter);
  return loss == losses_.end() || loss->second.wipes != world.disk(voter).wipes() || number <= loss->second.newest;
}

bool ViewHistory::is_within_bounds(const Stage& stage, const ViewNumber& number) const {
  for (auto at = views_.lower_bound({number.era, 0}); at != views_.end() && at->first <= number; ++at) {
    const AgreedView& view = *at->second;
    // Nobody lies before the measured time, and the small views of a bootstrap tolerate nobody.
    if (first_measured_ && view.number < *first_measured_) continue;
    const bool counts_losses = view.number == number || forked_eras_.contains(number.era);
    const auto is_faulty = [&](const ViewVoter& voter) {
      const auto machine = stage.world.find(voter.id);
      if (!machine || stage.cast[*machine].byzantine) return true;
      if (!may_vote_twice(stage.world, *machine, view.number)) return false;
      if (is_restore_harmless(stage.world, view, *machine)) return false;
      const ViewPtr held = view_of(stage.world, *machine);
      return counts_losses || (held && held->number == view.number);
    };
    if (static_cast<std::size_t>(std::ranges::count_if(view.voters, is_faulty)) > view.tolerated) return false;
  }
  return true;
}

}  // namespace quorumor::sim
