// Honest members never exceed each other's rate limits, whatever their applications ask of them. This is checked in
// runs with a workload and without attackers, because an attacker can replay or forge records in another member's name.
//
// The manual has one exception: a member that restarts every few seconds exhausts its budget of claims.
#include "node/core/services.h"
#include "sim/cast/inspect.h"
#include "sim/check/parts.h"

#include <set>

namespace quorumor::sim {
namespace {

class WithinLimits final : public Checker {
 public:
  explicit WithinLimits(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "within-rate-limits"; }

  void on_second(const Stage& stage) override {
    if (!in_force(stage.scenario.workload && stage.scenario.adversaries.empty() && stage.cast.stolen_term() == 0))
      return;
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (!stage.world.is_running(reader)) continue;
      stage.world.peek(reader).for_each_peer(stage.world.now_of(reader),
                                             [&](const PeerView& peer) { check(stage, reader, peer); });
    }
  }

 private:
  static constexpr unsigned kBootsMax = 8;  // of one machine in a run; more count as "every few seconds"

  void check(const Stage& stage, World::Index reader, const PeerView& peer) {
    for (std::size_t i = 0; i < peer.channels.size(); ++i) {
      if (peer.channels[i].refused == 0) continue;
      const auto channel = static_cast<Channel>(i);
      const auto sender = stage.world.find(peer.id);
      if (!sender || (channel == Channel::claims && stage.cast[*sender].boots > kBootsMax)) continue;
      if (!reported_.emplace(*sender, channel).second) continue;
      violated(stage,
               name_of(stage, *sender) + " exceeds the rate limit \"" + std::string(declared_budgets()[i].name) +
                   "\" of " + name_of(stage, reader),
               shared_->trace.window(stage, reader, *sender));
    }
  }

  SharedPtr shared_;
  std::set<std::pair<World::Index, Channel>> reported_;
};

}  // namespace

std::unique_ptr<Checker> within_limits_checker(SharedPtr shared) {
  return std::make_unique<WithinLimits>(std::move(shared));
}

}  // namespace quorumor::sim
