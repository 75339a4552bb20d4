// The two promises to members that share a host which is short of CPU (membership/load/overload.h):
//  * None of them reports another running one as failed.
//  * With kEnough times their idle cost, they return to that cost within kRecovery periods, and suspect no running
//    member. The time starts again with each action. After a start, it is at least a period for each member.
//
// Both need all members on the host, and nothing else that could explain a failure or a cost: no attacker, router,
// pause or fault of the network.
#include "sim/cast/inspect.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <utility>

namespace quorumor::sim {
namespace {

class OverloadEnds final : public Checker {
 public:
  explicit OverloadEnds(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "overload-ends"; }

  void on_action(const Stage& stage, const std::string& what, World::Index /*node*/) override {
    has_newcomers_ = what == "start";
    idle_at_ = stage.world.now();
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    const auto subject = r.event.kind == Event::Kind::member_failed ? stage.world.find(r.event.id) : std::nullopt;
    if (!subject || !stage.cast.is_reader(*subject) || !is_promised(stage)) return;
    if (look_into(stage.world, *subject).generation != r.event.generation) return;
    violated(stage, name_of(stage, r.node) + " has failed " + name_of(stage, *subject) + ", which runs on its host",
             shared_->trace.window(stage, r.node, *subject));
  }

  void on_second(const Stage& stage) override {
    if (++seconds_ % kWindow != 0) return;
    const Duration period = stage.scenario.cluster.config.probe_interval;
    const Duration used = (stage.world.host_cpu_used() - std::exchange(used_, stage.world.host_cpu_used())) / kWindow;
    std::int64_t running = 0;
    for (World::Index i = 0; i < stage.cast.size(); ++i) running += stage.cast[i].running ? 1 : 0;
    const Duration idle = running * World::kIdleCost * (1s / 1ms) / (period / 1ms);
    const bool is_owed = is_promised(stage) && stage.world.host_cpu_per_second() >= kEnough * idle;
    if (stage.world.is_on_shared_host(0)) in_force(is_owed);
    if (!is_owed || (used <= idle * 5 / 4 && !has_suspect(stage))) idle_at_ = stage.world.now();
    if (stage.world.now() <= idle_at_ + std::max(kRecovery, has_newcomers_ ? running : 0) * period + kWindow * 1s)
      return;
    idle_at_ = stage.world.now();
    violated(stage,
             "the members still use " + std::to_string(100 * used / idle) + " % of their idle CPU time" +
                 (has_suspect(stage) ? ", and suspect a running one" : ""),
             {});
  }

 private:
  static constexpr std::int64_t kRecovery = 60, kEnough = 2;
  static constexpr int kWindow = 5;  // seconds

  static bool is_promised(const Stage& stage) {
    using What = Action::What;
    const Scenario& s = stage.scenario;
    const auto is_plain = [](const Action& a) {
      return a.what == What::starve ? a.who.kind == Picks::Kind::all
                                    : a.what == What::join || a.what == What::crash || a.what == What::leave ||
                                          a.what == What::event || a.what == What::revoke || a.what == What::rotate;
    };
    return stage.world.is_on_shared_host(0) && s.cluster.is_defended() && s.adversaries.empty() && s.nats.empty() &&
           s.ports.empty() && s.network.loss_ppm.value_or(0) == 0 && std::ranges::all_of(s.actions, is_plain);
  }

  static bool has_suspect(const Stage& stage) {
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (!stage.cast.is_reader(reader)) continue;
      for (const Member* const m : look_into(stage.world, reader).table.unsettled()) {
        const auto subject = stage.world.find(m->id());
        if (m->state != MemberState::alive && subject && stage.cast.is_reader(*subject)) return true;
      }
    }
    return false;
  }

  SharedPtr shared_;
  int seconds_ = 0;
  bool has_newcomers_ = false;
  Duration used_{};
  Instant idle_at_;
};

}  // namespace

std::unique_ptr<Checker> overload_ends_checker(SharedPtr shared) {
  return std::make_unique<OverloadEnds>(std::move(shared));
}

}  // namespace quorumor::sim
