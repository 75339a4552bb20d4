// The promises about time of views and names. The first three hold while the running voters of the newest view are a
// quorum, hold that view, and are in touch with each other (in_touch.h).
//
// failover-in-time: the view drops a stopped member that all these voters know to be gone.
// rounds-end: a voter becomes idle again, although its change is refused.
// scopes-led: each role and zone of a member that is in touch with the voters has a leader.
// one-holder: members that are in touch with two of one name agree which of them holds it.
#include "membership/parts/services/cluster_features.h"
#include "services/crashes/crashes.h"
#include "services/views/chain/ownership.h"
#include "services/views/view_roles.h"
#include "services/views/views.h"
#include "sim/cast/inspect.h"
#include "sim/cast/lost_roles.h"
#include "sim/cast/view_watch.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::sim {
namespace {

using Indices = std::vector<World::Index>;

struct Electorate {
  ViewPtr view;
  Indices voters;  // that run
};

// Without a look at the links, which costs more.
std::optional<Electorate> find_electorate(const Stage& stage) {
  Electorate out;
  for (World::Index i = 0; i < stage.cast.size(); ++i) {
    const ViewPtr held = stage.cast.is_reader(i) ? view_of(stage.world, i) : nullptr;
    if (held && (!out.view || held->number > out.view->number)) out.view = held;
  }
  if (!out.view) return std::nullopt;
  for (const ViewVoter& voter : out.view->voters) {
    const auto machine = stage.world.find(voter.id);
    if (!machine || !stage.world.is_running(*machine)) continue;
    const ViewPtr held = view_of(stage.world, *machine);
    const bool has_disk = stage.world.disk(*machine).fault() == Disk::Fault::none;
    if (!held || held->digest != out.view->digest || has_lost_votes(stage.world, *machine) || !has_disk) return {};
    out.voters.push_back(*machine);
  }
  return out.voters.size() >= least_safe_quorum(*out.view) ? std::optional(out) : std::nullopt;
}

bool is_in_touch_with(const Stage& stage, World::Index member, const Indices& others) {
  const Indices peers = InTouch(stage, member).remaining(stage);
  const auto is_peer = [&](World::Index i) { return i == member || std::ranges::binary_search(peers, i); };
  return !peers.empty() && std::ranges::all_of(others, is_peer);
}

bool are_in_touch(const Stage& stage, const Indices& members) {
  return std::ranges::all_of(members, [&](World::Index i) { return is_in_touch_with(stage, i, members); });
}

// Reports a member about which something is due in every second of its limit.
class Overdue : public Checker {
 public:
  explicit Overdue(SharedPtr shared) : shared_(std::move(shared)) {}

  void on_second(const Stage& stage) override {
    before_ = std::exchange(since_, {});
    look(stage);
  }

 protected:
  virtual void look(const Stage& stage) = 0;

  void note_due(const Stage& stage, World::Index member, int periods, const std::string& what) {
    const Instant now = stage.world.now(), since = before_.try_emplace({member, periods}, now).first->second;
    since_[{member, periods}] = since;
    const Duration limit = std::max<Duration>(periods * stage.scenario.cluster.config.probe_interval, 2s);
    if (now - since < limit || !reported_.insert(member).second) return;
    violated(stage, name_of(stage, member) + " " + what + " for " + std::to_string(periods) + " periods",
             shared_->trace.window(stage, member, member));
  }

 private:
  SharedPtr shared_;
  std::map<std::pair<World::Index, int>, Instant> before_, since_;
  std::set<World::Index> reported_;
};

class FailoverInTime final : public Overdue {
 public:
  using Overdue::Overdue;
  std::string_view promise() const noexcept override { return "failover-in-time"; }

 private:
  static constexpr int kAfterCrash = 5, kAfterLoss = 25;

  void look(const Stage& stage) override {
    const auto e = find_electorate(stage);
    if (!e) return;
    Indices stopped;
    for (const ViewMember& member : e->view->members) {
      const auto machine = stage.world.find(member.id);
      if (machine && !stage.world.is_running(*machine)) stopped.push_back(*machine);
    }
    if (stopped.empty() || stopped.size() == e->view->members.size() || !in_force(are_in_touch(stage, e->voters)))
      return;
    for (const World::Index gone : stopped) {
      bool is_gone = true, has_crashed = stopped.size() == 1;
      for (const World::Index voter : e->voters) {
        const NodeParts& state = look_into(stage.world, voter);
        const Member* const held = state.table.find(stage.world.id(gone));
        const bool is_named = e->view->voting == Voting::named;
        is_gone = is_gone && held != nullptr && (held->state == MemberState::dead || (is_named && held->is_failed()));
        has_crashed = has_crashed && held != nullptr && state.services.get<Crashes>().has_crashed(*held);
      }
      if (has_crashed) note_due(stage, gone, kAfterCrash, "has failed early at all voters, and stays in the view");
      if (is_gone) note_due(stage, gone, kAfterLoss, "is gone at all voters, and stays in the view");
    }
  }
};

class ScopesLed final : public Overdue {
 public:
  using Overdue::Overdue;
  std::string_view promise() const noexcept override { return "scopes-led"; }

 private:
  static constexpr int kPeriods = 15;

  void look(const Stage& stage) override {
    const auto e = find_electorate(stage);
    for (World::Index i = 0; e && i < stage.cast.size(); ++i) {
      if (!stage.cast.is_reader(i) || !stage.world.is_running(i) || e->view->find(stage.world.id(i)) != nullptr)
        continue;
      const Member& self = *look_into(stage.world, i).self;
      if (self.superseded || has_retired(self)) continue;
      Credential credential = self.credential->whole();
      std::erase_if(credential.roles, [&](const std::string& role) {
        return std::ranges::any_of(e->voters, [&](World::Index v) { return knows_role_lost(stage.world, v, i, role); });
      });
      const auto lacks_leader = [&](const std::string& role) {
        return leader_of(*e->view, {role, {}}) == nullptr || leader_of(*e->view, {role, credential.zone}) == nullptr;
      };
      if (!lacks_leader({}) && std::ranges::none_of(credential.roles, lacks_leader)) continue;
      if (in_force(is_in_touch_with(stage, i, e->voters) && are_in_touch(stage, e->voters)))
        note_due(stage, i, kPeriods, "answers, and one of its scopes has no leader");
    }
  }
};

class OneHolder final : public Overdue {
 public:
  using Overdue::Overdue;
  std::string_view promise() const noexcept override { return "one-holder"; }

 private:
  static constexpr int kPeriods = 8;

  void look(const Stage& stage) override {
    std::map<std::string, World::Index> first;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!stage.cast.is_reader(i) || !stage.world.is_running(i)) continue;
      const auto [other, is_new] = first.try_emplace(stage.world.credential(i).credential.name, i);
      if (!is_new && !stage.scenario.cluster.shared_secret && are_split(stage, other->second, i))
        note_due(stage, i, kPeriods, "has a namesake, and members have not had one holder");
    }
  }

  bool are_split(const Stage& stage, World::Index a, World::Index b) {
    std::set<std::pair<bool, bool>> opinions;
    for (const World::Index reader : InTouch(stage, a).remaining(stage)) {
      if (!is_in_touch_with(stage, reader, {a, b})) continue;
      opinions.emplace(held_by(stage.world, reader, stage.world.id(a))->superseded,
                       held_by(stage.world, reader, stage.world.id(b))->superseded);
    }
    in_force(!opinions.empty());
    return opinions.size() > 1 || opinions.contains({false, false});
  }
};

class RoundsEnd final : public Checker {
 public:
  explicit RoundsEnd(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "rounds-end"; }

  void on_second(const Stage& stage) override {
    const auto e = find_electorate(stage);
    const auto voting = [&](World::Index i) {
      return look_into(stage.world, i).services.get<quorumor::Views>().voter();
    };
    const auto is_busy = [&](World::Index i) { return voting(i) != nullptr && voting(i)->is_deciding(); };
    if (!e || !std::ranges::all_of(e->voters, is_busy) || !in_force(are_in_touch(stage, e->voters)))
      return busy_since_.reset();
    const World::Index voter = e->voters.front();
    const std::pair now{e->view->number, voting(voter)->state().round};
    if (!busy_since_ || busy_since_->first != now.first) busy_since_ = now;
    if (now.second <= busy_since_->second + 6 * e->view->voters.size() + 6) return;
    violated(stage,
             name_of(stage, voter) + " has voted from round " + std::to_string(busy_since_->second) + " to round " +
                 std::to_string(now.second) + " without a pause",
             shared_->trace.window(stage, voter, voter));
    busy_since_.reset();
  }

 private:
  SharedPtr shared_;
  std::optional<std::pair<ViewNumber, agreement::Round>> busy_since_;
};

}  // namespace

std::vector<std::unique_ptr<Checker>> time_checkers(const SharedPtr& shared) {
  std::vector<std::unique_ptr<Checker>> out;
  out.push_back(std::make_unique<FailoverInTime>(shared));
  out.push_back(std::make_unique<RoundsEnd>(shared));
  out.push_back(std::make_unique<ScopesLed>(shared));
  out.push_back(std::make_unique<OneHolder>(shared));
  return out;
}

}  // namespace quorumor::sim
