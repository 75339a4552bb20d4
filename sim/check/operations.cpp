// The promises about operations that the manual allows (sim/run/operator.h). The operator avoids whatever the manual
// forbids, so these checkers excuse nothing but more lying voters than a view tolerates.
#include "sim/cast/inspect.h"
#include "sim/cast/view_watch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <set>

namespace quorumor::sim {
namespace {

// After healing, all machines run that have a disk. Then a member holds a view, and a quorum of the newest one's voters
// exists. `views-catch-up` checks that these voters make progress.
class ViewsGoOn final : public Checker {
 public:
  explicit ViewsGoOn(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "views-go-on"; }

  void on_event(const Stage& stage, const Recorded& r) override { history_.note(stage, r); }

  void on_phase(const Stage& stage, Phase phase) override {
    history_.on_phase(phase);
    if (phase == Phase::healed) healed_at_ = stage.world.now();
    if (phase == Phase::over && healed_at_ && history_.newest()) in_force(is_promised(stage));
    if (phase != Phase::over || !healed_at_ || stage.world.now() - *healed_at_ < liveness_limit(stage)) return;
    if (const auto stop = find_stop(stage)) {
      violated(stage, "only `start-views` can help: " + stop->what,
               shared_->trace.window(stage, stop->machine, stop->machine));
    }
  }

  bool is_waiting(const Stage& stage) const override { return find_stop(stage).has_value(); }

 private:
  struct Stop {
    World::Index machine = World::kNobody;
    std::string what;
  };

  bool is_promised(const Stage& stage) const {
    const ViewPtr decided = history_.newest();
    if (stage.cast.stolen_term() == stage.world.term()) return false;  // no order has followed the leak
    return decided && history_.is_within_bounds(stage, decided->number);
  }

  std::optional<Stop> find_stop(const Stage& stage) const {
    if (!is_promised(stage)) return std::nullopt;
    const ViewPtr held = newest_held(stage);
    if (!held) return Stop{World::kNobody, "no member holds a view"};
    Stop stop;
    std::size_t remaining = held->voters.size();
    for (const ViewVoter& voter : held->voters) {
      const auto machine = stage.world.find(voter.id);
      if (!machine || !stage.cast[*machine].is_discarded) continue;
      --remaining;
      stop = {*machine, stop.what + " " + name_of(stage, *machine)};
    }
    if (remaining >= least_safe_quorum(*held)) return std::nullopt;
    stop.what = "view " + to_string(held->number) + " needs " + std::to_string(least_safe_quorum(*held)) + " of " +
                std::to_string(held->voters.size()) + " voters, and these are gone:" + stop.what;
    return stop;
  }

  static ViewPtr newest_held(const Stage& stage) {
    ViewPtr newest;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      const ViewPtr held = stage.cast.is_reader(i) ? view_of(stage.world, i) : nullptr;
      if (held && (!newest || held->number > newest->number)) newest = held;
    }
    return newest;
  }

  SharedPtr shared_;
  ViewHistory history_;
  std::optional<Instant> healed_at_;
};

// No honest member is evicted, unless the scenario revokes it or its machine is gone. In a calm cluster, the operator
// never waits in vain. `liveness` and `views-catch-up` check that all members are back after healing.
class NobodyStranded final : public Checker {
 public:
  explicit NobodyStranded(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "nobody-stranded"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    const auto subject = evicted_by(stage, r.event);
    if (!subject || !stage.cast.is_honest(r.node) || is_dropped_with_term(stage, r, *subject)) return;
    const Cast::Role& role = stage.cast[*subject];
    if (role.byzantine || role.revoked || role.is_discarded || !evicted_.insert(*subject).second) return;
    violated(stage, name_of(stage, r.node) + " has evicted " + name_of(stage, *subject) + ", which nobody revoked",
             shared_->trace.window(stage, r.node, *subject));
  }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what.starts_with("operation: ")) in_force(stage.cast.is_calm_since(stage.world.now()));
    if (!what.starts_with(kOverdue)) return;
    const std::string where = node == World::kNobody ? "" : " at " + name_of(stage, node);
    violated(stage, "without any fault, the operator waited in vain for " + what.substr(kOverdue.size()) + where,
             shared_->trace.window(stage, node, node));
  }

 private:
  SharedPtr shared_;
  std::set<World::Index> evicted_;
};

}  // namespace

std::unique_ptr<Checker> views_go_on_checker(SharedPtr shared) {
  return std::make_unique<ViewsGoOn>(std::move(shared));
}

std::unique_ptr<Checker> nobody_stranded_checker(SharedPtr shared) {
  return std::make_unique<NobodyStranded>(std::move(shared));
}

}  // namespace quorumor::sim
