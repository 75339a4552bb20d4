// The promises of a succession (docs/protocol/succession.md). `liveness` checks that every listed member enters the new
// term.
#include "services/views/chain/ownership.h"
#include "services/views/view_notices.h"
#include "sim/cast/inspect.h"
#include "sim/cast/view_watch.h"
#include "sim/check/parts.h"
#include "sim/world/authority_thief.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class TermChecker : public Checker {
 public:
  explicit TermChecker(SharedPtr shared) : shared_(std::move(shared)) {}

 protected:
  void complain(const Stage& stage, World::Index reader, World::Index subject, const std::string& what) {
    violated(stage, name_of(stage, reader) + " " + what, shared_->trace.window(stage, reader, subject));
  }

 private:
  SharedPtr shared_;
};

// A member of a later term holds no machine, key or name of a thief, shares no cluster key with it, and does not give
// it the order's list.
class ThiefShutOut final : public TermChecker {
 public:
  using TermChecker::TermChecker;
  std::string_view promise() const noexcept override { return "thief-shut-out"; }

  void on_action(const Stage& stage, const std::string& what, World::Index) override {
    if (what == kListLeaked) violated(stage, "a member has sent the order's list to the thief", {});
  }

  void on_phase(const Stage& stage, Phase) override { on_second(stage); }

  void on_second(const Stage& stage) override {
    if (stage.cast.stolen_term() == 0) return;
    std::vector<World::Index> thieves;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (stage.cast[i].is_thief) thieves.push_back(i);
    }
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!stage.cast.is_honest(i) || !stage.world.is_running(i) || reported_.contains(i)) continue;
      const auto gain = find_thief_gain(stage.world, thieves, i);
      if (!gain) continue;
      reported_.insert(i);
      complain(stage, i, i, *gain + " in term " + std::to_string(stage.world.term_of(i)));
    }
  }

 private:
  std::set<World::Index> reported_;
};

// A planned succession in a calm cluster reports no member as failed or gone, and keeps the leader. This is about the
// processes that ran at the order, until the next fault. The next operation may change the leader.
class PlannedUnnoticed final : public TermChecker {
 public:
  using TermChecker::TermChecker;
  std::string_view promise() const noexcept override { return "planned-unnoticed"; }

  void on_action(const Stage& stage, const std::string& what, World::Index) override {
    if (what.starts_with("operation: ")) leader_.reset();
    if (what != kPlannedOrder) return;
    ordered_at_ = stage.world.now();
    ViewPtr newest;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      const ViewPtr held = view_of(stage.world, i);
      if (held && (!newest || held->number > newest->number)) newest = held;
    }
    leader_ = newest ? stage.world.find(leader_of(*newest)->id) : std::nullopt;
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (!ordered_at_ || !stage.cast.is_calm_since(*ordered_at_) || !has_stayed(stage, r.node)) return;
    if (r.at > *ordered_at_ + kWatchedPeriods * stage.scenario.cluster.config.probe_interval) return;
    if (const NewView* const news = new_view_in(r.event)) return check_leader(stage, r.node, *news->view);
    if (!tells_loss(r.event.kind)) return;
    const auto subject = stage.world.find(r.event.id);
    if (!subject || !has_stayed(stage, *subject)) return;
    if (look_into(stage.world, *subject).generation != r.event.generation) return;
    complain(stage, r.node, *subject,
             "reports " + name_of(stage, *subject) + " as " + to_string(r.event.kind) + " in a planned succession");
  }

 private:
  static constexpr int kWatchedPeriods = 60;  // the 30 for which members are awaited, and the time to detect a failure

  static bool tells_loss(Event::Kind kind) {
    return kind == Event::Kind::member_failed || kind == Event::Kind::member_forgotten ||
           state_told_by(kind) > MemberState::suspect;
  }

  bool has_stayed(const Stage& stage, World::Index node) const {
    return stage.cast.is_reader(node) && stage.world.is_running(node) && stage.cast[node].started_at <= ordered_at_ &&
           !look_into(stage.world, node).leaving;
  }

  void check_leader(const Stage& stage, World::Index reader, const AgreedView& view) {
    if (!leader_ || stage.world.term_of(reader) != stage.world.term() || !has_stayed(stage, *leader_)) return;
    if (leader_of(view)->id == stage.world.id(*leader_)) return;
    complain(stage, reader, *leader_,
             "holds view " + to_string(view.number) + ", which " + name_of(stage, *leader_) + " no longer leads");
  }

  std::optional<Instant> ordered_at_;
  std::optional<World::Index> leader_;
};

// Every fencing token of a term is above all those that members have seen in earlier terms, also under a thief.
class TokensRise final : public TermChecker {
 public:
  using TermChecker::TermChecker;
  std::string_view promise() const noexcept override { return "tokens-rise"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    const NewView* const news = new_view_in(r.event);
    if (news == nullptr || stage.cast[r.node].byzantine) return;
    const ViewNumber number = news->view->number;
    const std::uint32_t term = look_into(stage.world, r.node).authorities.term().number;
    Seen& own = seen_.try_emplace(term, Seen{number, number}).first->second;
    own = {std::min(own.least, number), std::max(own.most, number)};
    for (const auto& entry : seen_) {
      const ViewNumber other = entry.first < term ? entry.second.most : entry.second.least;
      if (entry.first == term || (entry.first < term ? other < number : number < other)) continue;
      complain(stage, r.node, r.node,
               "holds view " + to_string(number) + " in term " + std::to_string(term) + ", and term " +
                   std::to_string(entry.first) + " had view " + to_string(other));
    }
  }

 private:
  struct Seen {
    ViewNumber least, most;
  };
  std::map<std::uint32_t, Seen> seen_;  // by term
};

}  // namespace

std::vector<std::unique_ptr<Checker>> term_checkers(const SharedPtr& shared) {
  std::vector<std::unique_ptr<Checker>> out;
  out.push_back(std::make_unique<ThiefShutOut>(shared));
  out.push_back(std::make_unique<PlannedUnnoticed>(shared));
  out.push_back(std::make_unique<TokensRise>(shared));
  return out;
}

}  // namespace quorumor::sim
