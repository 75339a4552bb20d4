// Honest members never exceed each other's rate limits, whatever their applications ask of them. This is checked in
// runs with a workload and without attackers, because an attacker can replay or forge records in another member's name.
//
// The manual has one exception: a member that restarts every few seconds exhausts its budget of claims.
#include "node/core/services.h"
#include "sim/cast/inspect.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

namespace quorumor::sim {
namespace {

class WithinLimits final : public Checker {
 public:
  explicit WithinLimits(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "within-rate-limits"; }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what == "start") starts_[node].push_back(stage.world.now());
  }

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
  // More starts than these outpace the budget of claims, which refills once in 10 s.
  static constexpr std::ptrdiff_t kStartsMax = 8;
  static constexpr Duration kStartsWindow = 80s;

  bool restarts_often(const Stage& stage, World::Index machine) {
    const auto is_recent = [&](Instant start) { return start + kStartsWindow >= stage.world.now(); };
    return std::ranges::count_if(starts_[machine], is_recent) > kStartsMax;
  }

  void check(const Stage& stage, World::Index reader, const PeerView& peer) {
    for (std::size_t i = 0; i < peer.channels.size(); ++i) {
      if (peer.channels[i].refused == 0) continue;
      const auto channel = static_cast<Channel>(i);
      const auto sender = stage.world.find(peer.id);
      if (!sender) continue;
      if (channel == Channel::claims) {
        std::uint64_t& excused = excused_claims_[{reader, stage.world.boot(reader), *sender}];
        if (restarts_often(stage, *sender)) excused = peer.channels[i].refused;
        if (excused == peer.channels[i].refused) continue;
      }
      if (!reported_.emplace(*sender, channel).second) continue;
      violated(stage,
               name_of(stage, *sender) + " exceeds the rate limit \"" + std::string(declared_budgets()[i].name) +
                   "\" of " + name_of(stage, reader),
               shared_->trace.window(stage, reader, *sender));
    }
  }

  SharedPtr shared_;
  std::set<std::pair<World::Index, Channel>> reported_;
  std::map<World::Index, std::vector<Instant>> starts_;
  // By reader, its boot, and sender.
  std::map<std::tuple<World::Index, std::uint64_t, World::Index>, std::uint64_t> excused_claims_;
};

}  // namespace

std::unique_ptr<Checker> within_limits_checker(SharedPtr shared) {
  return std::make_unique<WithinLimits>(std::move(shared));
}

}  // namespace quorumor::sim
