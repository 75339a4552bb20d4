// Each event is delivered exactly once, also at newcomers and restarted members. The checker knows only what nodes tell
// their applications and what the runner did; it reads neither the event store nor the record of deliveries.
//
// At most once: a node repeats an event only if its disk was wiped, or if its process ended before it could record the
// delivery. That takes kWrittenAfter with a working disk, or a leave. A quorum event may be repeated only by statements
// that were signed after the earlier ones ended.
// A zone's event is delivered only in that zone.
//
// At least once, whatever the size:
//  * A member that stays in touch with the origin (in_touch.h) gets the event within `patience`, and within its TTL
//    unless that is too short for the transfer.
//  * After the heal, when membership has settled, every honest member gets a due event within `patience`. An event is
//    due while its TTL runs by every member's clock, its origin is honest, not evicted and not left out of
//    the newest term, and the cluster holds it.
//
//  * An event may wait longer at a member that holds it, behind an earlier one. A member need not get an event that it
//    has reported as missed, once it has delivered a later one or has restarted (events_missed.cpp).
//
// The cluster holds an event while a process runs that has sent or delivered it. When the last such process leaves, its
// heirs hold the event, unless `leave_linger` is too short for the transfer. The checker cannot tell which heir, so
// any process that ran at that leave may lose the event, by a crash or a leave without heirs. An origin with an intact
// disk also holds the events that the manual says it stores.
//
// With [[allow]] rules, an event is due at a node whose rules have admitted its origin since it was sent.
//
// With a far pool, the same holds between the two pools for events without a zone, if a gateway runs in the end.
#include "services/clocks/clock_watch.h"
#include "sim/cast/application.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class DeliveredOnce final : public Checker {
 public:
  explicit DeliveredOnce(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "events-once"; }

  void on_phase(const Stage&, Phase phase) override { phase_ = phase; }

  void on_broadcast(const Stage& stage, const SentEvent& event) override {
    const bool is_far = event.from == kFarPool;
    if ((!is_far && stage.cast[event.from].byzantine) || sent_.size() == kEventsMost) return;
    const Key key{event.from, event.generation, event.sequence};
    Sent& sent = sent_[key];
    sent.at = stage.world.wall_of(is_far ? 0 : event.from);
    sent.ends = sent.at + event.ttl;
    sent.size = event.size;
    sent.zone = event.zone;
    sent.is_promised = is_far || stage.cast.is_honest(event.from);
    if (is_far || !sent.is_promised) return;
    sent.guard = guard_of(event.name);
    sent.permits = Permits(stage, event.from, sent.guard);
    sent.term = stage.world.term_of(event.from);
    sent.holders[event.from] = stage.world.now() + stage.world.clock(event.from).world_duration_of(event.ttl);
    const Duration transfer = transfer_time(stage, event.size);
    if (event.ttl - reported_clock_lag(stage, event.from) < kExchangeTime + transfer) return void(in_force(false));
    const Instant due = stage.world.now() + std::min<Duration>(event.ttl, patience(stage) + transfer);
    deadlines_.emplace(due, std::pair{key, InTouch(stage, event.from)});
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    const Delivery& event = r.delivery;
    if (r.event.kind == Event::Kind::left) on_process_end(stage, r.node, !leaves_.heirs_of(stage, r.node).empty());
    const auto evicted = evicted_by(stage, r.event);
    if (evicted && !stage.cast[*evicted].is_victim) evicted_.insert(*evicted);
    if (r.event.kind == kMissedNotice) on_missed(stage, r);
    // What a member delivers under a thief's authority counts too.
    if (event.kind != Event::Kind::user_event || stage.cast[r.node].byzantine) return;
    const Arrival now = delivery_at(stage, r);
    if (event.needs_quorum || event.senders.size() > 1) {
      const auto [first, is_new] = agreed_.try_emplace({r.node, event.topic, event.payload}, now);
      if (!is_new && event.sent_at < first->second.ends) check_repeat(stage, r, first->second);
      first->second = now;
      return;
    }
    const auto origin = event.origin_pool.empty() ? stage.world.find(event.id) : kFarPool;
    if (!origin || (origin != kFarPool && stage.cast[*origin].byzantine)) return;
    const Key key{*origin, event.generation, event.sequence};
    const bool may_be_new = origin != kFarPool && sent_.size() < kEventsMost;
    if (!may_be_new && !sent_.contains(key)) return;
    Sent& sent = sent_[key];
    sent.is_promised = sent.is_promised || stage.cast.is_honest(*origin);
    sent.guard = guard_of(event.topic);
    sent.at = event.sent_at;
    sent.ends = now.ends;
    sent.size = event.data().size();
    sent.holders[r.node] = now.held_until;
    if (!is_in_zone(stage.world, r.node, sent.zone)) report(stage, r.node, "is outside the zone, but delivers", key);
    const auto [first, is_new] = sent.deliveries.try_emplace(r.node, now);
    if (!is_new) check_repeat(stage, r, first->second);
    first->second = now;
  }

  void on_far_delivery(const Stage& stage, const Delivery& event) override {
    const auto found = sent_.find({stage.world.find(event.id).value_or(kFarPool), event.generation, event.sequence});
    if (found == sent_.end()) return;
    if (!found->second.zone.empty()) report(stage, kFarPool, "is outside the zone, but delivers", found->first);
    if (!found->second.deliveries.try_emplace(kFarPool).second) report(stage, kFarPool, "repeats", found->first);
  }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    note_disks(stage);
    if (!sent_.empty()) leaves_.on_action(stage, what, node);
    if (what == "left") {
      Process& process = nodes_[node][stage.world.boot(node) - 1];
      const bool disk_works = stage.world.disk(node).fault() == Disk::Fault::none;  // it may have failed just now
      if (disk_works && process.seconds_run >= process.disk_works_from)
        process.written_before = process.seconds_run + 1;
    }
    if (what == "crash") on_process_end(stage, node, false);
    if (what == "skew" || (what == "revoke" && stage.cast[node].running)) on_process_end(stage, World::kNobody, false);
  }

  void on_second(const Stage& stage) override {
    note_disks(stage);
    for (World::Index i = 0; i < nodes_.size(); ++i) {
      if (!stage.cast.is_reader(i) || stage.world.awaits_cpu(i)) continue;
      Process& process = nodes_[i][stage.world.boot(i)];
      if (++process.seconds_run < std::max(process.disk_works_from, kWrittenAfter)) continue;
      process.written_before = process.seconds_run + 1 - kWrittenAfter;
    }
    check_deadlines(stage);
    if (phase_ != Phase::healed || has_given_up_) return;
    const auto missing = find_missing(stage);
    if (!missing || !is_settled(stage)) {
      waited_ = {};
      return;
    }
    waited_ += 1s;
    if (waited_ < patience(stage)) return;
    has_given_up_ = true;
    report(stage, missing->first, "never gets", missing->second);
  }

  bool is_waiting(const Stage& stage) const override { return !has_given_up_ && find_missing(stage).has_value(); }

 private:
  static constexpr std::size_t kEventsMost = 8192;
  static constexpr unsigned kWrittenAfter = 3;   // ticks of a second, so two whole seconds
  static constexpr unsigned kRetriedAfter = 12;  // ticks until a failed write has been repeated

  using Key = std::tuple<World::Index, Generation, Sequence>;
  struct Arrival {
    std::uint64_t boot = 0;
    unsigned seconds_run = 0, wipes = 0;
    WallTime ends;
    Instant held_until;  // the TTL's end by this node's clock at the delivery
  };
  struct Sent {
    WallTime at, ends;
    std::size_t size = 0;
    std::string zone;
    bool is_promised = false;  // it was sent or delivered while no thief had its origin's authority
    Guard guard = Guard::none;
    Permits permits;
    std::uint32_t term = 0;                        // of the origin; 0 unless the runner has sent the event
    std::map<World::Index, Instant> holders;       // running processes, and the TTL's end there
    std::optional<Instant> inherited_until;        // some heir of a leaver holds it
    std::set<World::Index> heirs;                  // the processes that stored it at that leave
    std::map<World::Index, std::uint64_t> missed;  // the nodes that have reported it as missed, and their boots
    std::map<World::Index, Arrival> deliveries;    // the last at each node
  };
  // The times of a process are in seconds that it has run, without its pauses.
  struct Process {
    unsigned seconds_run = 0;
    unsigned disk_works_from = 0;
    unsigned written_before = 0;  // all earlier deliveries are on disk
  };

  // The longest pause between two repairs, the time until a summary covers an event, and the probes and the sync.
  static Duration patience(const Stage& stage) {
    return EventRepair::kPauseMax + 15s + 15 * stage.scenario.cluster.config.probe_interval;
  }

  // Forwarders judge a TTL by their own clocks, and the manual rules out a difference of over 5 s. So the time by which
  // an origin's clock is behind shortens the TTL, but only while that origin's `check` reports a wrong clock.
  static Duration reported_clock_lag(const Stage& stage, World::Index origin) {
    const ClockWatch& clocks = stage.world.peek(origin).services().get<ClockWatch>();
    if (!clocks.problem() && !clocks.problem_of_others()) return {};
    Duration lag{};
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (is_member(stage, i)) lag = std::max<Duration>(lag, stage.world.wall_of(i) - stage.world.wall_of(origin));
    }
    return lag;
  }

  // The part of `leave_linger` that the manual grants for passing data on.
  static Duration handover_time(const Stage& stage) { return stage.scenario.cluster.config.leave_linger * 3 / 5; }

  static std::string describe(const Stage& stage, const Key& key) {
    return "event " + std::to_string(std::get<2>(key).value) + " of " + party_name(stage, std::get<0>(key));
  }

  void report(const Stage& stage, World::Index reader, const std::string& what, const Key& key) {
    const Sent& sent = sent_.at(key);
    violated(stage,
             party_name(stage, reader) + " " + what + " " + describe(stage, key) + " (" + std::to_string(sent.size) +
                 " bytes" + (sent.zone.empty() ? "" : " for " + sent.zone) + ", sent " +
                 std::to_string((stage.world.wall_of(0) - sent.at).count()) + " ms ago)",
             shared_->trace.window(stage, reader, std::get<0>(key)));
  }

  // An event of the far pool is stored inside a gateway's event, under another key.
  static bool stores(const World& world, World::Index node, const Key& key) {
    const auto& [origin, generation, sequence] = key;
    const EventStore& store = look_into(world, node).services.get<quorumor::Events>().store;
    return origin == kFarPool || store.find({world.id(origin), {generation, sequence}}) != nullptr;
  }

  void on_missed(const Stage& stage, const Recorded& r) {
    const World::Index origin = stage.world.find(r.event.id).value_or(World::kNobody);
    const bool is_gateway = origin != World::kNobody && stage.cast[origin].is_gateway;
    for (auto& [key, sent] : sent_) {
      const bool is_named = std::get<0>(key) == kFarPool ? is_gateway : std::get<0>(key) == origin;
      if (is_named) sent.missed.try_emplace(r.node, stage.world.boot(r.node));
    }
  }

  // A payload that has stalled is given up even if no later event is delivered at this reader, such as a zone's.
  bool is_given_up(const Stage& stage, World::Index reader, const Key& key, const Sent& sent) const {
    const auto missed = sent.missed.find(reader);
    if (missed == sent.missed.end()) return false;
    if (missed->second != stage.world.boot(reader) || std::get<0>(key) == kFarPool) return true;
    const auto later = sent_.upper_bound(key);
    return later != sent_.end() && std::get<0>(later->first) == std::get<0>(key);
  }

  static bool waits_for_turn(const World& world, World::Index node, const Key& key) {
    const auto& [origin, generation, sequence] = key;
    const EventStore& store = look_into(world, node).services.get<quorumor::Events>().store;
    const auto held = store.covering({world.id(origin), {generation, sequence}});
    return held && store.find(*held)->turn == EventStore::Turn::waiting;
  }

  void on_process_end(const Stage& stage, World::Index node, bool has_heirs) {
    for (auto& [key, sent] : sent_) {
      const auto holder = sent.holders.extract(node);
      const bool may_hold = sent.heirs.erase(node) > 0 || holder || node == World::kNobody;
      if (!may_hold) continue;
      if (!has_heirs || transfer_time(stage, sent.size) >= handover_time(stage)) {
        sent.inherited_until.reset();
        continue;
      }
      for (World::Index i = 0; i < stage.cast.size(); ++i) {
        if (i != node && stage.world.is_running(i) && stores(stage.world, i, key)) sent.heirs.insert(i);
      }
      if (holder) sent.inherited_until = holder.mapped();
    }
  }

  void check_deadlines(const Stage& stage) {
    while (!deadlines_.empty() && deadlines_.begin()->first <= stage.world.now()) {
      const auto due = deadlines_.extract(deadlines_.begin());
      const auto& [key, in_touch] = due.mapped();
      const auto readers = in_touch.remaining(stage);
      in_force(!readers.empty());
      for (const World::Index reader : readers) {
        if (!lacks(stage, reader, key, sent_.at(key)) || waits_for_turn(stage.world, reader, key)) continue;
        report(stage, reader, "is in touch, but does not get", key);
      }
    }
  }

  // An origin that crashes while it sends may never tell its own application.
  static bool lacks(const Stage& stage, World::Index reader, const Key& key, const Sent& sent) {
    if (sent.guard == Guard::pair && has_rules(stage, reader)) return false;  // rules_hold.cpp
    // The permits are known only for the runner's events.
    if (sent.guard != Guard::none && sent.term == 0 && has_rules(stage, reader)) return false;
    return reader != std::get<0>(key) && is_in_zone(stage.world, reader, sent.zone) &&
           !sent.deliveries.contains(reader) && sent.permits.hold_at(stage, reader);
  }

  void note_disks(const Stage& stage) {
    nodes_.resize(stage.cast.size());
    for (World::Index i = 0; i < nodes_.size(); ++i) {
      if (!stage.world.is_running(i)) continue;
      const bool writes = CoreAccess::impl(stage.world.peek(i)).writes_snapshots;
      if (writes && stage.world.disk(i).fault() == Disk::Fault::none) continue;
      Process& process = nodes_[i][stage.world.boot(i)];
      process.disk_works_from = process.seconds_run + 1 + kRetriedAfter;
    }
  }

  Arrival delivery_at(const Stage& stage, const Recorded& r) {
    nodes_.resize(stage.cast.size());
    Arrival out;
    out.boot = stage.world.boot(r.node);
    out.seconds_run = nodes_[r.node][out.boot].seconds_run;
    out.wipes = stage.world.disk(r.node).wipes();
    out.ends = r.delivery.sent_at + r.delivery.ttl;
    const Duration left = std::clamp(out.ends - stage.world.wall_of(r.node), 0ms, r.delivery.ttl);
    out.held_until = r.at + stage.world.clock(r.node).world_duration_of(left);
    return out;
  }

  bool is_on_disk(const Stage& stage, World::Index node, const Arrival& delivery) const {
    return stage.world.disk(node).wipes() == delivery.wipes &&
           delivery.seconds_run < nodes_[node].at(delivery.boot).written_before;
  }

  void check_repeat(const Stage& stage, const Recorded& r, const Arrival& first) {
    if (first.boot != stage.world.boot(r.node) && !is_on_disk(stage, r.node, first)) return;
    const auto origin = stage.world.find(r.event.id).value_or(World::kNobody);
    violated(stage,
             name_of(stage, r.node) + " delivers " +
                 describe(stage, {origin, r.event.generation, r.delivery.sequence}) + " (" + r.delivery.topic +
                 ") a second time",
             shared_->trace.window(stage, r.node, origin));
  }

  bool is_held(const Stage& stage, World::Index origin, const Sent& sent) const {
    if (stage.cast[origin].revoked || evicted_.contains(origin) || stage.world.is_left_out(origin)) return false;
    // A member that a thief has harmed may return like a newcomer, without its events.
    if (stage.cast[origin].is_victim && sent.term <= stage.cast.stolen_term()) return false;
    const Instant now = stage.world.now();
    const auto holds = [&](const auto& holder) { return is_member(stage, holder.first) && holder.second > now; };
    if (sent.inherited_until > now || std::ranges::any_of(sent.holders, holds)) return true;
    const auto own = sent.deliveries.find(origin);
    return own != sent.deliveries.end() && is_stored(sent) && is_member(stage, origin) &&
           own->second.held_until > now && is_on_disk(stage, origin, own->second);
  }

  // An origin's snapshot has the payloads that travel with their events.
  static bool is_stored(const Sent& sent) { return sent.zone.empty() && sent.size <= limits::kEventPayload; }

  static bool is_member(const Stage& stage, World::Index node) {
    return stage.cast.is_reader(node) && stage.world.is_running(node) && look_into(stage.world, node).joined;
  }

  std::optional<std::pair<World::Index, Key>> find_missing(const Stage& stage) const {
    std::vector<World::Index> members;
    WallTime earliest = WallTime::max(), latest = WallTime::min();
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!is_member(stage, i)) continue;
      members.push_back(i);
      earliest = std::min(earliest, stage.world.wall_of(i));
      latest = std::max(latest, stage.world.wall_of(i));
    }
    const bool has_gateway = std::ranges::any_of(members, [&](World::Index i) { return stage.cast[i].is_gateway; });
    for (const auto& [key, sent] : sent_) {
      const World::Index origin = std::get<0>(key);
      const bool is_in_time = sent.at <= earliest && latest < sent.ends;
      if (!sent.is_promised || !is_in_time) continue;
      if (!(origin == kFarPool ? has_gateway : is_held(stage, origin, sent))) continue;
      const bool is_forwarded = has_gateway && origin != kFarPool && sent.zone.empty();
      if (is_forwarded && !sent.deliveries.contains(kFarPool)) return std::pair{kFarPool, key};
      for (const World::Index member : members) {
        if (lacks(stage, member, key, sent) && !is_given_up(stage, member, key, sent)) return std::pair{member, key};
      }
    }
    return std::nullopt;
  }

  SharedPtr shared_;
  Phase phase_ = Phase::warm_up;
  std::vector<std::map<std::uint64_t, Process>> nodes_;  // by machine and boot
  std::map<Key, Sent> sent_;
  std::multimap<Instant, std::pair<Key, InTouch>> deadlines_;
  Leaves leaves_;
  std::set<World::Index> evicted_;
  std::map<std::tuple<World::Index, std::string, ByteVector>, Arrival> agreed_;
  Duration waited_{};
  bool has_given_up_ = false;
};

}  // namespace

std::unique_ptr<Checker> delivered_once_checker(SharedPtr shared) {
  return std::make_unique<DeliveredOnce>(std::move(shared));
}

}  // namespace quorumor::sim
