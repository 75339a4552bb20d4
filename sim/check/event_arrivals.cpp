#include "sim/check/event_arrivals.h"

#include "services/payloads/payloads.h"
#include "sim/cast/inspect.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

// docs/protocol/events.md, Delivery.
Duration full_event_wait(const NodeParts& state) { return 10 * state.config.gossip_interval + 2s; }

Duration wait_of_stored(const NodeParts& state, const EventStore::Held& held) {
  const Duration wait = full_event_wait(state);
  return held.policy == EventPolicy::question ? std::min<Duration>(wait, (held.ends - held.at) / 2) : wait;
}

}  // namespace

void EventArrivals::FromOrigin::note_claim(const Member* origin) {
  if (origin == nullptr || !origin->core) {
    history_end = {};
  } else if (const auto& claim = origin->core->core; claim.at.generation != history_end.generation) {
    history_end = {claim.at.generation, claim.next_event};
  }
}

void EventArrivals::FromOrigin::end_waits(Instant reading) {
  for (; !waits.empty() && waits.begin()->first <= reading; waits.erase(waits.begin())) {
    waited = std::max(waited, waits.begin()->second);
  }
}

// A new process need not wait again for the events that an earlier one has skipped.
EventArrivals::Reader& EventArrivals::reader_of(const Stage& stage, Index node) {
  if (node >= readers_.size()) readers_.resize(node + 1);
  Reader& reader = readers_[node];
  if (std::exchange(reader.boot, stage.world.boot(node)) == stage.world.boot(node)) return reader;
  reader.store_version = {};
  reader.joined_at.reset();
  for (auto& [id, from] : reader.origins) from = {.waited = std::max(from.waited, from.delivered)};
  return reader;
}

std::vector<EventPosition> EventArrivals::on_call(const Stage& stage, Index node) {
  const auto& core = CoreAccess::impl(stage.world.peek(node));
  const NodeParts& state = core.state;
  Reader& reader = reader_of(stage, node);
  if (!state.leaving) reader.active_until[state.generation] = stage.world.now();
  if (state.joined && !reader.joined_at) {
    reader.joined_at = stage.world.now();
    reader.joined_reading = state.now;
  }
  // A new event needs a signature check or an own sequence.
  const std::pair version{state.counters.signature_checks + state.next_event.value, core.events.store.size()};
  if (std::exchange(reader.store_version, version) == version) return {};
  std::vector<EventPosition> sent;
  for (const auto& [id, origin] : core.events.store.all()) {
    FromOrigin& from = reader.origins[id];
    from.note_claim(state.table.find(id));
    from.end_waits(state.now);
    for (auto event = origin.events.upper_bound(from.newest); event != origin.events.end(); ++event) {
      from.newest = event->first;
      from.waits.emplace(state.now + wait_of_stored(state, event->second), event->first);
      if (id == state.id() && event->first.generation == state.generation) sent.push_back(event->first);
    }
  }
  for (const EventPosition event : sent) note_sent(stage, node, event);
  return sent;
}

void EventArrivals::note_delivered(const Stage& stage, Index reader, Index origin, EventPosition event) {
  EventPosition& delivered = reader_of(stage, reader).origins[stage.world.id(origin)].delivered;
  delivered = std::max(delivered, event);
}

// Only members that have sent events get an entry. Otherwise a large cluster would need one for each pair.
void EventArrivals::note_member(const Stage& stage, Index reader, const NodeId& member) {
  const auto origin = stage.world.find(member);
  const auto sent = origin ? sent_at_.lower_bound({*origin, {}}) : sent_at_.end();
  if (sent == sent_at_.end() || sent->first.first != *origin) return;
  reader_of(stage, reader).origins[member].note_claim(held_by(stage.world, reader, member));
}

void EventArrivals::note_sent(const Stage& stage, Index origin, EventPosition event) {
  sent_at_.try_emplace({origin, event}, stage.world.now());
}

std::optional<Instant> EventArrivals::sent_at(Index origin, EventPosition event) const {
  const auto found = sent_at_.find({origin, event});
  return found == sent_at_.end() ? std::nullopt : std::optional(found->second);
}

EventArrivals::Moment EventArrivals::moment_of(const Stage& stage, Index reader, Index origin, EventPosition previous,
                                               EventPosition next) {
  const NodeParts& state = look_into(stage.world, reader);
  const NodeId& id = stage.world.id(origin);
  Reader& process = reader_of(stage, reader);
  FromOrigin& from = process.origins[id];
  from.end_waits(state.now);
  Moment out{stage.world.now(), from.waited, process.joined_at, from.history_end};
  out.has_caught_up = process.joined_at && (state.synced_with.size() >= std::min(kSyncsToDeclare, state.live - 1) ||
                                            state.now >= process.joined_reading + full_event_wait(state));
  const EventStore& store = CoreAccess::impl(stage.world.peek(reader)).events.store;
  if (store.origin(id) == nullptr) return out;
  const auto& events = store.origin(id)->events;
  for (auto event = events.upper_bound(previous); event != events.end() && event->first < next; ++event) {
    const Manifest manifest = store.delivery_of({id, event->first}).manifest;
    out.stored[event->first] = manifest.size == 0 || state.services.get<Payloads>().find(manifest.root) != nullptr;
  }
  return out;
}

bool EventArrivals::may_skip(const Moment& moment, Index origin, EventPosition skipped, EventPosition next) const {
  const bool has_waited = skipped < moment.waited;
  if (const auto stored = moment.stored.find(skipped); stored != moment.stored.end())
    return has_waited && !stored->second;
  if (has_waited) return true;
  if (!moment.has_caught_up) return false;
  if (sent_at(origin, skipped) < moment.joined_at) return true;
  if (skipped.generation == next.generation) {
    return skipped.generation == moment.history_end.generation && skipped < moment.history_end;
  }
  const auto end = readers_[origin].active_until.find(skipped.generation);
  return end != readers_[origin].active_until.end() && moment.at >= end->second + kRestartWait;
}

}  // namespace quorumor::sim
