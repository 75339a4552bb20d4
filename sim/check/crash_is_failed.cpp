// Every crash is reported as failed at every honest running member within a bounded time, whatever the quorum, the
// census and the network do (membership/detect/failure_watch.h).
//
// The limit, in probe periods, depends on the most members that ever ran at once: 45 up to 10, 60 up to 50, and 300
// above. It starts at the latest of: the crash; the last frame of the member at the reader; the moment at which the
// reader first lists that process; the reader's own join, the end of its last pause, or the end of the 30 periods for
// which it awaits the member in a new term. A reader that is short of CPU has 120 periods more, and its stalls do not
// count as pauses.
//
// Not demanded without the defense. Each second looks at kSample readers. Bound: one entry for each pair of a reader
// and a crashed member that it has not reported yet.
#include "sim/check/parts.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

class CrashIsFailed final : public Checker {
 public:
  explicit CrashIsFailed(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "crash-is-failed"; }

  void on_second(const Stage& stage) override {
    std::size_t running = 0;
    crashed_.clear();
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      running += stage.cast[i].running ? 1 : 0;
      if (stage.cast[i].stopped_at && !stage.cast[i].running) crashed_.push_back(i);
    }
    most_running_ = std::max(most_running_, running);
    for (std::size_t turn = 0, looked = 0; turn < stage.cast.size() && looked < kSample; ++turn) {
      next_ = (next_ + 1) % stage.cast.size();
      looked += check(stage, next_) ? 1 : 0;
    }
  }

 private:
  static constexpr std::size_t kSample = 64;
  struct Owed {
    Generation generation;
    Instant since;
    bool is_starved = false;  // the reader, at some time since then
  };
  struct Reader {
    std::uint64_t boot = 0, gaps = 0;
    std::map<World::Index, Owed> owed;  // by subject
  };

  int periods() const noexcept { return most_running_ <= 10 ? 45 : most_running_ <= 50 ? 60 : 300; }

  static bool must_report(const Stage& stage, World::Index reader) {
    if (!stage.cast.is_reader(reader) || stage.world.is_blocked(reader) || !stage.world.is_running(reader))
      return false;
    const NodeParts& state = look_into(stage.world, reader);
    return state.joined && !state.leaving && !state.silent && state.policy->probes_itself();
  }

  // False if nothing is demanded of this reader now.
  bool check(const Stage& stage, World::Index index) {
    if (!must_report(stage, index)) return readers_.erase(index), false;
    const NodeParts& state = look_into(stage.world, index);
    const Instant now = stage.world.now();
    const Reader before = std::exchange(readers_[index], {stage.world.boot(index), state.counters.gaps, {}});
    Reader& reader = readers_[index];
    const bool is_starved = stage.world.is_on_shared_host(index);
    const bool ran_on = before.boot == reader.boot && (before.gaps == reader.gaps || is_starved);
    for (const World::Index subject : crashed_) {
      const Member* const m = state.table.find(stage.world.id(subject));
      if (m == nullptr || m->is_failed() || !(m->is_live() || m->state == MemberState::unreachable)) continue;
      if (!in_force(!is_awaited(stage, index, *m))) continue;
      Owed owed{m->core->core.at.generation, now, is_starved};
      const auto held = before.owed.find(subject);
      if (ran_on && held != before.owed.end() && held->second.generation == owed.generation) {
        owed.since = std::max({held->second.since, *stage.cast[subject].stopped_at,
                               stage.world.clock(index).world_time_of(state.contacts[*m].last_heard)});
        owed.is_starved = is_starved || held->second.is_starved;
      }
      const int limit = periods() + (owed.is_starved ? 120 : 0);
      if (now - owed.since < limit * state.config.probe_interval) {
        reader.owed[subject] = owed;
        continue;
      }
      violated(stage,
               name_of(stage, index) + " has not reported " + name_of(stage, subject) + " as failed within " +
                   std::to_string(limit) + " periods of its crash",
               shared_->trace.window(stage, index, subject));
    }
    return true;
  }

  SharedPtr shared_;
  std::map<World::Index, Reader> readers_;
  std::vector<World::Index> crashed_;  // scratch
  std::size_t most_running_ = 0;
  World::Index next_ = 0;
};

}  // namespace

std::unique_ptr<Checker> crash_is_failed_checker(SharedPtr shared) {
  return std::make_unique<CrashIsFailed>(std::move(shared));
}

}  // namespace quorumor::sim
