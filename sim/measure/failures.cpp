// The flag `failed`, which needs no quorum: how long a crash takes to be reported everywhere, and how often a running
// member is reported by mistake. Deaths are measured in detection.cpp.
//
// A crash of the measured time gives one sample: the time until the last report among the honest members that ran at
// the crash and have not been restarted since. It gives none if its member starts again first.
#include "services/crashes/crashes.h"
#include "services/failures/late_answers.h"
#include "sim/cast/inspect.h"
#include "sim/measure/parts.h"

#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class Failures final : public Measure {
 public:
  void on_phase(const Stage&, Phase phase) override { phase_ = phase; }

  void on_action(const Stage& stage, const std::string&, World::Index node) override {
    if (node >= stage.cast.size()) return;
    const Cast::Role& role = stage.cast[node];
    const Instant now = stage.world.now();
    if (role.running) {
      close(node);
    } else if (role.stopped_at == now && !role.left && phase_ == Phase::measured) {
      open_.try_emplace(node, Crash{now, stage.cast.size(), std::nullopt, false});
      has_crashes_ = true;
    }
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind != Event::Kind::member_failed || phase_ == Phase::warm_up || !stage.cast.is_honest(r.node)) return;
    const auto subject = stage.world.find(r.event.id);
    if (!subject || *subject >= stage.cast.size()) return;
    early_failures_ += r.event.reason == Crashes::kReason ? 1 : 0;
    if (const auto found = open_.find(*subject); found != open_.end()) {
      if (stage.cast[r.node].started_at <= found->second.at) found->second.last = r.at;
    } else if (stage.cast.is_reader(*subject) && stage.world.is_running(*subject)) {
      const auto& own = look_into(stage.world, *subject).self->core;
      false_failures_ += own && own->core.at.generation == r.event.generation ? 1 : 0;
    }
  }

  void on_second(const Stage& stage) override {
    for (auto& [subject, crash] : open_) {
      if (crash.last && !crash.is_complete) crash.is_complete = is_reported(stage, subject, crash);
    }
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!stage.cast.is_reader(i) || !stage.world.is_running(i)) continue;
      if (stage.world.peek(i).services().get<LateAnswers>().warning()) warned_.insert(i);
    }
  }

  void report(const Stage& stage, RunResult& out) override {
    std::size_t unreported = 0;
    while (!open_.empty()) {
      auto& [subject, crash] = *open_.begin();
      crash.is_complete = is_reported(stage, subject, crash);
      unreported += crash.is_complete ? 0 : 1;
      close(subject);
    }
    if (has_crashes_) out.figures["unreported"] = static_cast<double>(unreported);
    out.figures["false_failures"] = static_cast<double>(false_failures_);
    out.figures["early_failures"] = static_cast<double>(early_failures_);
    if (!warned_.empty()) out.figures["latency_warned"] = static_cast<double>(warned_.size());
    put_samples(out, "failed_s", std::move(samples_));
  }

 private:
  struct Crash {
    Instant at;
    std::size_t members = 0;  // machines at that time
    std::optional<Instant> last;
    bool is_complete = false;
  };

  static bool is_reported(const Stage& stage, World::Index subject, const Crash& crash) {
    for (World::Index reader = 0; reader < crash.members; ++reader) {
      if (!stage.cast.is_reader(reader) || !stage.world.is_running(reader)) continue;
      const Member* const m = held_by(stage.world, reader, stage.world.id(subject));
      if (m != nullptr && !m->is_failed() && (m->is_live() || m->state == MemberState::unreachable)) return false;
    }
    return true;
  }

  void close(World::Index subject) {
    const auto found = open_.find(subject);
    if (found == open_.end()) return;
    const Crash& crash = found->second;
    if (crash.is_complete && crash.last) samples_.push_back(seconds_of(*crash.last - crash.at));
    open_.erase(found);
  }

  std::set<World::Index> warned_;
  Phase phase_ = Phase::warm_up;
  std::map<World::Index, Crash> open_;  // by the member that crashed
  std::vector<double> samples_;
  std::uint64_t false_failures_ = 0, early_failures_ = 0;
  bool has_crashes_ = false;
};

}  // namespace

std::unique_ptr<Measure> failures_measure() { return std::make_unique<Failures>(); }

}  // namespace quorumor::sim
