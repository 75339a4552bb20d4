// No keymaster can lower what an honest node demands. A node declares a death, or delivers a quorum event, only with as
// many members as its minimum protection needs. As a keymaster it signs no epoch below that minimum.
//
// The checker takes the minimum from the scenario and the cluster's size from least_quorum.h, so it does not depend on
// the node's policy.
#include "defense/quorum/minimum.h"
#include "sim/check/parts.h"
#include "sim/check/quorum_in_call.h"

namespace quorumor::sim {
namespace {

class MinimumHolds final : public QuorumChecker {
 public:
  explicit MinimumHolds(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "minimum-holds"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (!stage.cast.is_honest(r.node) || stage.scenario.cluster.protocol != Protocol::quorumor) return;
    note_event(stage, r);
    const Keyring::Entry* const newest = look_into(stage.world, r.node).ring.newest_with_key();
    if (newest == nullptr || !stage.scenario.cluster.has_minimum(r.node)) return;
    const Protection minimum = weaker_of(protection_of(stage.scenario.cluster.parameters), Protection{});
    const Announcement& announcement = newest->announcement.announcement;
    if (r.event.kind == Event::Kind::member_dead) {
      check_count(stage, r, minimum, r.event.cause.accusers.size(), "declares a death on");
    } else if (r.event.kind == Event::Kind::user_event && r.delivery.needs_quorum && r.delivery.origin_pool.empty()) {
      check_count(stage, r, minimum, r.delivery.signers.size(), "delivers a quorum event of");
    } else if (r.event.kind == Event::Kind::epoch_began && announcement.signer == stage.world.id(r.node)) {
      if (in_force(minimum.defense) && is_below(protection_of(announcement.parameters), minimum)) {
        complain(stage, r, "signs an epoch below its minimum");
      }
    }
  }

 private:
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
};

}  // namespace

std::unique_ptr<Checker> minimum_holds_checker(SharedPtr shared) {
  return std::make_unique<MinimumHolds>(std::move(shared));
}

}  // namespace quorumor::sim
