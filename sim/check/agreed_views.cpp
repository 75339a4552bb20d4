// The promises of agreed views that members' events show. Nothing is promised once a view has had more faulty voters
// than it tolerates (ViewHistory::is_within_bounds).
#include "services/views/view_limits.h"
#include "services/views/view_notices.h"
#include "services/views/view_roles.h"
#include "sim/cast/inspect.h"
#include "sim/cast/view_watch.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class ViewChecker : public Checker {
 public:
  explicit ViewChecker(SharedPtr shared) : shared_(std::move(shared)) {}
  void on_phase(const Stage&, Phase phase) override { history_.on_phase(phase); }

 protected:
  void complain(const Stage& stage, World::Index reader, World::Index subject, std::string what) {
    violated(stage, std::move(what), shared_->trace.window(stage, reader, subject));
  }

  ViewHistory history_;

 private:
  SharedPtr shared_;
};

// No two honest members hold different views under one number, and no process goes back to an earlier number.
class OneView final : public ViewChecker {
 public:
  using ViewChecker::ViewChecker;
  std::string_view promise() const noexcept override { return "one-view"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind != kViewNotice || !stage.cast.is_honest(r.node)) return;
    const AgreedView& view = *r.event.details<NewView>().view;
    const std::string holds = name_of(stage, r.node) + " holds view " + to_string(view.number);
    if (const ViewPtr& before = r.event.details<NewView>().before; before && before->number >= view.number) {
      complain(stage, r.node, r.node, holds + " after " + to_string(before->number));
    }
    if (history_.note(stage, r)) first_holders_[view.number] = r.node;
    if (!in_force(history_.is_within_bounds(stage, {view.number.era, view.number.count - 1}))) return;
    if (history_.find(view.number)->digest == view.digest) return;
    const World::Index other = first_holders_[view.number];
    complain(stage, r.node, other, holds + ", but " + name_of(stage, other) + " had another view under that number");
  }

 private:
  std::map<ViewNumber, World::Index> first_holders_;
};

// An application hears only of views that were current at some time since its process started. A view is out of date
// once a quorum of its voters hold a later one: then every quorum that could confirm it has an honest voter that knows.
class CurrentViews final : public ViewChecker {
 public:
  using ViewChecker::ViewChecker;
  std::string_view promise() const noexcept override { return "current-views"; }

  void on_action(const Stage&, const std::string& what, World::Index node) override {
    if (what == "restore") restored_.insert(node);
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind != kViewNotice || !stage.cast.is_honest(r.node)) return;
    history_.note(stage, r);
    const AgreedView& view = *r.event.details<NewView>().view;
    auto& held = held_since_[r.node];
    held.erase(held.upper_bound(view.number), held.end());  // a disk has lost them
    held.try_emplace(view.number, r.at);
    if (r.event.is_unconfirmed) return;
    // The manual's exception: a node that is restored to a view in which it is the only voter decides the next again.
    const ViewPtr& before = r.event.details<NewView>().before;
    const bool decided_alone = before && before->voters.size() == 1 && before->voters[0].id == stage.world.id(r.node);
    if (decided_alone && restored_.contains(r.node)) return void(in_force(false));
    if (before) restored_.erase(r.node);  // it has reached the others
    if (!in_force(history_.is_within_bounds(stage, view.number))) return;
    const Instant started = stage.cast[r.node].started_at.value_or(r.at);
    const auto had_moved_on = [&](const ViewVoter& voter) {
      const auto& views = held_since_[stage.world.find(voter.id).value_or(World::kNobody)];
      const auto later = views.upper_bound(view.number);
      return later != views.end() && later->second < started;
    };
    if (static_cast<std::size_t>(std::ranges::count_if(view.voters, had_moved_on)) < least_safe_quorum(view)) return;
    complain(stage, r.node, r.node,
             name_of(stage, r.node) + " tells its application of view " + to_string(view.number) +
                 ", which was out of date before the process started");
  }

 private:
  std::map<World::Index, std::map<ViewNumber, Instant>> held_since_;
  std::set<World::Index> restored_;
};

// No honest, reachable member is removed. A member counts as reachable unless a fault has touched it in this run, or
// the voters that lie or may have lost its answers could be a quorum. It counts as reachable again once it and a
// quorum of the voters have been in touch (in_touch.h) for as long as accusations count.
class NoFalseRemoval final : public ViewChecker {
 public:
  static constexpr std::uint32_t kHarmlessLossPpm = 20'000;

  using ViewChecker::ViewChecker;
  std::string_view promise() const noexcept override { return "no-false-removal"; }

  void on_action(const Stage&, const std::string& what, World::Index node) override {
    if (what == "leave" || what == "retire-voter") leavers_.push_back(node);
  }

  // Every removal that is judged is a violation, so the coverage is sampled: one member each second.
  void on_second(const Stage& stage) override {
    const ViewPtr view = history_.newest();
    if (!view) return;
    const auto member = stage.world.find(view->members[++samples_ % view->members.size()].id);
    if (!member || !stage.cast.is_reader(*member)) return;
    if (!is_with_quorum(stage, *view, *member)) in_touch_.insert_or_assign(*member, InTouch(stage, *member));
    in_force(is_reachable(stage, *view, *member) && history_.is_within_bounds(stage, view->number));
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (!history_.note(stage, r)) return;
    const AgreedView& view = *r.event.details<NewView>().view;
    for (const World::Index member : history_.removed_by(stage.world, view)) {
      const ViewPtr before = history_.before(view);
      if (!is_reachable(stage, *before, member) || !history_.is_within_bounds(stage, before->number)) continue;
      complain(stage, r.node, member,
               "view " + to_string(view.number) + " removes " + name_of(stage, member) +
                   ", which is honest and reachable");
    }
  }

 private:
  static constexpr int kEvidencePeriods = 60;
  static constexpr std::uint64_t kSlowUplinkKbit = 1000;

  // Ever since its entry in `in_touch_`.
  bool is_with_quorum(const Stage& stage, const AgreedView& view, World::Index member) const {
    const auto found = in_touch_.find(member);
    std::vector<World::Index> peers =
        found != in_touch_.end() ? found->second.remaining(stage) : std::vector<World::Index>();
    if (peers.empty()) return false;
    const Member& self = *look_into(stage.world, member).self;
    if (self.superseded || has_retired(self) || !is_direct(stage.world, member)) return false;
    peers.push_back(member);
    const auto votes = [&](World::Index i) {
      return view.voter_index(stage.world.id(i)) && is_direct(stage.world, i) &&
             stage.world.disk(i).fault() == Disk::Fault::none && (i == member || is_good_link(stage, i, member));
    };
    return static_cast<std::size_t>(std::ranges::count_if(peers, votes)) >= least_safe_quorum(view);
  }

  bool is_reachable(const Stage& stage, const AgreedView& view, World::Index member) const {
    const Instant evidence_from = stage.world.now() - kEvidencePeriods * stage.scenario.cluster.config.probe_interval;
    if (is_with_quorum(stage, view, member) && in_touch_.at(member).since() <= evidence_from) return true;
    if (is_on_ruled_out_link(stage, member, evidence_from)) return false;
    const auto attacks_paths = [](const AdversaryPart& part) { return part.behaviour.starts_with("path-"); };
    if (std::ranges::any_of(stage.scenario.adversaries, attacks_paths)) return false;
    if (!is_untouched(stage, member) || std::ranges::count(leavers_, member) > 0) return false;
    const auto may_accuse = [&](const ViewVoter& voter) {
      const auto machine = stage.world.find(voter.id);
      return !machine || !is_untouched(stage, *machine) || !is_good_link(stage, *machine, member);
    };
    return static_cast<std::size_t>(std::ranges::count_if(view.voters, may_accuse)) < least_safe_quorum(view);
  }

  // The manual rules out the preset `local` on a slow uplink. A member counts as reachable there unless the queue of
  // its own uplink has really delayed its answers by more than a probe timeout.
  static bool is_on_ruled_out_link(const Stage& stage, World::Index member, Instant since) {
    const Scenario& s = stage.scenario;
    return s.uplink_queue && s.uplink_kbit <= kSlowUplinkKbit &&
           s.cluster.config.probe_interval <= Config::local().probe_interval &&
           stage.world.congested_until(member) > since;
  }

  static bool is_direct(const World& world, World::Index node) {
    return !world.router_of(node) && world.ports(node) == Ports{} && !world.readdressed_at(node);
  }

  static bool is_untouched(const Stage& stage, World::Index node) {
    const Cast::Role& role = stage.cast[node];
    return is_direct(stage.world, node) && !role.byzantine && !role.disturbed && !role.revoked;
  }

  static bool is_good_link(const Stage& stage, World::Index a, World::Index b) {
    const NetworkModel::Link there = stage.world.network().link(a, b), back = stage.world.network().link(b, a);
    const Duration held_back = stage.scenario.network.reorder_delay.value_or(Duration{});
    const Duration round_trip = there.latency.most + back.latency.most + 2 * held_back;
    // Healing has removed the loss of [network] from the links.
    const std::uint32_t loss = std::max({there.loss_ppm, back.loss_ppm, stage.scenario.network.loss_ppm.value_or(0)});
    return loss <= kHarmlessLossPpm && round_trip < stage.scenario.cluster.config.probe_timeout;
  }

  std::vector<World::Index> leavers_;
  std::map<World::Index, InTouch> in_touch_;
  std::size_t samples_ = 0;
};

// After healing, and if a quorum of the newest view's voters is honest and runs: all honest members hold that view, it
// contains each of them, and it contains no member that all of them know to be gone.
class ViewsCatchUp final : public ViewChecker {
 public:
  static constexpr Duration kReturn = 45s;  // after the quarantine

  using ViewChecker::ViewChecker;
  std::string_view promise() const noexcept override { return "views-catch-up"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (!history_.note(stage, r)) return;
    for (const World::Index member : history_.removed_by(stage.world, *r.event.details<NewView>().view)) {
      // A signed leave brings no quarantine, unless a fault has kept it from the voters.
      const Cast::Role& role = stage.cast[member];
      const bool has_left = role.left || (role.running && look_into(stage.world, member).leaving);
      if (!has_left || role.disturbed) ++removals_[member];
    }
  }

  void on_phase(const Stage& stage, Phase phase) override {
    ViewChecker::on_phase(stage, phase);
    if (phase == Phase::healed) caught_up_at_ = stage.world.now();
    if (phase != Phase::over || !caught_up_at_) return;
    if (const ViewPtr last = history_.newest())
      in_force(has_quorum(stage, *last) && history_.is_within_bounds(stage, last->number));
    const auto lag = find_lag(stage);
    if (!lag || stage.world.now() - *caught_up_at_ < liveness_limit(stage) - 2s) return;
    complain(stage, lag->member, lag->member, name_of(stage, lag->member) + " " + lag->what);
  }

  void on_second(const Stage& stage) override {
    if (caught_up_at_ && !find_lag(stage)) caught_up_at_ = stage.world.now();
  }

  bool is_waiting(const Stage& stage) const override { return find_lag(stage).has_value(); }

 private:
  struct Lag {
    World::Index member = 0;
    std::string what;
  };

  static bool takes_part(const Stage& stage, World::Index node) {
    return stage.cast.is_reader(node) && look_into(stage.world, node).joined;
  }

  // A lying keymaster has stated more members than exist. A node without a view then cannot tell that from an eclipse,
  // so it needs the answer of every member, and declares none dead.
  static bool is_held_up_by_census(const Stage& stage, World::Index node) {
    const NodeParts& state = look_into(stage.world, node);
    const auto is_awaited = [&](const Member* member) {
      const auto machine = stage.world.find(member->id());
      return member->state == MemberState::unreachable && !member->lapsed && machine &&
             !stage.world.is_running(*machine);
    };
    return !view_of(stage.world, node) && !state.census.may_judge() && state.census.stated() > stage.world.size() &&
           std::ranges::any_of(state.table.all(), is_awaited);
  }

  std::optional<Lag> find_lag(const Stage& stage) const {
    std::vector<World::Index> readers;
    ViewPtr newest;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!takes_part(stage, i) || is_held_up_by_census(stage, i)) continue;
      readers.push_back(i);
      const ViewPtr held = view_of(stage.world, i);
      if (held && (!newest || held->number > newest->number)) newest = held;
    }
    if (!newest || !has_quorum(stage, *newest) || !history_.is_within_bounds(stage, newest->number))
      return std::nullopt;
    const std::string view = "view " + to_string(newest->number);
    for (const World::Index i : readers) {
      const ViewPtr held = view_of(stage.world, i);
      if (!held || held->number != newest->number) {
        return Lag{i, "holds " + (held ? "view " + to_string(held->number) : "no view") + ", and others hold " + view};
      }
      if (newest->find(stage.world.id(i)) == nullptr && is_due_back(stage, i))
        return Lag{i, "runs, but is not in " + view};
    }
    for (const ViewMember& member : newest->members) {
      const auto i = stage.world.find(member.id);
      if (i && is_gone(stage, readers, *i)) return Lag{*i, "is gone, but is still in " + view};
    }
    return std::nullopt;
  }

  static bool has_quorum(const Stage& stage, const AgreedView& view) {
    const auto votes = [&](const ViewVoter& voter) {
      const auto machine = stage.world.find(voter.id);
      return machine && takes_part(stage, *machine) && !has_lost_votes(stage.world, *machine);
    };
    return static_cast<std::size_t>(std::ranges::count_if(view.voters, votes)) >= least_safe_quorum(view);
  }

  bool is_due_back(const Stage& stage, World::Index member) const {
    const auto found = removals_.find(member);
    if (found == removals_.end()) return true;
    return view_quarantine(stage.scenario.cluster.config) * (1 << std::min(found->second - 1, 16)) + kReturn <=
           liveness_limit(stage);
  }

  static bool is_gone(const Stage& stage, const std::vector<World::Index>& readers, World::Index member) {
    return std::ranges::all_of(readers, [&](World::Index reader) {
      const MemberState state = stage.world.state_of(member, reader);
      return state == MemberState::dead || state == MemberState::left || state == MemberState::evicted;
    });
  }

  std::map<World::Index, int> removals_;
  std::optional<Instant> caught_up_at_;  // since healing
};

}  // namespace

std::vector<std::unique_ptr<Checker>> view_checkers(const SharedPtr& shared) {
  std::vector<std::unique_ptr<Checker>> out;
  out.push_back(std::make_unique<OneView>(shared));
  out.push_back(std::make_unique<CurrentViews>(shared));
  out.push_back(std::make_unique<NoFalseRemoval>(shared));
  out.push_back(std::make_unique<ViewsCatchUp>(shared));
  out.push_back(honest_votes_checker(shared));
  return out;
}

}  // namespace quorumor::sim
