// The sequence of agreed views in the measured time: how often it changes, whom it removes, and what that costs. Bytes
// are those of whole datagrams; frames that a relay carries are not counted.
#include "services/views/view_notices.h"
#include "sim/cast/inspect.h"
#include "sim/cast/view_watch.h"
#include "sim/measure/parts.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class ViewChanges final : public Measure {
 public:
  void on_phase(const Stage& stage, Phase phase) override {
    if (std::exchange(phase_, phase) == Phase::measured) count_at_end(stage);
  }

  void on_second(const Stage& stage) override {
    if (phase_ == Phase::measured) member_seconds_ += static_cast<double>(count_readers(stage.cast));
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind != kViewNotice || !stage.cast.is_honest(r.node) || phase_ > Phase::measured) return;
    const auto& news = r.event.details<NewView>();
    const AgreedView& view = *news.view;
    if (history_.note(stage, r)) {
      sizes_.insert(view.members.size());
      if (phase_ == Phase::measured) on_change(stage, view);
    }
    const auto change = changes_.find(view.number);
    if (change != changes_.end() && !stage.cast[r.node].at_fault && news.before) change->second.last = r.at;
  }

  void on_datagram(const Stage& stage, World::Index from, const Transmit& t) override {
    if (phase_ != Phase::measured || !stage.cast.is_honest(from) || !stage.world.is_running(from)) return;
    const World::Index to = stage.world.destination(from, t.to);
    const Message* const message = frame_.open_message(stage.world, from, to, t.datagram);
    if (message == nullptr) return;
    if (const Bytes note = message->notes.find(NoteTag::view); !note.empty()) {
      note_bytes_ += static_cast<double>(note.size() + Notes::kOverhead);
    }
    if (!view_message_in(message)) return;
    ++datagrams_;
    bytes_[from] += static_cast<double>(t.datagram.size());
    bytes_[to] += static_cast<double>(t.datagram.size());
  }

  void report(const Stage& stage, RunResult& out) override {
    if (phase_ == Phase::measured) count_at_end(stage);  // interrupted
    int removed_most = 0;
    for (const auto& [member, times] : removals_) removed_most = std::max(removed_most, times);
    const auto changes = static_cast<double>(changes_.size());
    out.figures["view_changes"] = changes;
    out.figures["view_sizes"] = static_cast<double>(sizes_.size());
    out.figures["view_removed"] = static_cast<double>(removals_.size());
    out.figures["view_removed_times"] = removed_most;
    out.figures["view_false_removals"] = false_removals_;
    out.figures["view_faulty_members"] = faulty_;
    out.figures["view_missing_members"] = missing_;
    out.figures["view_lagging_members"] = lagging_;
    out.figures["view_datagrams"] = datagrams_;
    const double periods = member_seconds_ / seconds_of(stage.scenario.cluster.config.probe_interval);
    if (periods > 0) out.figures["view_note_bytes"] = note_bytes_ / periods;
    std::vector<double> spreads, of_voters, of_others;
    for (const auto& [number, change] : changes_) spreads.push_back(seconds_of(change.last - change.first));
    for (const auto& [member, bytes] : bytes_) {
      if (changes_.empty() || !stage.cast.is_honest(member) || stage.cast[member].at_fault) continue;
      (voters_.contains(stage.world.id(member)) ? of_voters : of_others).push_back(bytes / changes);
    }
    put_samples(out, "view_spread_s", std::move(spreads));
    put_samples(out, "view_removal_s", removal_seconds_);
    put_samples(out, "view_voter_bytes", std::move(of_voters));
    put_samples(out, "view_nonvoter_bytes", std::move(of_others));
  }

 private:
  struct Change {
    Instant first, last;
  };

  void on_change(const Stage& stage, const AgreedView& view) {
    changes_[view.number] = {stage.world.now(), stage.world.now()};
    if (const ViewPtr before = history_.before(view)) {
      for (const ViewVoter& voter : before->voters) voters_.insert(voter.id);
    }
    for (const World::Index member : history_.removed_by(stage.world, view)) {
      const Cast::Role& role = stage.cast[member];
      ++removals_[member];
      if (role.stopped_at && !role.left) removal_seconds_.push_back(seconds_of(stage.world.now() - *role.stopped_at));
      if (is_healthy(role) && !look_into(stage.world, member).leaving) ++false_removals_;
    }
  }

  static bool is_healthy(const Cast::Role& role) {
    return role.running && !role.byzantine && !role.at_fault && !role.revoked;
  }

  void count_at_end(const Stage& stage) {
    const ViewPtr newest = history_.newest();
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      const bool is_in = newest && newest->find(stage.world.id(i)) != nullptr;
      if (is_in && stage.cast[i].at_fault) ++faulty_;
      if (!is_healthy(stage.cast[i])) continue;
      if (!is_in) ++missing_;
      const ViewPtr held = view_of(stage.world, i);
      if (!held || !newest || held->digest != newest->digest) ++lagging_;
    }
  }

  Phase phase_ = Phase::warm_up;
  ViewHistory history_;
  OwnFrame frame_;
  std::set<std::size_t> sizes_;
  std::set<NodeId> voters_;  // of any view change
  std::map<ViewNumber, Change> changes_;
  std::map<World::Index, int> removals_;
  std::map<World::Index, double> bytes_;  // sent and received
  std::vector<double> removal_seconds_;
  double false_removals_ = 0, faulty_ = 0, missing_ = 0, lagging_ = 0;
  double datagrams_ = 0, note_bytes_ = 0, member_seconds_ = 0;
};

}  // namespace

std::unique_ptr<Measure> view_changes_measure() { return std::make_unique<ViewChanges>(); }

}  // namespace quorumor::sim
