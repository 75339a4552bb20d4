#include "sim/check/in_touch.h"

#include "sim/cast/inspect.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

constexpr int kRecoveryPeriods = 10;
constexpr std::uint32_t kTouchLossPpmMax = 50'000;

Duration recovery_time(const Stage& stage) { return kRecoveryPeriods * stage.scenario.cluster.config.probe_interval; }

bool is_undisturbed(const Stage& stage, World::Index node, Instant since) {
  const Cast::Role& role = stage.cast[node];
  const World& world = stage.world;
  const Instant before = since - recovery_time(stage);
  if (stage.scenario.slow_program && node == Scenario::kSlowMember) return false;
  if (world.term_of(node) != world.term() || world.term_since(node) > before) return false;
  if (stage.cast.is_attacked_since(node, before) || world.congested_until(node) > before) return false;
  return !role.paused && !role.blocked && role.disturbed_at <= before;
}

bool has_run_since(const Stage& stage, World::Index node, Instant since) {
  if (!stage.cast.is_reader(node) || !stage.world.is_running(node) || stage.cast[node].started_at > since) return false;
  const NodeParts& state = look_into(stage.world, node);
  return state.joined && !state.silent;
}

bool is_good_link(const Stage& stage, World::Index from, World::Index to) {
  const NetworkModel& network = stage.world.network();
  const NetworkModel::Link link = network.link(from, to);
  return network.is_open(stage.world.now(), from, to) && network.is_listening(to) &&
         std::max(link.loss_ppm, link.stream_loss_ppm) <= kTouchLossPpmMax && link.datagram_max >= limits::kDatagram &&
         2 * link.latency.most < stage.scenario.cluster.config.probe_timeout;
}

bool are_linked(const Stage& stage, World::Index a, World::Index b) {
  return is_good_link(stage, a, b) && is_good_link(stage, b, a);
}

bool needs_no_relay(const World& world, World::Index node) {
  return !world.router_of(node) && world.ports(node) == Ports{} && world.spec(node).advertise.empty();
}

bool has_stable_relays(const Stage& stage, World::Index a, World::Index b, Instant since) {
  const Instant before = since - recovery_time(stage);
  bool has_relay = false;
  for (World::Index i = 0; i < stage.cast.size(); ++i) {
    const Cast::Role& role = stage.cast[i];
    const bool is_relay = needs_no_relay(stage.world, i);
    if (!role.running) {
      if (role.stopped_at > before - (role.left ? Duration{} : 3 * recovery_time(stage))) return false;
      continue;
    }
    if (!is_relay && i != a && i != b) continue;
    if (!has_run_since(stage, i, before) || !is_undisturbed(stage, i, since)) return false;
    if (i != a && look_into(stage.world, i).leaving) return false;
    if ((i != a && !are_linked(stage, i, a)) || (i != b && !are_linked(stage, i, b))) return false;
    has_relay = has_relay || is_relay;
  }
  return has_relay;
}

// `member` may be leaving.
bool is_steady_pair(const Stage& stage, World::Index member, World::Index peer, Instant since) {
  const World& world = stage.world;
  for (const World::Index node : {member, peer}) {
    if (!has_run_since(stage, node, since) || !is_undisturbed(stage, node, since)) return false;
  }
  if (look_into(world, peer).leaving || !are_linked(stage, member, peer)) return false;
  if (std::chrono::abs(world.wall_of(member) - world.wall_of(peer)) >= 1s) return false;
  return (needs_no_relay(world, member) && needs_no_relay(world, peer)) ||
         has_stable_relays(stage, member, peer, since);
}

bool lists_process(const World& world, World::Index reader, World::Index subject) {
  const Member* const member = held_by(world, reader, world.id(subject));
  return member != nullptr && member->state == MemberState::alive && !member->is_failed() && member->core &&
         member->body && member->core->core.at.generation == look_into(world, subject).generation;
}

}  // namespace

Duration transfer_time(const Stage& stage, std::size_t size) {
  return static_cast<std::int64_t>(size / limits::kChunk) * stage.scenario.cluster.config.probe_timeout;
}

bool are_connected_by_relays(const Stage& stage, World::Index a, World::Index b, Instant since) {
  const auto is_steady = [&](World::Index i) {
    return has_run_since(stage, i, since - recovery_time(stage)) && is_undisturbed(stage, i, since) &&
           !look_into(stage.world, i).leaving && !stage.world.ports(i).is_udp_blocked;
  };
  if (!is_steady(a) || !is_steady(b)) return false;
  bool has_relay = false;
  for (World::Index i = 0; i < stage.cast.size(); ++i) {
    if (i == a || i == b || !stage.cast.is_honest(i) || !stage.cast[i].running || !needs_no_relay(stage.world, i))
      continue;
    if (!is_steady(i) || !are_linked(stage, i, a) || !are_linked(stage, i, b)) return false;
    has_relay = true;
  }
  return has_relay && stage.scenario.cluster.config.relay_bandwidth != 0;
}

InTouch::InTouch(const Stage& stage, World::Index member) : member_(member), since_(stage.world.now()) {
  const Scenario& scenario = stage.scenario;
  if (scenario.adversaries.empty() && stage.cast.byzantine() > 0) return;  // a fuzzer's liars are within no bounds
  if (!scenario.cluster.is_defended() || scenario.latency_matrix) return;
  for (World::Index peer = 0; peer < stage.cast.size(); ++peer) {
    if (peer == member || !is_steady_pair(stage, member, peer, since_)) continue;
    if (lists_process(stage.world, member, peer) && lists_process(stage.world, peer, member)) peers_.push_back(peer);
  }
}

std::vector<World::Index> InTouch::remaining(const Stage& stage) const {
  if (peers_.empty() || !stage.world.is_running(member_) || look_into(stage.world, member_).leaving) return {};
  return staying(stage);
}

std::vector<World::Index> InTouch::staying(const Stage& stage) const {
  std::vector<World::Index> out = peers_;
  std::erase_if(out, [&](World::Index peer) { return !is_steady_pair(stage, member_, peer, since_); });
  return out;
}

void ConnectionFaults::on_action(const Stage& stage, const std::string& what) {
  if (what == "enable") feature_ordered_at_ = stage.world.now();
}

void ConnectionFaults::on_second(const Stage& stage) {
  const World& world = stage.world;
  for (World::Index b = 0; b < stage.cast.size(); ++b) {
    for (World::Index a = 0; a < b; ++a) {
      const bool is_direct = needs_no_relay(world, a) && needs_no_relay(world, b);
      const bool is_lossy = stage.world.network().link(a, b).loss_ppm + stage.world.network().link(b, a).loss_ppm > 0;
      if (!are_linked(stage, a, b) || (is_lossy && !is_direct)) bad_link_at_[{a, b}] = world.now();
    }
  }
}

bool ConnectionFaults::may_have_closed(const Stage& stage, World::Index a, World::Index b, Instant since) const {
  const Instant before = since - 2 * kUnacknowledgedMost;
  if (feature_ordered_at_ > before) return true;
  if (stage.cast.size() - 1 > stage.scenario.cluster.config.streams_max / 4) return true;
  for (const World::Index node : {a, b}) {
    if (!is_undisturbed(stage, node, before + recovery_time(stage))) return true;
    // After a start with a clock that was ahead, peers cannot tell the node's next generation from a restart.
    if (began_at(Generation{stage.world.disk(node).generation()}) > stage.world.wall_of(node)) return true;
  }
  const bool is_direct = needs_no_relay(stage.world, a) && needs_no_relay(stage.world, b);
  return std::ranges::any_of(bad_link_at_, [&](const auto& entry) {
    const auto [low, high] = entry.first;
    const int shared_ends = (low == a || low == b ? 1 : 0) + (high == a || high == b ? 1 : 0);
    return entry.second > before && shared_ends >= (is_direct ? 2 : 1);
  });
}

void Leaves::on_action(const Stage& stage, const std::string& what, World::Index node) {
  // A leaver may choose a liar as its heir.
  if (what == "leave" && stage.cast.byzantine() == 0) begun_.insert_or_assign(node, InTouch(stage, node));
}

std::vector<World::Index> Leaves::heirs_of(const Stage& stage, World::Index leaver) const {
  const auto leave = begun_.find(leaver);
  return leave == begun_.end() ? std::vector<World::Index>() : leave->second.staying(stage);
}

}  // namespace quorumor::sim
