// One process delivers the events of one honest origin in the order in which they were sent, whatever their size. When
// an event is delivered late, the checker judges the delivery that first skipped it (event_arrivals.h).
//
// An event with several signers takes the place of the signer that it names. A quorum event must not overtake that
// signer's earlier events either, but it is never late, because it waits for the other signers.
//
// A forwarded event travels in a *carrier*, which is an event of its gateway. So a reader may skip it only if it may
// skip the carrier. A gateway keeps the order in which it got the events, unless it was interrupted and has waited.
#include "services/federation/envelope.h"
#include "services/payloads/payloads.h"
#include "sim/cast/guards.h"
#include "sim/cast/inspect.h"
#include "sim/check/event_arrivals.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

namespace quorumor::sim {
namespace {

class EventsInOrder final : public Checker {
 public:
  explicit EventsInOrder(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "events-in-order"; }

  void on_broadcast(const Stage& stage, const SentEvent& event) override {
    arrivals_.note_sent(stage, event.from, {event.generation, event.sequence});
  }

  void on_call(const Stage& stage, World::Index node) override {
    const std::vector<EventPosition> sent = arrivals_.on_call(stage, node);
    if (!gateways_.contains(node)) return;
    for (const EventPosition event : sent) note_carrier(stage, node, event);
    if (const auto change = stage.world.term_since(node)) gateways_[node].interruptions.insert(*change);
  }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (node >= stage.cast.size() || !stage.cast[node].is_gateway) return;
    if (what == "start" || what == "crash" || what == "leave" || what == "pause" || what == "resume") {
      gateways_[node].interruptions.insert(stage.world.now());
    }
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    if (subject_of(stage, r.event)) arrivals_.note_member(stage, r.node, r.event.id);
    if (r.event.kind != Event::Kind::user_event) return;
    const auto origin = r.delivery.origin_pool.empty() ? stage.world.find(r.event.id) : kFarPool;
    if (!origin) return;
    if (*origin != kFarPool) arrivals_.note_delivered(stage, r.node, *origin, position_of(r.delivery));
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
  // A delivery that may have skipped events.
  struct Jump {
    EventPosition from{}, to{};
    World::Index gateway = World::kNobody;  // that has brought the event
    EventArrivals::Moment moment{};         // for the origin, or for that gateway
    bool is_guarded = false;                // that gateway has a rule for the event's name
    std::optional<std::size_t> turn{};      // of that gateway's own delivery of the event
  };
  struct Progress {
    EventPosition newest{};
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
    if ((origin != kFarPool && !stage.cast.is_honest(origin)) || !arrivals_.sent_at(origin, position)) return;
    Progress& progress = progress_[{reader, reader == kFarPool ? 0 : stage.world.boot(reader), origin}];
    if (progress.newest < position) {
      in_force();
      const EventPosition from = std::exchange(progress.newest, position);
      if (position == EventPosition{from.generation, Sequence{from.sequence.value + 1}}) return;
      progress.jumps[position] = jump_to(stage, reader, origin, from, event);
      return;
    }
    const auto found = progress.jumps.upper_bound(position);
    if (event.needs_quorum || found == progress.jumps.end() || position <= found->second.from) return;
    const Jump& jump = found->second;
    if (!in_force(!is_excused(reader, origin, position, jump))) return;
    violated(stage,
             party_name(stage, reader) + " delivers event " + std::to_string(position.sequence.value) + " of " +
                 party_name(stage, origin) + " (" + event.topic + ") " +
                 std::to_string((stage.world.now() - jump.moment.at) / 1ms) + " ms after event " +
                 std::to_string(jump.to.sequence.value) +
                 (jump.to.generation == position.generation ? "" : " of a later process") +
                 (jump.gateway == World::kNobody ? "" : " from the gateway " + name_of(stage, jump.gateway)) +
                 (jump.moment.stored.contains(position) ? ", although it was stored" : ", which has not waited"),
             shared_->trace.window(stage, reader, origin));
  }

  Jump jump_to(const Stage& stage, World::Index reader, World::Index origin, EventPosition from,
               const Delivery& event) {
    Jump out{from, position_of(event), World::kNobody, {stage.world.now()}};
    if (reader != kFarPool && origin != kFarPool) {
      out.moment = arrivals_.moment_of(stage, reader, origin, from, out.to);
      return out;
    }
    for (const auto& [machine, gateway] : gateways_) {
      const bool has_name = event.gateway == stage.world.credential(machine).credential.name ||
                            event.gateway == to_hex(stage.world.id(machine));
      if (reader == kFarPool ? event.gateway == far_name_of(machine) : has_name && gateway.carriers.contains(out.to)) {
        out.gateway = machine;
        out.turn = gateway.turn_of(origin, event);
        out.is_guarded = has_rules(stage, machine) && guard_of(event.topic) != Guard::none;
      }
    }
    if (reader != kFarPool && out.gateway != World::kNobody) {
      out.moment = arrivals_.moment_of(stage, reader, out.gateway, {}, {});
    }
    return out;
  }

  bool is_excused(World::Index reader, World::Index origin, EventPosition late, const Jump& jump) const {
    if (reader != kFarPool && origin != kFarPool) return arrivals_.may_skip(jump.moment, origin, late, jump.to);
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
      if (earlier < later) return arrivals_.may_skip(jump.moment, jump.gateway, earlier, later);
    }
    const Instant sent_at = arrivals_.sent_at(origin, late).value();
    const auto interruption = gateway.interruptions.lower_bound(sent_at);
    return interruption != gateway.interruptions.end() && *interruption + EventArrivals::kRestartWait <= jump.moment.at;
  }

  void note_carrier(const Stage& stage, World::Index gateway, EventPosition sent) {
    const auto& core = CoreAccess::impl(stage.world.peek(gateway));
    Delivery carrier = core.events.store.delivery_of({stage.world.id(gateway), sent});
    if (carrier.topic != kCarrierName) return;
    if (carrier.manifest.size > 0) carrier.large = core.state.services.get<Payloads>().find(carrier.manifest.root);
    const auto envelope = decode_envelope(carrier.data());
    if (!envelope) return;
    const EventHeader event = decode_event(content_of(envelope->records.front().record)).value();
    gateways_[gateway].carriers.try_emplace(key_in_store(event).at, sent);
  }

  SharedPtr shared_;
  EventArrivals arrivals_;
  std::map<World::Index, Gateway> gateways_;
  std::map<std::tuple<World::Index, std::uint64_t, World::Index>, Progress> progress_;  // by reader, boot and origin
};

}  // namespace

std::unique_ptr<Checker> events_in_order_checker(SharedPtr shared) {
  return std::make_unique<EventsInOrder>(std::move(shared));
}

}  // namespace quorumor::sim
