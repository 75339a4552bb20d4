// No keymaster can lower what an honest node demands:
//
//  * A node with a minimum declares a death, or delivers a quorum event, only with as many members as that minimum
//    needs. As a keymaster it signs no epoch below it.
//  * A process without a minimum delivers a quorum event only with as many signers as the strongest protection needs
//    whose key it has held, up to the defaults. A restart with its disk changes nothing.
//
// The checker takes the minimum from the scenario and the cluster's size from least_quorum.h, so it does not depend on
// the node's policy. Bound: one entry for each machine.
#include "defense/quorum/minimum.h"
#include "sim/check/parts.h"
#include "sim/check/quorum_in_call.h"

#include <map>

namespace quorumor::sim {
namespace {

class MinimumHolds final : public QuorumChecker {
 public:
  explicit MinimumHolds(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "minimum-holds"; }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what == "start") note_start(stage, node);
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (!stage.cast.is_honest(r.node) || stage.scenario.cluster.protocol != Protocol::quorumor) return;
    note_event(stage, r);
    const bool has_minimum = stage.scenario.cluster.has_minimum(r.node);
    const Keyring::Entry* const newest = look_into(stage.world, r.node).ring.newest_with_key();
    if (newest == nullptr) return;
    const Announcement& announcement = newest->announcement.announcement;
    if (r.event.kind == Event::Kind::member_dead && has_minimum) {
      check_count(stage, r, Protection{}, r.event.cause.accusers.size(), "declares a death on");
    } else if (r.event.kind == Event::Kind::user_event && r.delivery.needs_quorum && r.delivery.origin_pool.empty()) {
      const Protection kept = has_minimum ? Protection{} : weaker_of(held_by(r.node), Protection{});
      check_count(stage, r, kept, r.delivery.signers.size(), "delivers a quorum event of");
    } else if (r.event.kind == Event::Kind::epoch_began && announcement.signer == stage.world.id(r.node)) {
      if (in_force(has_minimum) && is_below(protection_of(announcement.parameters), Protection{})) {
        complain(stage, r, "signs an epoch below its minimum");
      }
    }
    // After the check, because the call may have taken the key after its decision.
    held_by(r.node) = stricter_of(held_by(r.node), protection_of(announcement.parameters));
  }

 private:
  Protection& held_by(World::Index node) { return strongest_.try_emplace(node, kWeakestProtection).first->second; }

  // A disk may lose writes, or be wiped or restored. What counts after a start is what it still shows.
  void note_start(const Stage& stage, World::Index node) {
    if (!stage.world.is_running(node)) return;
    const Keyring& ring = look_into(stage.world, node).ring;
    const Keyring::Entry* const newest = ring.newest_with_key();
    const auto loses_writes = [](const Action& action) {
      return action.what == Action::What::disk || action.what == Action::What::fall ||
             action.what == Action::What::restore;
    };
    if (newest == nullptr || std::ranges::any_of(stage.scenario.actions, loses_writes)) strongest_.erase(node);
    if (newest == nullptr) return;
    held_by(node) = stricter_of(held_by(node), protection_of(newest->announcement.announcement.parameters));
  }

  void check_count(const Stage& stage, const Recorded& r, const Protection& protection, std::size_t count,
                   const std::string& what) {
    if (!in_force(protection.defense)) return;
    std::size_t needed = stage.world.size();
    for (std::size_t members = least_members(stage, r); members <= stage.world.size(); ++members) {
      needed = std::min(needed, committee_for(members, protection).threshold);
    }
    if (count >= needed) return;
    complain(stage, r, what + " " + std::to_string(count) + " members, where it must demand " + std::to_string(needed));
  }

  void complain(const Stage& stage, const Recorded& r, const std::string& what) {
    const auto other = stage.world.find(r.event.id).value_or(World::kNobody);
    violated(stage, name_of(stage, r.node) + " " + what, shared_->trace.window(stage, r.node, other));
  }

  SharedPtr shared_;
  std::map<World::Index, Protection> strongest_;
};

}  // namespace

std::unique_ptr<Checker> minimum_holds_checker(SharedPtr shared) {
  return std::make_unique<MinimumHolds>(std::move(shared));
}

}  // namespace quorumor::sim
