// The two promises of early failure (services/crashes/crashes.h):
//  * No honest reader fails a running process early, whether it is paused, blocked, cut off or lied about. Not demanded
//    once an attacker has been on the path.
//  * A reader that watches a member fails it early within kPeriods of the crash of its process. Demanded only in runs
//    without loss, and before the first fault of the network, pause or attack. After kSteadyPeriods without a change,
//    the member's predecessor by id must do so, whether or not it says that it watches.
// Bound: one entry for each watcher of a member that has crashed lately.
#include "services/crashes/crashes.h"
#include "sim/cast/inspect.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace quorumor::sim {
namespace {

// `until` counts from the start of the measured time.
bool is_undisturbed(const Scenario& scenario, Duration until) {
  using What = Action::What;
  constexpr std::array kDisturbing{What::pause,   What::block, What::cut,      What::flip_flop, What::degrade,
                                   What::skew,    What::roam,  What::renumber, What::close,     What::revoke,
                                   What::restore, What::leak,  What::starve};
  const auto disturbs = [&](const Action& action) {
    const bool is_cut = action.what == What::propose && action.lasts;  // of the proposer
    return action.at <= until && (is_cut || std::ranges::count(kDisturbing, action.what) != 0);
  };
  const auto attacks = [until](const AdversaryPart& part) { return part.from <= until; };
  return std::ranges::none_of(scenario.adversaries, attacks) && scenario.nats.empty() && scenario.ports.empty() &&
         scenario.zone_links.empty() && scenario.network.loss_ppm.value_or(0) == 0 &&
         std::ranges::none_of(scenario.actions, disturbs);
}

class EarlyFailure final : public Checker {
 public:
  explicit EarlyFailure(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "early-failure"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    has_had_paths_ = has_had_paths_ || stage.world.has_paths();
    if (state_told_by(r.event.kind) != MemberState::unknown || stage.world.term_since(r.node) == r.at ||
        r.event.kind == Event::Kind::member_failed)
      changed_at_ = r.at;
    if (r.event.kind != Event::Kind::member_failed || r.event.reason != Crashes::kReason) return;
    const auto subject = stage.world.find(r.event.id);
    if (!subject || !stage.cast.is_honest(r.node) || !stage.cast.is_honest(*subject)) return;
    std::erase_if(owed_, [&](const Owed& owed) { return owed.reader == r.node && owed.subject == *subject; });
    if (has_had_paths_ || !stage.scenario.cluster.is_defended() || !stage.world.is_running(*subject)) return;
    if (look_into(stage.world, *subject).generation != r.event.generation) return;
    violated(stage, name_of(stage, r.node) + " has failed " + name_of(stage, *subject) + " early, although it runs",
             shared_->trace.window(stage, r.node, *subject));
  }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what != "crash" && what != "start" && what != "left") return;
    const Duration steady_for = stage.world.now() - std::exchange(changed_at_, stage.world.now());
    if (what != "crash" || stage.world.ending_of(node) != Ending::process) return;
    const Instant due = stage.world.now() + kPeriods * stage.scenario.cluster.config.probe_interval + kRoundTrips;
    if (!in_force(is_undisturbed(stage.scenario, due - stage.began))) return;
    const bool is_steady = steady_for >= kSteadyPeriods * stage.scenario.cluster.config.probe_interval;
    const auto watcher = is_steady ? predecessor_of(stage, node) : std::nullopt;
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (!stage.cast.is_reader(reader) || !stage.world.is_running(reader)) continue;
      const NodeParts& state = look_into(stage.world, reader);
      const Member* const member = state.table.find(stage.world.id(node));
      if (member == nullptr || (reader != watcher && !state.services.get<Crashes>().is_watching(*member))) continue;
      if (is_awaited(stage, reader, *member)) continue;
      owed_.push_back({reader, node, stage.world.boot(reader), stage.world.boot(node), due});
    }
  }

  void on_second(const Stage& stage) override {
    has_had_paths_ = has_had_paths_ || stage.world.has_paths();
    std::erase_if(owed_, [&](const Owed& owed) {
      if (stage.world.now() < owed.due) return false;
      if (is_still_owed(stage, owed)) {
        violated(stage, name_of(stage, owed.reader) + " has not failed " + name_of(stage, owed.subject) + " early",
                 shared_->trace.window(stage, owed.reader, owed.subject));
      }
      return true;
    });
  }

 private:
  static constexpr int kPeriods = 2, kSteadyPeriods = 20;
  static constexpr Duration kRoundTrips = 500ms;  // the swarm's longest latency is 85 ms
  struct Owed {
    World::Index reader = 0, subject = 0;
    std::uint64_t reader_boot = 0, subject_boot = 0;
    Instant due;
  };

  // The running member before it in the ring of ids, if that one lists only running members and `subject`.
  static std::optional<World::Index> predecessor_of(const Stage& stage, World::Index subject) {
    const World& world = stage.world;
    const ClusterPart& cluster = stage.scenario.cluster;
    if (!cluster.is_defended() || kCrashSettings[0].read(cluster.config) == 0) return std::nullopt;
    const auto place = [&](World::Index i) { return std::pair(world.id(i) < world.id(subject), world.id(i)); };
    std::optional<World::Index> out;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (world.is_running(i) && (!out || place(*out) < place(i))) out = i;
    }
    for (World::Index i = 0; out && i < stage.cast.size(); ++i) {
      const Member* const member = i != subject && !world.is_running(i) ? held_by(world, *out, world.id(i)) : nullptr;
      if (member != nullptr && member->is_live() && !member->is_failed()) return std::nullopt;
    }
    return stage.scenario.advertise == Advertise::own ? out : std::nullopt;
  }

  // Another machine may have taken the address.
  static bool is_still_owed(const Stage& stage, const Owed& owed) {
    const World& world = stage.world;
    if (world.boot(owed.reader) != owed.reader_boot || world.boot(owed.subject) != owed.subject_boot) return false;
    const auto entered = world.term_since(owed.reader);
    if (entered && entered >= stage.cast[owed.subject].stopped_at) return false;  // it has dropped its connections
    const NodeParts& state = look_into(world, owed.reader);
    const Member* const member = state.table.find(world.id(owed.subject));
    return !state.leaving && !state.silent && member != nullptr && member->is_live() && !member->is_failed() &&
           world.find(world.endpoint(owed.subject)) == owed.subject;
  }

  SharedPtr shared_;
  std::vector<Owed> owed_;
  Instant changed_at_;  // a process, a term, or the state of a member
  bool has_had_paths_ = false;
};

}  // namespace

std::unique_ptr<Checker> early_failure_checker(SharedPtr shared) {
  return std::make_unique<EarlyFailure>(std::move(shared));
}

}  // namespace quorumor::sim
