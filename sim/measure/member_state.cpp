// How changes of member state spread. A change is due at the honest members that run from then on to the end, if its
// owner does too. A member has a change when it holds the state after that change, or after a later one.
#include "services/state/state_change.h"
#include "sim/cast/application.h"
#include "sim/measure/parts.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class StateSpread final : public Measure {
 public:
  void on_phase(const Stage& stage, Phase phase) override {
    if (std::exchange(phase_, phase) != Phase::measured) return;
    split_ = std::ranges::count_if(owners_, [&](World::Index i) { return find_split_state(stage, i).has_value(); });
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind != kStateNotice) return;
    const auto owner = stage.world.find(r.event.id);
    if (!owner) return;
    owners_.insert(*owner);
    if (!stage.cast.is_honest(*owner)) return;
    History& history = histories_[*owner];
    std::vector<Change>& changes = history.changes;
    const Digest content = held_state(stage.world, r.node, *owner).content;
    if (r.node == *owner && (changes.empty() || changes.back().content != content)) changes.push_back({r.at, content});
    std::vector<Instant>& arrived = history.arrived[r.node];
    for (std::size_t i = arrived.size(); i < changes.size(); ++i) {
      if (changes[i].content == content) return arrived.resize(i + 1, r.at);
    }
  }

  void report(const Stage& stage, RunResult& out) override {
    if (owners_.empty()) return;
    std::vector<double> seconds;
    for (auto& [owner, history] : histories_) {
      for (std::size_t i = 0; i < history.changes.size(); ++i) {
        if (!has_run_since(stage, owner, history.changes[i].at)) continue;
        if (const auto took = count_deliveries(stage, owner, history, i)) seconds.push_back(seconds_of(*took));
      }
    }
    put_samples(out, "state_delivery_s", std::move(seconds));
    if (due_ > 0) out.figures["state_missed_share"] = static_cast<double>(missed_) / static_cast<double>(due_);
    out.figures["states_split"] = static_cast<double>(split_);
  }

 private:
  struct Change {
    Instant at{};
    Digest content{};
  };
  struct History {
    std::vector<Change> changes;
    std::map<World::Index, std::vector<Instant>> arrived;  // by reader, for the first changes
  };

  static bool has_run_since(const Stage& stage, World::Index node, Instant at) {
    return stage.cast.is_reader(node) && stage.cast[node].started_at <= at;
  }

  // Returns the time until the last delivery, if none is missing.
  std::optional<Duration> count_deliveries(const Stage& stage, World::Index owner, History& history, std::size_t i) {
    const Instant at = history.changes[i].at;
    const std::uint64_t missed_before = missed_;
    Instant last = at;
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (reader == owner || !has_run_since(stage, reader, at)) continue;
      ++due_;
      const std::vector<Instant>& arrived = history.arrived[reader];
      if (i < arrived.size()) {
        last = std::max(last, arrived[i]);
      } else {
        ++missed_;
      }
    }
    return missed_ == missed_before ? std::optional(last - at) : std::nullopt;
  }

  Phase phase_ = Phase::warm_up;
  std::set<World::Index> owners_;
  std::map<World::Index, History> histories_;  // of honest owners
  std::ptrdiff_t split_ = 0;
  std::uint64_t due_ = 0, missed_ = 0;
};

}  // namespace

std::unique_ptr<Measure> member_state_measure() { return std::make_unique<StateSpread>(); }

}  // namespace quorumor::sim
