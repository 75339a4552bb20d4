// Every crash is reported as failed at every honest running member within a bounded time, whatever the quorum, the
// census and the network do (membership/detect/failure_watch.h).
//
// The limit, in probe periods, depends on the most members that ever ran at once: 45 up to 10, 60 up to 50, and 300
// above. It starts at the latest of: the crash; the last frame of the member at the reader; the moment at which the
// reader first lists that process; the reader's own join; the end of its last long stall; or the end of the 30 periods
// for which it awaits the member in a new term. All times are on the reader's clock.
//
// A *stall* is a pause or a block of the reader, and is long from 12 periods on. Shorter ones postpone the deadline,
// but by at most 120 periods in all. A reader that is short of CPU gets those 120 periods at once.
//
// Not demanded without the defense. Each second looks at kSample readers. Bound: one entry for each pair of a reader
// and a crashed member that it has not reported yet.
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorumor::sim {
namespace {

class CrashIsFailed final : public Checker {
 public:
  explicit CrashIsFailed(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "crash-is-failed"; }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what != "pause" && what != "resume" && what != "block" && what != "unblock") return;
    Reader& reader = reader_at(stage, node);
    const Instant now = stage.world.now_of(node);
    if (is_stalled(stage, node)) {
      reader.stalled_since = reader.stalled_since.value_or(now);
      return;
    }
    const Duration length = now - std::exchange(reader.stalled_since, std::nullopt).value_or(now);
    if (length >= kLongStallPeriods * stage.scenario.cluster.config.probe_interval) reader.owed.clear();
    reader.resumed_at = now;
  }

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
  static constexpr int kLongStallPeriods = 12, kDelayPeriodsMax = 120;
  struct Owed {
    Generation generation;
    Instant since;
    bool is_starved = false;  // the reader, at some time since then
  };
  struct Reader {
    std::uint64_t boot = 0;
    std::optional<Instant> stalled_since;
    Instant resumed_at;
    std::map<World::Index, Owed> owed;  // by subject
  };

  int periods() const noexcept { return most_running_ <= 10 ? 45 : most_running_ <= 50 ? 60 : 300; }

  static bool is_stalled(const Stage& stage, World::Index node) {
    return stage.cast[node].paused || stage.world.is_blocked(node);
  }

  // The entry of the machine's present process.
  Reader& reader_at(const Stage& stage, World::Index node) {
    Reader& reader = readers_[node];
    if (reader.boot != stage.world.boot(node)) reader = {};
    reader.boot = stage.world.boot(node);
    return reader;
  }

  static bool must_report(const Stage& stage, World::Index reader) {
    if (!stage.cast.is_reader(reader) || !stage.world.is_running(reader)) return false;
    const NodeParts& state = look_into(stage.world, reader);
    return state.joined && !state.leaving && !state.silent && state.policy->probes_itself();
  }

  // False if nothing is demanded of this reader now.
  bool check(const Stage& stage, World::Index index) {
    if (is_stalled(stage, index)) return false;
    if (!must_report(stage, index)) return readers_.erase(index), false;
    const NodeParts& state = look_into(stage.world, index);
    const Instant now = stage.world.now_of(index);
    const Duration limit = periods() * state.config.probe_interval;
    Reader& reader = reader_at(stage, index);
    const auto before = std::exchange(reader.owed, {});
    const bool is_starved = stage.world.is_on_shared_host(index);
    for (const World::Index subject : crashed_) {
      const Member* const m = state.table.find(stage.world.id(subject));
      if (m == nullptr || m->is_failed() || !(m->is_live() || m->state == MemberState::unreachable)) continue;
      if (!in_force(!is_awaited(stage, index, *m))) continue;
      Owed owed{m->core->core.at.generation, now, is_starved};
      const auto held = before.find(subject);
      if (held != before.end() && held->second.generation == owed.generation) {
        const Instant crashed_at = stage.world.clock(index).reading_at(*stage.cast[subject].stopped_at);
        owed.since = std::max({held->second.since, crashed_at, state.contacts[*m].last_heard});
        owed.is_starved = is_starved || held->second.is_starved;
      }
      const Instant latest_start = owed.since + kDelayPeriodsMax * state.config.probe_interval;
      const Instant start = owed.is_starved ? latest_start : std::clamp(reader.resumed_at, owed.since, latest_start);
      if (now < start + limit) {
        reader.owed[subject] = owed;
        continue;
      }
      violated(stage,
               name_of(stage, index) + " has not reported " + name_of(stage, subject) + " as failed within " +
                   std::to_string((start + limit - owed.since) / state.config.probe_interval) + " periods of its crash",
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
