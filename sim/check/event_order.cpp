// A member never delivers an event of an honest origin after a later one, whatever their sizes. That holds across the
// member's restart too, if its disk has had the time to record the later event. Queries and events with several
// signers are outside this order.
//
// A forwarded event travels in a *carrier*, which is an event of its gateway. It may be late only if the reader has
// missed that carrier. A gateway keeps the order in which it got the events, unless it was interrupted and has waited.
#include "services/federation/envelope.h"
#include "services/payloads/payloads.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"
#include "sim/check/parts.h"
#include "sim/check/sent_numbers.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace quorumor::sim {
namespace {

class EventsInOrder final : public Checker {
 public:
  explicit EventsInOrder(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "events-in-order"; }

  void on_broadcast(const Stage& stage, const SentEvent& event) override {
    numbers_.add(stage, event.from, {event.generation, event.sequence});
  }

  void on_call(const Stage& stage, World::Index node) override {
    const Disk& disk = stage.world.disk(node);
    const bool writes = CoreAccess::impl(stage.world.peek(node)).writes_snapshots;
    if (!writes || disk.fault() != Disk::Fault::none || disk.wipes() > 0) forgetful_.insert(node);
    const std::vector<EventPosition> sent = numbers_.on_call(stage, node);
    if (!gateways_.contains(node)) return;
    for (const EventPosition event : sent) note_carrier(stage, node, event);
    if (const auto change = stage.world.term_since(node)) gateways_[node].interruptions.insert(*change);
  }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what == "restore" || what == "pause" || what == "starve") forgetful_.insert(node);
    if (what == "crash" || what == "left") forget_unwritten(stage, node);
    if (node >= stage.cast.size() || !stage.cast[node].is_gateway) return;
    if (what == "start" || what == "crash" || what == "leave" || what == "pause" || what == "resume") {
      gateways_[node].interruptions.insert(stage.world.now());
    }
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (r.event.kind == Event::Kind::joined) joined_at_[r.node] = r.at;
    if (r.event.kind == kMissedNotice) missed_.emplace(r.node, stage.world.find(r.event.id).value_or(kFarPool));
    if (r.event.kind != Event::Kind::user_event) return;
    const auto origin = r.delivery.origin_pool.empty() ? stage.world.find(r.event.id) : kFarPool;
    if (!origin) return;
    if (const auto gateway = gateways_.find(r.node); gateway != gateways_.end()) {
      if (r.delivery.needs_quorum)
        gateway->second.quorum_turns.try_emplace(r.delivery.topic, gateway->second.turns.size());
      gateway->second.turns.try_emplace({*origin, position_of(r.delivery)}, gateway->second.turns.size());
    }
    if (stage.cast.is_honest(r.node)) check(stage, r.node, *origin, r.delivery);
  }

  void on_far_delivery(const Stage& stage, const Delivery& event) override {
    if (const auto origin = stage.world.find(event.id)) check(stage, kFarPool, *origin, event);
  }

 private:
  static constexpr Duration kRestartWait = 1800ms;  // the manual's 2 s, on a clock that is 10 % fast
  static constexpr Duration kWrittenAfter = 3s;

  // A delivery that may have skipped events.
  struct Jump {
    EventPosition from{}, to{};
    World::Index gateway = World::kNobody;  // that has brought the event
    Instant at{};
    bool is_guarded = false;            // that gateway has a rule for the event's name
    std::optional<std::size_t> turn{};  // of that gateway's own delivery of the event
  };
  struct Progress {
    std::uint64_t boot = 0;
    EventPosition newest{};                 // of the process
    std::map<EventPosition, Jump> jumps{};  // by `to`
  };
  struct Gateway {
    std::set<Instant> interruptions{};
    std::map<EventPosition, EventPosition> carriers{};                      // the first one for each far event
    std::map<std::pair<World::Index, EventPosition>, std::size_t> turns{};  // the order of its own deliveries
    std::map<std::string, std::size_t> quorum_turns{};  // by name, because each reader may name another signer

    std::optional<std::size_t> turn_of(World::Index origin, const Delivery& event) const {
      if (const auto found = turns.find({origin, position_of(event)}); found != turns.end()) return found->second;
      const auto found = quorum_turns.find(event.topic);
      return event.needs_quorum && found != quorum_turns.end() ? std::optional(found->second) : std::nullopt;
    }
  };

  static EventPosition position_of(const Delivery& event) { return {event.generation, event.sequence}; }

  void check(const Stage& stage, World::Index reader, World::Index origin, const Delivery& event) {
    const EventPosition position = position_of(event);
    if ((origin != kFarPool && !stage.cast.is_honest(origin)) || !numbers_.sent_at(origin, position)) return;
    if (event.needs_quorum || event.senders.size() > 1) return;
    Progress& progress = progress_[{reader, origin}];
    const std::uint64_t boot = reader == kFarPool ? 0 : stage.world.boot(reader);
    if (std::exchange(progress.boot, boot) != boot) {
      progress.newest = {};
      if (origin == kFarPool || origin == reader || forgetful_.contains(reader)) progress.jumps.clear();
    }
    const auto found = progress.jumps.upper_bound(position);
    const bool is_skipped = found != progress.jumps.end() && found->second.from < position;
    if (!is_skipped) {
      in_force();
      const EventPosition from = std::exchange(progress.newest, std::max(progress.newest, position));
      const bool follows = position <= EventPosition{from.generation, Sequence{from.sequence.value + 1}};
      if (!follows) progress.jumps.try_emplace(position, jump_to(stage, reader, origin, from, event));
      return;
    }
    const Jump& jump = found->second;
    if (!in_force(!is_excused(reader, origin, position, jump))) return;
    violated(stage,
             party_name(stage, reader) + " delivers event " + std::to_string(position.sequence.value) + " of " +
                 party_name(stage, origin) + " (" + event.topic + ") " +
                 std::to_string((stage.world.now() - jump.at) / 1ms) + " ms after event " +
                 std::to_string(jump.to.sequence.value) +
                 (jump.to.generation == position.generation ? "" : " of a later process") +
                 (jump.gateway == World::kNobody ? "" : " from the gateway " + name_of(stage, jump.gateway)),
             shared_->trace.window(stage, reader, origin));
  }

  Jump jump_to(const Stage& stage, World::Index reader, World::Index origin, EventPosition from,
               const Delivery& event) {
    Jump out{from, position_of(event), World::kNobody, stage.world.now()};
    if (reader != kFarPool && origin != kFarPool) return out;
    for (const auto& [machine, gateway] : gateways_) {
      const bool has_name = event.gateway == stage.world.credential(machine).credential.name ||
                            event.gateway == to_hex(stage.world.id(machine));
      if (reader == kFarPool ? event.gateway == far_name_of(machine) : has_name && gateway.carriers.contains(out.to)) {
        out.gateway = machine;
        out.turn = gateway.turn_of(origin, event);
        out.is_guarded = has_rules(stage, machine) && guard_of(event.topic) != Guard::none;
      }
    }
    return out;
  }

  bool is_excused(World::Index reader, World::Index origin, EventPosition late, const Jump& jump) const {
    if (jump.gateway == World::kNobody) return false;
    const Gateway& gateway = gateways_.at(jump.gateway);
    if (reader == kFarPool) {
      // The gateway's own deliveries are judged like those of any member. It also forwards events that its rules
      // withhold, and their order there is unknown.
      const auto earlier = gateway.turns.find({origin, late});
      const bool has_skipped = jump.turn && (earlier == gateway.turns.end() || *jump.turn < earlier->second);
      if (has_skipped || (!jump.turn && jump.is_guarded)) return true;
    } else if (gateway.carriers.contains(late)) {
      const EventPosition earlier = gateway.carriers.at(late), later = gateway.carriers.at(jump.to);
      const auto joined = joined_at_.find(reader);
      const bool is_history = joined != joined_at_.end() && numbers_.sent_at(jump.gateway, earlier) < joined->second;
      if (earlier < later) return is_history || missed_.contains({reader, jump.gateway});
    }
    const Instant sent_at = numbers_.sent_at(origin, late).value();
    const auto interruption = gateway.interruptions.lower_bound(sent_at);
    return interruption != gateway.interruptions.end() && *interruption + kRestartWait <= jump.at;
  }

  void forget_unwritten(const Stage& stage, World::Index reader) {
    for (auto at = progress_.lower_bound({reader, 0}); at != progress_.end() && at->first.first == reader; ++at) {
      std::erase_if(at->second.jumps,
                    [&](const auto& jump) { return stage.world.now() < jump.second.at + kWrittenAfter; });
    }
  }

  void note_carrier(const Stage& stage, World::Index gateway, EventPosition sent) {
    const auto& core = CoreAccess::impl(stage.world.peek(gateway));
    if (core.events.store.find({stage.world.id(gateway), sent}) == nullptr) return;
    Delivery carrier = core.events.store.delivery_of({stage.world.id(gateway), sent});
    if (carrier.topic != kCarrierName) return;
    if (carrier.manifest.size > 0) carrier.large = core.state.services.get<Payloads>().find(carrier.manifest.root);
    const auto envelope = decode_envelope(carrier.data());
    if (!envelope) return;
    const EventHeader event = decode_event(content_of(envelope->records.front().record)).value();
    gateways_[gateway].carriers.try_emplace(key_in_store(event).at, sent);
  }

  SharedPtr shared_;
  SentNumbers numbers_;
  std::map<World::Index, Instant> joined_at_;
  std::set<std::pair<World::Index, World::Index>> missed_;  // readers, and the members that their notices have named
  std::set<World::Index> forgetful_;                        // machines whose disks may have lost a record
  std::map<World::Index, Gateway> gateways_;
  std::map<std::pair<World::Index, World::Index>, Progress> progress_;  // by reader and origin
};

}  // namespace

std::unique_ptr<Checker> events_in_order_checker(SharedPtr shared) {
  return std::make_unique<EventsInOrder>(std::move(shared));
}

}  // namespace quorumor::sim
