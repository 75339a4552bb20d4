// The promises of a succession (docs/protocol/authority.md). `liveness` checks that every listed member enters the new
// term.
#include "services/succession/terms.h"
#include "membership/parts/services/cluster_features.h"
#include "services/succession/operations.h"
#include "services/succession/order/succession.h"
#include "services/views/chain/ownership.h"
#include "services/views/chain/view_order.h"
#include "services/views/view_notices.h"
#include "sim/cast/inspect.h"
#include "sim/cast/view_watch.h"
#include "sim/check/parts.h"
#include "sim/world/authority_thief.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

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
      in_force();
      const auto gain = find_thief_gain(stage.world, thieves, i);
      if (!gain) continue;
      reported_.insert(i);
      complain(stage, i, i, *gain + " in term " + std::to_string(stage.world.term_of(i)));
    }
  }

 private:
  std::set<World::Index> reported_;
};

// A planned succession in a calm cluster reports no member as failed or gone, and keeps the leader of its proposal.
// This is about the processes that ran at the order, until the next fault. The next operation may change the leader.
class PlannedUnnoticed final : public TermChecker {
 public:
  using TermChecker::TermChecker;
  std::string_view promise() const noexcept override { return "planned-unnoticed"; }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what.starts_with("operation: ")) leader_.reset();
    if (what == "proposes") proposed_ = view_of(stage.world, node);
    if (what != kPlannedOrder) return;
    ordered_at_ = stage.world.now();
    in_force(stage.cast.is_calm_since(stage.world.now()));
    ViewPtr newest;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      const ViewPtr held = view_of(stage.world, i);
      if (held && (!newest || held->number > newest->number)) newest = held;
    }
    if (node != World::kNobody) newest = proposed_;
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
  ViewPtr proposed_;
  std::optional<World::Index> leader_;
};

// A planned order that `apply` accepts keeps the voters, f, features and roles that its node holds.
class NothingUndone final : public TermChecker {
 public:
  using TermChecker::TermChecker;
  std::string_view promise() const noexcept override { return "nothing-undone"; }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what == kVoterDropped) complain(stage, node, node, what);
    if (what != kPlannedOrder || !in_force(node != World::kNobody)) return;
    if (const auto loss = find_loss(stage.world, node)) complain(stage, node, node, "accepts an order that " + *loss);
  }

 private:
  static std::optional<std::string> find_loss(const World& world, World::Index node) {
    const NodeParts& state = look_into(world, node);
    const Succession& order = world.order();
    if (!has_all(order.term().features | kVoters, cluster_features(state))) return "switches a feature off";
    std::set<NodeId> running;
    for (const Member* const member : state.table.all()) {
      const Credential held = member->credential->whole();
      const Succession::Listed* const listed = order.find(held.id, held.identity);
      if (member->is_live() && !member->is_failed()) running.insert(held.id);
      if (listed == nullptr && running.contains(held.id)) return "cuts off " + held.name;
      if (listed == nullptr) continue;
      if (member->state == MemberState::evicted) return "readmits " + held.name;
      const Credential next = decode_credential(content_of(listed->record)).value();
      if (held.serial >= next.serial && held.roles != next.roles) return "changes the roles of " + held.name;
    }
    const ViewPtr held = view_of(world, node);
    if (!held) return std::nullopt;
    const auto first = decode_view_order(order.first_view());
    if (!first || first->view->voters != held->voters) return "changes the voters";
    if (first->view->tolerated != held->tolerated) return "changes f";
    const auto runs = [&](const ViewVoter& voter) { return running.contains(voter.id); };
    if (std::cmp_less(std::ranges::count_if(held->voters, runs), least_safe_quorum(*held))) return "has no quorum";
    return std::nullopt;
  }
};

// A member that has evicted a revoked machine keeps it out in later terms, and fails `check` until the new authority
// has revoked it too. If all members have evicted it, it gets no key of a later term. A member may forget an eviction
// with its disk, or in a crash soon after it.
class BansHold final : public TermChecker {
 public:
  using TermChecker::TermChecker;
  std::string_view promise() const noexcept override { return "bans-hold"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    const auto subject = evicted_by(stage, r.event);
    if (!subject || !stage.cast[*subject].revoked || !stage.cast.is_honest(r.node)) return;
    evictions_[r.node].try_emplace(*subject, Eviction{stage.world.term_of(r.node)});
  }

  void on_action(const Stage&, const std::string& what, World::Index node) override {
    if (what == "restore" || what == "wipe") evictions_.erase(node);
    if (what != "crash" && what != "left") return;
    std::erase_if(evictions_[node], [](const auto& entry) { return entry.second.seconds < kWrittenAfter; });
  }

  void on_second(const Stage& stage) override {
    const World& world = stage.world;
    for (auto& [reader, evictions] : evictions_) {
      if (!stage.cast.is_reader(reader)) continue;
      for (auto& entry : evictions) entry.second.seconds += world.disk(reader).fault() == Disk::Fault::none ? 1 : 0;
    }
    for (World::Index i = 0; world.term() > 1 && i < stage.cast.size(); ++i) {
      if (stage.cast[i].revoked && world.is_listed(i, world.term()) && !reported_.contains(i)) check(stage, i);
    }
  }

 private:
  static constexpr unsigned kWrittenAfter = 3;
  struct Eviction {
    std::uint32_t term = 0;
    unsigned seconds = 0;  // for which the member has run since, with a working disk
  };

  void check(const Stage& stage, World::Index subject) {
    const World& world = stage.world;
    bool is_banned_by_all = true;
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (reader == subject || world.term_of(reader) != world.term()) continue;
      const auto eviction = evictions_[reader].find(subject);
      const bool bans = eviction != evictions_[reader].end() && eviction->second.term < world.term();
      is_banned_by_all = is_banned_by_all && bans;
      if (!stage.cast.is_reader(reader) || !world.is_running(reader) || !in_force(bans)) continue;
      const MemberState state = stage.world.state_of(subject, reader);
      const bool is_revoked = world.peek(reader).verdicts().revoked_through(world.id(subject)) != Serial{};
      if (state != MemberState::evicted && state != MemberState::unknown) {
        report(stage, reader, subject, "takes back the evicted " + name_of(stage, subject));
      } else if (!is_revoked && !world.peek(reader).read(GetTerm{}).reason) {
        report(stage, reader, subject, "passes `check`, although the order lists " + name_of(stage, subject));
      }
    }
    if (!is_banned_by_all || !world.is_running(subject) || world.term_of(subject) != world.term()) return;
    if (world.peek(subject).ring().newest_with_key() != nullptr) report(stage, subject, subject, "gets the new key");
  }

  void report(const Stage& stage, World::Index reader, World::Index subject, const std::string& what) {
    reported_.insert(subject);
    complain(stage, reader, subject, what);
  }

  std::map<World::Index, std::map<World::Index, Eviction>> evictions_;  // by reader and subject
  std::set<World::Index> reported_;
};

// A process with the setting `root` enters only a term in whose chain enough keys of that root have signed an order.
class PinsHold final : public TermChecker {
 public:
  using TermChecker::TermChecker;
  std::string_view promise() const noexcept override { return "pins-hold"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind != kTermNotice || !stage.cast.is_honest(r.node)) return;
    const auto& pin = stage.world.pinned_root(r.node);
    const SuccessionPtr& order = stage.world.peek(r.node).services().get<Terms>().present();
    if (!pin || !order) return;
    in_force();
    if (has_signed(order->head(), *pin)) return;
    complain(stage, r.node, r.node,
             "enters term " + std::to_string(order->term().number) + " without an order of the root that it pins");
  }

 private:
  static bool has_signed(const SuccessionHead& head, const Digest& pin) {
    return std::ranges::any_of(head.orders, [&](const SuccessionOrder& order) {
      const Root& root = head.term(order.term.number - 1).root;
      const auto is_genuine = [&](const RootSignature& one) {
        return verify(root.keys[one.key], SignDomain::succession, head.cluster(), order.content(), one.signature);
      };
      return root.fingerprint() == pin && std::ranges::count_if(order.signatures, is_genuine) >= root.threshold;
    });
  }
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
    in_force();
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
  out.push_back(std::make_unique<NothingUndone>(shared));
  out.push_back(std::make_unique<BansHold>(shared));
  out.push_back(std::make_unique<PinsHold>(shared));
  out.push_back(std::make_unique<TokensRise>(shared));
  return out;
}

}  // namespace quorumor::sim
