// Whoever is heard has a way back: no honest reader goes on hearing an honest member and holds it for Suspect,
// Unreachable or Dead for longer than T. Probed at each second, all the time, not only after the heal.
//
// Heard: an authenticated frame or stream of the member, directly or by a relay, within two turns of the probe cycle.
// T, each summand a thing that may have to happen one after another; n machines, P the probe period, W the shortest
// suspicion window:
//   two turns of the cycle       4 n P   until either has pinged the other: a frame each way, and once more for losses
//   refutation                   3 W     what is owed to a spinning accuser comes after W at most; deferrals
//   dissemination                10 log2(n + 1) gossip intervals
//   a few periods                10 P    streams where datagrams are lost
//
// Time does not count, and what was counted is forgotten, while
//   * either of the two does not run, is paused or blocked, has not joined, is leaving, revoked, silenced or lies;
//   * neither datagrams nor streams get through in both directions: a cut, a flip-flop's shut turn, more than
//     kLossMost of both lost by chance, or anybody on the path. A stream needs one of the two that listens, and probes
//     by streams;
//   * both are behind routers or closed ports, and no public honest member is linked to both in that sense;
//   * the two hold no epoch's key in common, so that the one cannot read the other;
//   * the subject has moved its incarnation without an accusation, and its next such move is not due (way_back.h:
//     10 min at most; tests/membership/state/way_back_test.cpp holds it to that).
// Bound: one entry for each pair of a reader and a member that it doubts.
#include "membership/table/suspicion.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <bit>
#include <map>

namespace quorumor::sim {
namespace {

class HeardIsAlive final : public Checker {
 public:
  explicit HeardIsAlive(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "heard-is-alive"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    shared_->trace.note(stage, r);
    const auto subject = subject_of(stage, r.event);
    if (subject && state_told_by(r.event.kind) == MemberState::alive) streaks_.erase(pair_key(r.node, *subject));
  }

  void on_second(const Stage& stage) override {
    std::map<std::uint64_t, Streak> still;
    for (World::Index reader = 0; reader < stage.cast.size(); ++reader) {
      if (!takes_part(stage, reader)) continue;
      const NodeParts& state = look_into(stage.world, reader);
      for (const Member* member : state.table.unsettled()) {
        const auto subject = stage.world.find(member->id());
        if (!subject || *subject == reader || !is_doubted(*member) || !takes_part(stage, *subject)) continue;
        if (!in_force(is_owed(stage, reader, *subject, *member))) continue;
        still.insert(follow(stage, reader, *subject, *member));
      }
    }
    streaks_ = std::move(still);
  }

 private:
  static constexpr std::uint32_t kLossMost = 250'000;
  struct Streak {
    Instant since;
    bool told = false;
  };

  static bool takes_part(const Stage& stage, World::Index i) {
    if (!stage.cast.is_reader(i) || stage.cast[i].blocked || !stage.world.is_running(i)) return false;
    const NodeParts& state = look_into(stage.world, i);
    return state.joined && !state.leaving && !state.silent;
  }

  // Directly, or through a public member if a router or a closed port is in the way.
  static bool is_passable(const Stage& stage, World::Index a, World::Index b) {
    const World& world = stage.world;
    if (!is_linked(stage, a, b)) return false;
    if (is_public(world, a) || is_public(world, b) || world.is_neighbor(a, b)) return true;
    for (World::Index relay = 0; relay < stage.cast.size(); ++relay) {
      if (!is_public(world, relay) || !takes_part(stage, relay)) continue;
      if (is_linked(stage, a, relay) && is_linked(stage, relay, b)) return true;
    }
    return false;
  }

  // By datagrams, or by streams that either of the two can open.
  static bool is_linked(const Stage& stage, World::Index a, World::Index b) {
    const NetworkModel& network = stage.world.network();
    const Instant now = stage.world.now();
    if (!network.is_open(now, a, b) || !network.is_open(now, b, a)) return false;
    const NetworkModel::Link there = network.link(a, b), back = network.link(b, a);
    if (std::max(there.loss_ppm, back.loss_ppm) <= kLossMost &&
        std::min(there.datagram_max, back.datagram_max) >= limits::kDatagram) {
      return true;
    }
    return stage.scenario.cluster.config.stream_probe && (network.is_listening(a) || network.is_listening(b)) &&
           std::max(there.stream_loss_ppm, back.stream_loss_ppm) <= kLossMost;
  }

  static bool share_an_epoch(const NodeParts& a, const NodeParts& b) {
    const auto& held = a.ring.entries();
    return std::any_of(held.begin(), held.end(), [&](const Keyring::Entry& entry) {
      return entry.has_key() && b.ring.find_readable(entry.name()) != nullptr;
    });
  }

  // One turn: everybody is pinged once in n periods, in an order that is shuffled anew each time.
  static Duration turn(const Stage& stage) {
    return 2 * static_cast<int>(stage.world.size()) * stage.scenario.cluster.config.probe_interval;
  }

  static bool is_doubted(const Member& member) {
    return member.state == MemberState::suspect || member.state == MemberState::unreachable ||
           member.state == MemberState::dead;
  }

  static bool is_owed(const Stage& stage, World::Index reader, World::Index subject, const Member& member) {
    if (stage.world.has_paths()) return false;
    const NodeParts& own = look_into(stage.world, subject);
    const Instant last_heard =
        stage.world.clock(reader).world_time_of(look_into(stage.world, reader).contacts[member].last_heard);
    const bool heard = stage.world.now() - last_heard <= 2 * turn(stage) &&
                       last_heard >= stage.cast[subject].started_at.value_or(Instant{});
    return heard && is_passable(stage, reader, subject) && share_an_epoch(look_into(stage.world, reader), own) &&
           CoreAccess::impl(stage.world.peek(subject)).intake.way_back().next_move() <= stage.world.now_of(subject);
  }

  static Duration limit(const Stage& stage) {
    const Config& config = stage.scenario.cluster.config;
    const std::size_t n = std::max<std::size_t>(stage.world.size(), 2);
    const Duration window = suspicion_timeout_min(config.suspicion_mult, n, config.probe_interval);
    return 2 * turn(stage) + 3 * window + static_cast<int>(10 * std::bit_width(n)) * config.gossip_interval +
           10 * config.probe_interval;
  }

  std::pair<const std::uint64_t, Streak> follow(const Stage& stage, World::Index reader, World::Index subject,
                                                const Member& member) {
    const Instant now = stage.world.now();
    const auto found = streaks_.find(pair_key(reader, subject));
    Streak streak = found == streaks_.end() ? Streak{now} : found->second;
    if (!streak.told && now - streak.since > limit(stage)) {
      streak.told = true;
      violated(stage,
               name_of(stage, reader) + " has held " + name_of(stage, subject) + " for " + to_string(member.state) +
                   " or less than alive for " + std::to_string((now - streak.since) / 1s) +
                   " s, and has heard it all the while",
               shared_->trace.window(stage, reader, subject));
    }
    return {pair_key(reader, subject), streak};
  }

  SharedPtr shared_;
  std::map<std::uint64_t, Streak> streaks_;  // by reader and subject
};

}  // namespace

std::unique_ptr<Checker> heard_is_alive_checker(SharedPtr shared) {
  return std::make_unique<HeardIsAlive>(std::move(shared));
}

}  // namespace quorumor::sim
