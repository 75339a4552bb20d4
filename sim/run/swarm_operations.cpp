// The swarm of operations: a small cluster, a few things that its operator does, and fewer faults than the other swarms
// have. Times are in probe periods, so that a run costs the same with either preset.
#include "services/views/view_limits.h"
#include "sim/adversary/adversary.h"
#include "sim/run/draws.h"
#include "sim/run/swarm_draws.h"

#include <algorithm>
#include <array>
#include <string>

namespace quorumor::sim {
namespace {

using What = Action::What;

constexpr std::size_t kDrawnVotersNodes = 104;    // a few more than kDrawnVotersMin
constexpr std::uint64_t kDrawnVotersEvery = 250;  // seeds

Picks all_members() {
  Picks out;
  out.kind = Picks::Kind::all;
  out.text = "all";
  return out;
}

Picks members_between(std::size_t first, std::size_t last) {
  Picks out;
  out.kind = Picks::Kind::listed;
  out.ranges = {{first, last}};
  out.text = "n" + std::to_string(first) + (first == last ? "" : "..n" + std::to_string(last));
  return out;
}

// Adds operations in the order in which they happen.
class Plan {
 public:
  Plan(Draws& draw, Scenario& scenario) : draw_(draw), s_(scenario), period_(s_.cluster.config.probe_interval) {}

  Duration end() const { return at_; }

  void add_any() {
    switch (draw_.below(12)) {
      case 0: return roll();
      case 1:
      case 2:
      case 3: return replace();
      case 4: return cancel();
      case 5: return resize();
      case 6: return restart_all();
      case 7: return lose();
      case 8: return reinstall();
      case 9: return restore();
      case 10: return close_beside_stopped();
      default: add(What::renew_all);
    }
  }

  void enable(Action::Feature feature) { add(What::enable).feature = feature; }

  // Often after the keymaster, or the last of the founders, has gone.
  void scale_tenfold() {
    if (draw_.chance(50)) add(What::shrink, members_between(0, 0));
    const std::size_t added = 9 * s_.cluster.nodes;
    add(draw_.chance(70) ? What::grow : What::invite).count = added;
    add(What::shrink, random_members(added)).count = draw_.chance(50) ? 0 : draw_.between(3, 9);
    if (draw_.chance(50)) add(What::grow).count = draw_.between(2, 2 * s_.cluster.nodes);
  }

  // The leader n0 is cut off and replaced. Then one of the other voters is restored, and reaches only n0.
  void restore_voter() {
    at_ += 10 * period_;
    add(What::backup, all_members());
    const std::size_t voter = draw_.between(1, 2);
    Action& action = add(What::restore, members_between(voter, voter));
    action.peers = members_between(0, 0);
    action.lasts = periods(15, 40);
  }

  void change_few() {
    add(What::replace, random_members(3)).overlaps = draw_.chance(50);
    add(What::shrink, random_members(draw_.between(2, 6)));
  }

  // The pause lets the cluster become calm before the order.
  void succeed_calmly() {
    if (draw_.chance(30)) add(draw_.chance(50) ? What::invite : What::grow).count = draw_.between(1, 2);
    if (draw_.chance(20)) add(What::renew_all);
    add(What::name_root);
    at_ += 10 * period_;
    add(What::succeed);
  }

  // From a proposal until its use. Returns true if a member is evicted meanwhile.
  bool sign_order() {
    Action& proposal = add(What::propose);
    if (draw_.chance(25)) proposal.lasts = periods(1, 45);
    if (proposal.lasts && draw_.chance(60)) return false;  // the node is still cut off at the use
    if (draw_.chance(30)) add(What::renew_all);
    if (draw_.chance(25)) add(What::promote, random_members(1)).lasts = periods(0, 6) + 1ms;
    if (draw_.chance(30)) add_any();
    if (s_.cluster.hybrid_tls && draw_.chance(30)) enable(Action::Feature::post_quantum);
    const bool evicts = draw_.chance(50);
    if (evicts) add(What::evict, all_members()).lasts = periods(0, 8) + 1ms;
    if (s_.cluster.nodes > 2 && draw_.chance(25)) add(What::stop, random_members(1)).cuts_power = draw_.chance(50);
    return evicts;
  }

 private:
  Duration periods(int least, int most) { return draw_.between(least * period_, most * period_); }
  Picks some() { return draw_.chance(50) ? all_members() : random_members(draw_.between(1, s_.cluster.nodes)); }

  // An operation that is due while the previous one lasts follows it at once.
  Action& add(What what, Picks who = {}) {
    Action& action = s_.actions.emplace_back();
    action.what = what;
    action.at = at_ += draw_.chance(50) ? 1ms : periods(1, 8);
    action.who = std::move(who);
    return action;
  }

  void roll() {
    Action& action = add(What::roll, some());
    action.count = draw_.chance(70) ? 1 : draw_.between(2, 3);
    action.lasts = periods(0, 2) + 1ms;
  }

  void replace() {
    Action& action = add(What::replace, some());
    action.count = draw_.chance(60) ? 0 : draw_.between(1, 3);
    action.overlaps = draw_.chance(70);
  }

  // Newcomers are added to the view after one to four periods.
  void cancel() {
    Action& action = add(What::grow);
    action.count = draw_.between(1, s_.cluster.nodes + 1);
    action.lasts = periods(0, 5) + 1ms;
  }

  void resize() {
    if (draw_.chance(70)) add(What::shrink, some()).count = draw_.below(3);
    add(What::grow).count = draw_.between(1, 6);
  }

  // A liar that keeps running would be the last voter.
  void restart_all() {
    if (!s_.adversaries.empty() && s_.cluster.voters == 0) return roll();
    Action& stop = add(What::stop, all_members());
    stop.cuts_power = draw_.chance(30);
    if (!stop.cuts_power && draw_.chance(60)) stop.lasts = periods(0, 2) + 1ms;
    if (s_.cluster.voters > 2 && draw_.chance(50)) add(What::start, members_between(1, s_.cluster.voters - 1));
    add(What::start, all_members()).lasts = periods(0, 2) + 1ms;
  }

  void lose() {
    add(What::lose, random_members(1)).lasts = periods(0, 4) + 1ms;
    if (!draw_.chance(70)) return;
    const Duration lost_at = at_;
    roll();
    s_.actions.back().at = at_ = lost_at;
  }

  void reinstall() {
    if (draw_.chance(50)) add(What::invite).count = draw_.between(1, 3);
    Action& action = add(What::reinstall, some());
    action.cuts_power = draw_.chance(40);
    action.lasts = periods(0, 3) + 1ms;
  }

  void restore() {
    const bool is_keymaster = draw_.chance(60);
    add(What::backup, all_members());
    if (is_keymaster || draw_.chance(30)) add(What::invite).count = draw_.between(1, 2);
    if (draw_.chance(30)) add(What::renew_all);
    if (draw_.chance(30)) cancel();
    Action& action = add(What::restore, is_keymaster ? members_between(0, 0) : random_members(1));
    action.wipe = draw_.chance(15);
    if (draw_.chance(60)) action.lasts = draw_.between(5s, 20s);
  }

  void close_beside_stopped() {
    add(What::invite).count = draw_.between(1, 4);
    add(What::stop, random_members(draw_.between(1, 2)));
    if (draw_.chance(50)) at_ += s_.cluster.config.reap_left_after < 1min ? 25s : 5s;
    if (draw_.chance(50)) add(What::renew_all);
    add(What::close_invitations);
    add(What::start, all_members());
  }

  Draws& draw_;
  Scenario& s_;
  Duration period_;
  Duration at_{};
};

std::size_t draw_fleet_size(Draws& draw) {
  const std::uint64_t kind = draw.below(100);
  if (kind < 8) return draw.between(1, 2);
  if (kind < 75) return draw.between(3, 5);
  return kind < 90 ? draw.between(6, 8) : draw.between(9, 12);
}

void draw_fleet(Draws& draw, Scenario& s) {
  constexpr std::array<std::size_t, 6> kNamedVoters{1, 3, 3, 3, 4, 5};
  ClusterPart& c = s.cluster;
  c.config = by_command(draw.chance(20) ? Config::local() : Config::lan());
  kViewSettings[0].write(c.config, draw.between(2s, 10s).count());
  c.start = draw.chance(50) ? Start::formed : draw.chance(60) ? Start::together : Start::staggered;
  c.stagger = draw.between(1ms, 500ms);
  c.joins_by = draw.between(1, 3);
  c.keymasters = draw.chance(70) ? 1 : std::min<std::size_t>(c.nodes, draw.between(2, 3));
  c.zones = draw.between(1, std::min<std::size_t>(3, c.nodes));
  c.signed_zones = c.zones > 1 && draw.chance(50);
  draw.chance(80);  // skips a draw, so that known seeds keep their scenarios
  c.views = draw.chance(92);
  if (c.views && draw.chance(45)) c.voters = std::min(c.nodes, kNamedVoters[draw.below(kNamedVoters.size())]);
  if (draw.chance(25)) {
    c.parameters.min_interval_s = static_cast<std::uint32_t>(draw.between(1, 10));
    c.config.rotate_interval = draw.between(10s, 40s);
  }
  if (draw.chance(20)) {
    c.config.rank_after = draw.between(10s, 20s);
    c.config.reap_after = c.config.rank_after + draw.between(Duration{}, 20s);
    c.config.reap_left_after = draw.between(10s, 20s);
  }
  s.network = draw_network(draw);
  if (draw.chance(60)) s.network.loss_ppm.reset();
  s.warm_up = draw.between(1s, 5s);
}

// The last member lies, or one of four or more named voters.
void draw_fleet_liar(Draws& draw, Scenario& s) {
  const ClusterPart& c = s.cluster;
  std::vector<std::string_view> fitting;
  const bool attacks_views = c.views && draw.chance(60);
  for (const Behaviour& b : behaviours()) {
    if (b.insider && b.in_bounds && (attacks_views ? b.needs_views : !b.drawn_apart)) fitting.push_back(b.name);
  }
  const std::size_t liar = c.voters >= 4 ? 3 : c.nodes - 1;
  AdversaryPart& part = s.adversaries.emplace_back();
  part.behaviour = fitting[draw.below(fitting.size())];
  part.who = members_between(liar, liar);
  const std::size_t target = draw.below(liar);
  if (draw.chance(50) || find_behaviour(part.behaviour)->needs_target) part.target = members_between(target, target);
  part.rate = static_cast<std::uint32_t>(draw.between(1, 10));
  part.share_ppm = static_cast<std::uint32_t>(draw.between(100'000, 1'000'000));
  part.delay = find_behaviour(part.behaviour)->needs_twins ? draw.between(5s, 20s) : draw.between(10ms, 3s);
}

// Every fault ends, and every crashed machine keeps its disk.
Action draw_passing_fault(Draws& draw, const Scenario& s) {
  constexpr std::array kPassing{What::crash,   What::crash, What::pause, What::cut, What::cut,
                                What::degrade, What::disk,  What::disk,  What::fall};
  const Duration period = s.cluster.config.probe_interval;
  Action a;
  a.what = kPassing[draw.below(kPassing.size())];
  a.at = draw.between(Duration{}, s.duration - 1ms);
  a.who = random_members(draw.between(1, std::max<std::size_t>(1, s.cluster.nodes / 3)));
  a.lasts = draw.between(period / 2, 20 * period);
  if (a.what == What::cut) a.one_way = draw.chance(30);
  if (a.what == What::degrade) a.profile.loss_ppm = static_cast<std::uint32_t>(draw.between(100'000, 900'000));
  if (a.what == What::disk) a.disk = Disk::Fault::fail;
  if (a.what == What::fall && s.cluster.views) a.fall = {Fall::During::vote, static_cast<Fall::Where>(draw.below(3))};
  return a;
}

void draw_plan(Draws& draw, Scenario& s, bool is_tenfold) {
  const ClusterPart& c = s.cluster;
  Plan plan(draw, s);
  const bool orders_views = c.views && draw.chance(10);
  if (orders_views && c.voters == 0 && draw.chance(50)) plan.add_any();
  if (orders_views) plan.enable(Action::Feature::views);
  if (is_tenfold) plan.scale_tenfold();
  for (std::uint64_t left = is_tenfold ? draw.below(2) : draw.between(1, 3); left > 0; --left) plan.add_any();
  s.duration = plan.end() + 10 * c.config.probe_interval;
}

// One or two successions, each planned or after a leak. Sometimes a member is off meanwhile.
std::vector<Action> draw_term_change(Draws& draw, const Scenario& s) {
  const Duration period = s.cluster.config.probe_interval;
  std::vector<Action> out;
  const auto add = [&out](What what, Picks who = {}) -> Action& {
    Action& action = out.emplace_back();
    action.what = what;
    action.who = std::move(who);
    return action;
  };
  const bool has_absent = s.cluster.nodes > 2 && draw.chance(30);
  if (has_absent) add(What::stop, random_members(1)).cuts_power = draw.chance(30);
  for (int terms = draw.chance(20) ? 2 : 1; terms > 0; --terms) {
    Action& action = add(draw.chance(40) ? What::leak : What::succeed);
    action.cuts_power = draw.chance(25);
    if (action.what != What::leak) continue;
    action.who = draw.chance(30) ? all_members() : random_members(draw.between(1, s.cluster.nodes));
    action.count = draw.between(1, 2);
    action.lasts = draw.between(period, 8 * period);
  }
  if (has_absent) add(What::start, all_members());
  return out;
}

// Operations and a fault between the proposal of a planned order and its use.
void add_with_signing(Draws& draw, Scenario& s, Action order) {
  const std::size_t first = s.actions.size();
  const Duration at = order.at;
  if (Plan(draw, s).sign_order() && draw.chance(75)) order.what = What::force_order;
  s.actions.push_back(std::move(order));
  Action& start = s.actions.emplace_back();
  start.what = What::start;
  start.who = all_members();
  for (Action& action : std::span(s.actions).subspan(first)) action.at = at;
  if (!draw.chance(40)) return;
  Action fault = draw_passing_fault(draw, s);
  fault.at = at + draw.between(Duration{}, 9 * s.cluster.config.probe_interval);
  s.actions.push_back(std::move(fault));
}

// Inserts operations among those of the plan, also within a sequence such as backup and restore. An operation that has
// the time of an earlier one follows it at once.
void draw_terms(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm terms");
  const bool has_succession = draw.chance(26);
  s.cluster.hybrid_tls = draw.chance(has_succession ? 30 : 6);
  if (!has_succession && !s.cluster.hybrid_tls) return;
  const auto add = [&s](What what, Duration at) -> Action& {
    Action& action = s.actions.emplace_back();
    action.what = what;
    action.at = at;
    return action;
  };
  std::vector<Duration> times;
  for (const Action& action : s.actions) {
    if (is_operation(action.what)) times.push_back(action.at);
  }
  const auto draw_time = [&] { return times[draw.below(times.size())]; };
  if (s.cluster.hybrid_tls && draw.chance(80)) add(What::enable, draw_time()).feature = Action::Feature::post_quantum;
  if (!has_succession) return;
  const Duration at = draw_time();
  add(What::name_root, std::min(at, draw_time()));
  Draws signing(seed, "swarm signing");
  for (Action& action : draw_term_change(draw, s)) {
    action.at = at;
    if (action.what == What::succeed && signing.chance(80)) {
      add_with_signing(signing, s, std::move(action));
    } else {
      s.actions.push_back(std::move(action));
    }
  }
  if (!draw.chance(30)) return;
  Action fault = draw_passing_fault(draw, s);
  fault.at = at + draw.between(Duration{}, 8 * s.cluster.config.probe_interval);
  s.actions.push_back(std::move(fault));
}

// What `planned-unnoticed` is about: a planned order on a good network, and then 60 periods without a fault.
void draw_calm_succession(Draws& draw, Scenario& s) {
  const Config& config = s.cluster.config;
  s.network = {};
  s.network.latency = Latency{Latency::Shape::uniform, 100us, draw.between(1ms, config.probe_timeout / 5)};
  if (draw.chance(30)) s.network.loss_ppm = static_cast<std::uint32_t>(draw.between(1'000, 20'000));
  Plan plan(draw, s);
  plan.succeed_calmly();
  s.duration = plan.end() + 60 * config.probe_interval;
}

void draw_large_fleet(Draws& draw, Scenario& s) {
  ClusterPart& c = s.cluster;
  c.nodes = kDrawnVotersNodes;
  c.views = true;
  s.warm_up = 1s;
  Plan plan(draw, s);
  plan.change_few();
  s.duration = plan.end() + 1s;
}

void draw_restored_voter(Draws& draw, Scenario& s) {
  ClusterPart& c = s.cluster;
  c.views = true;
  c.voters = c.nodes > 3 && draw.chance(25) ? 4 : 3;
  Plan plan(draw, s);
  plan.restore_voter();
  s.duration = plan.end() + 90 * c.config.probe_interval;
  if (draw.chance(30)) s.actions.push_back(draw_passing_fault(draw, s));
}

}  // namespace

void draw_operations(std::uint64_t seed, std::size_t nodes_most, Scenario& s) {
  Draws draw(seed, "swarm operations");
  if (seed % kDrawnVotersEvery == 0 && nodes_most >= kSwarmNodesDefault) return draw_large_fleet(draw, s);
  ClusterPart& c = s.cluster;
  const bool is_tenfold = draw.chance(5);
  c.nodes = is_tenfold ? draw.between(2, 3) : std::min(draw_fleet_size(draw), nodes_most);
  draw_fleet(draw, s);
  if (!is_tenfold && Draws(seed, "swarm calm succession").chance(10)) return draw_calm_succession(draw, s);
  if (c.nodes >= 3 && Draws(seed, "swarm restored voter").chance(4)) return draw_restored_voter(draw, s);
  if (c.nodes >= 5 && draw.chance(35)) draw_fleet_liar(draw, s);
  if (c.nodes >= 4 && draw.chance(15)) {
    NatPart& nat = s.nats.emplace_back();
    nat.who.kind = Picks::Kind::share;
    nat.who.ppm = 500'000;
    nat.who.text = "50%";
    nat.kind = draw.chance(50) ? NatChoice::mixed : static_cast<NatChoice>(draw.below(5));
  }
  draw_plan(draw, s, is_tenfold);
  for (std::uint64_t faults = draw.chance(50) ? 0 : draw.between(1, 3); faults > 0; --faults) {
    s.actions.push_back(draw_passing_fault(draw, s));
  }
  if (!is_tenfold) draw_terms(seed, s);
}

}  // namespace quorumor::sim
