#include "services/events/events.h"

#include "base/duration_text.h"
#include "membership/parts/names.h"
#include "membership/state/signed_by.h"
#include "services/clocks/clock_watch.h"
#include "services/events/budgets.h"
#include "services/events/event_pack.h"
#include "services/events/forwarding.h"
#include "services/events/operations.h"
#include "services/events/outbox.h"
#include "services/events/unpacking.h"
#include "services/events/zoned_event.h"
#include "wire/event_names.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace quorumor {

static_assert(budgets::event_backlog({}).burst() == EventStore::kOfOrigin && kEventTtlMax == 3600s);
static_assert(ClockWatch::kSkewMax == Events::kSkew);

const char* to_string(BroadcastError error) noexcept {
  switch (error) {
    case BroadcastError::bad_name: return "an event's name is 1 to 64 letters, digits, '.', '_', '-' and ':'";
    case BroadcastError::too_large: return "an event's payload is at most 16 MiB";
    case BroadcastError::bad_ttl: return "an event's TTL is 1 ms to 1 hour";
    case BroadcastError::no_ring:
      return "this node has no epoch key yet; try again once it has joined its cluster or a new term";
    case BroadcastError::not_joined: return "this node has not joined a cluster yet";
    case BroadcastError::ending: return "this node is about to end";
    case BroadcastError::too_fast: return "too many events: this node is above its rate";
    case BroadcastError::too_many: return "16 queries of this node are under way; wait until one has ended";
    case BroadcastError::store_full: return "this node's share of the event store is full";
    case BroadcastError::payloads_full: return "this node's live payloads would exceed half of payload_memory";
    case BroadcastError::bad_zone: return "a zone's name is 1 to 64 characters of a-z, 0-9, '.', '_' and '-'";
    case BroadcastError::no_quorum: return "too few members are alive to agree on anything";
  }
  return "?";
}

// --- out ---

std::optional<BroadcastError> Events::check(std::string_view name, std::size_t payload, std::chrono::milliseconds ttl,
                                            EventPolicy policy, std::string_view zone) const {
  if (!is_event_name(name)) return BroadcastError::bad_name;
  if (!zone.empty() && !is_valid_name(zone)) return BroadcastError::bad_zone;
  const bool is_large = payload > limits::kEventPayload;
  if (payload > limits::kLargePayload || (is_large && policy == EventPolicy::question))
    return BroadcastError::too_large;
  if (ttl < kEventTtlMin || ttl > kEventTtlMax) return BroadcastError::bad_ttl;
  if (s_.ring.newest_with_key() == nullptr) return BroadcastError::no_ring;
  if (!s_.joined) return BroadcastError::not_joined;
  if (s_.leaving || s_.silent) return BroadcastError::ending;
  const bool is_zoned = !zone.empty() && policy != EventPolicy::question;
  const bool has_manifest = is_zoned ? payload > ZonedEvent{zone, name}.room() : is_large;
  if (policy == EventPolicy::corroborated && !s_.policy->quorum().quorum) return BroadcastError::no_quorum;
  if (has_manifest && !payloads_.has_room(payload)) return BroadcastError::payloads_full;
  if (store.is_share_full(policy)) return BroadcastError::store_full;
  const bool uses_reserve = policy == EventPolicy::question && !s_.services.get<Outbox>().is_idle();
  if (rates.signatures_ready_at(1, uses_reserve) > s_.now || !can_sign(policy)) return BroadcastError::too_fast;
  if (has_manifest && rates.bytes_ready_at(payload) > s_.now) return BroadcastError::too_fast;
  return std::nullopt;
}

bool Events::can_sign(EventPolicy policy) const {
  return s_.ring.newest_with_key() != nullptr && s_.joined && !store.is_share_full(policy) &&
         s_.next_event.value < std::numeric_limits<std::uint64_t>::max() - kPackEventsMax;
}

void Events::broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl, EventPolicy policy) {
  broadcast_payload(name, make_payload(payload), ttl, policy);
}

std::optional<Manifest> Events::broadcast_payload(std::string_view name, const Payload& payload,
                                                  std::chrono::milliseconds ttl, EventPolicy policy,
                                                  std::string_view zone) {
  QUORUMOR_ASSERT(!check(name, bytes_of(payload).size(), ttl, policy, zone));
  const Signed event = sign_payload(name, payload, ttl, policy, zone).value();
  send(event);
  return event.manifest;
}

std::optional<Manifest> Events::publish(const Payload& payload, std::chrono::milliseconds ttl, std::size_t events) {
  const auto manifest = payloads_.publish(payload, {s_.id(), std::nullopt, s_.now + ttl + kSkew});
  if (manifest) rates.on_offered(EventRates::cost_of(manifest->size, events));
  return manifest;
}

std::optional<Events::Signed> Events::sign_payload(std::string_view name, const Payload& payload,
                                                   std::chrono::milliseconds ttl, EventPolicy policy,
                                                   std::string_view zone) {
  ZonedEvent content{zone, name, bytes_of(payload)};
  if (content.payload.size() > (zone.empty() ? limits::kEventPayload : content.room())) {
    content.manifest = publish(payload, ttl);
    if (!content.manifest) return std::nullopt;
  }
  Signed out = !zone.empty()      ? sign(kZonedName, encode_zoned_event(content), false, ttl, policy)
               : content.manifest ? sign(name, encode_manifest(*content.manifest), true, ttl, policy)
                                  : sign(name, content.payload, false, ttl, policy);
  out.manifest = content.manifest;
  return out;
}

Events::Signed Events::sign(std::string_view name, Bytes payload, bool is_large, std::chrono::milliseconds ttl,
                            EventPolicy policy) {
  Signed out;
  EventHeader& event = out.header;
  event.is_large = is_large;
  event.origin = s_.id();
  event.serial = s_.self->credential->credential.serial;
  event.generation = s_.generation;
  event.sequence = s_.next_event;
  event.at = std::clamp(s_.wall_now(), WallTime{}, kRecordTimeMax);
  event.policy = policy;
  event.ttl = ttl;
  event.name = name;
  event.payload_size = static_cast<std::uint16_t>(payload.size());
  event.payload_digest = event_payload_digest(payload);
  const ByteVector content = encode_event(event);
  out.record = join_record(content, s_.identity.sign(SignDomain::event, s_.cluster, content));
  out.payload = to_vector(payload);
  const auto pack = pack_head_of(event, payload);
  const std::uint64_t count = pack ? pack->count : 1;
  s_.next_event.value += count;
  counters_["events_sent"] += count;
  rates.on_signed();
  if (policy != EventPolicy::question) on_signed(out.rumor());
  return out;
}

void Events::send(const Signed& event) {
  store.add(*store.open(s_.self->credential), event.header, event.rumor());
  handover_.on_added(event.header);
  deliver(event.header, s_.self);
  pass_on(event.header, *s_.self, event.rumor(), nullptr);
  const Sequence stated = s_.self->core->core.next_event;
  if (std::exchange(core_names_, stated) != stated) sent_since_core_ = 0;
  if (++sent_since_core_ >= kReissueAfter && !has_left(s_)) self_.advance();
}

// --- in ---

namespace {

bool is_current(const EventHeader& event, const Member* origin) noexcept {
  return origin != nullptr && origin->core && origin->core->core.at.generation == event.generation;
}

IntakeResult orphan(RumorKind missing, const EventHeader& event, RumorOffer& offer) noexcept {
  offer.missing = {missing, event.origin, 0};
  offer.coordinate = event.sequence.value;
  return IntakeResult::orphaned;
}

constexpr RumorKind kEventRumors[] = {RumorKind::event};
constexpr Budget kEventBudgets[] = {{"events", budgets::events}};

}  // namespace

constexpr ServiceDeclaration Events::kDeclaration{.name = "events",
                                                  .make = make_service<Events>,
                                                  .rumors = kEventRumors,
                                                  .budgets = kEventBudgets,
                                                  .counters = kEventCounters,
                                                  .interface = events_interface};

Events::Events(const ServiceHost& host)
    : gate(host, host.services.get<Access>(), inbox),
      store(host, gate.access),
      rates(host, gate.access, store),
      deliveries(host),
      inbox(host, host.option<InboxOptions>(), gate.access, store, deliveries, host.services.get<Payloads>()),
      gaps(host, EventCounters(host.own_counters), host.sender, store, deliveries),
      large(host, host.services.get<Payloads>(), store, rates, [this](const EventKey& key) { on_payload(key); }),
      quorum(host, EventCounters(host.own_counters), host.transitions, store, deliveries, gate, large),
      cosigned(host, store, deliveries, quorum, gate),
      missed(host, EventCounters(host.own_counters), store, gate),
      cursors(host, host.services.get<SyncProgress>(), store, deliveries, missed),
      order(host,
            {store, deliveries, host.services.get<SyncProgress>(), cursors, missed, large, quorum, cosigned, gate},
            [this](Delivery& delivery) { return gather(delivery); }),
      s_(host),
      budget_(host.quotas.channel_of(kEventBudgets[0])),
      counters_(host.own_counters),
      self_(host.self_claim),
      tree_(host.services.get<Broadcast>()),
      payloads_(host.services.get<Payloads>()),
      zones_(host.services.get<Zones>()),
      handover_(host, counters_, store),
      absence_(host, host.sender, host.services.get<SyncProgress>(), cursors, missed) {
  inbox.on_pack = [this](const Delivery& pack, const std::vector<EventRange>& parts) { split_pack(pack, parts, gate); };
  store.on_drop([this](const EventKey& key, const EventStore::Held& held) {
    quorum.on_drop(key, held);
    rates.on_drop(key);
    cosigned.on_drop(key);
    order.on_drop(key);
    inbox.on_drop(key);
  });
  order.on_stalled = [this](const EventKey& key) { report_undeliverable(key); };
  inbox.on_expired = [this](const Delivery& event) {
    if (!event.origin_pool.empty()) return missed.report(event.id, event.origin_pool + "/" + event.name, Loss::no_room);
    if (missed.concerns(event)) missed.report(event.id, event.name, Loss::no_room);
  };
}

void Events::on_want(const WantItem& item, FunctionRef<void(const Rumor&)> add) {
  add(find(item.id, Sequence{item.coordinate}));
}

// Members that know a flooder's new process take no events of its former one.
void Events::on_restart(const Member& member) {
  cursors.on_restart(member);
  if (s_.quotas.floods_by_choice(s_.now, member)) withdraw(member.id());
}

void Events::withdraw(const NodeId& origin) { tree_.withdraw(origin, RumorKind::event); }

void Events::on_term(const Succession& succession) {
  for (const NodeId& origin : store.keep_members(succession)) withdraw(origin);
}

void Events::on_erase(const Member& member) {
  gaps.on_erase(member);
  absence_.on_erase(member);
}

void Events::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  gaps.on_stated(sender, message.next_event);
  absence_.note_return();
  absence_.on_heard(sender);
  cursors.on_stated(sender, message.next_event);
}

void Events::on_awaited_frame(const Member& sender, const Message& message) {
  (zones_.is_near(sender) ? repair_ : far_repair_).on_ack(sender, message.event_summary);
  handover_.on_ack(message.event_summary);
}

void Events::on_effect(const Effect& effect) {
  if (std::holds_alternative<EventsHeld>(effect)) order.advance();
  if (const auto* const held = std::get_if<RecordHeld>(&effect); held != nullptr && held->kind == RumorKind::core) {
    absence_.note_return();
    if (const Member* const member = s_.table.find(held->id)) cursors.on_claim(*member);
  }
  if (const auto* const ended = std::get_if<StreamEnded>(&effect)) {
    handover_.on_stream_ended(*ended);
    const bool is_sync = ended->succeeded && ended->purpose != StreamPurpose::probe && ended->peer_has_ring;
    if (is_sync) cursors.on_synced(ended->peer, ended->began);
    order.advance();  // events may have waited for this sync
  }
}

void Events::on_leave_step(LeaveStep step) {
  if (step == LeaveStep::claim) handover_.report();
}

void Events::on_timer() {
  store.on_timer();
  rates.on_timer();
  deliveries.on_timer();
  inbox.on_timer();
  gaps.on_timer();
  large.on_timer();
  quorum.on_timer();
  absence_.on_timer();
  missed.on_timer();
  cursors.on_timer();
  if (has_restored_own_ && s_.joined) resume_own();
}

std::optional<Instant> Events::next_deadline() const {
  if (has_restored_own_ && s_.joined) return s_.now;
  std::optional<Instant> earliest = gaps.next_deadline();
  keep_earlier(earliest, inbox.next_deadline());
  keep_earlier(earliest, large.next_deadline());
  keep_earlier(earliest, quorum.next_deadline());
  keep_earlier(earliest, order.next_deadline());
  keep_earlier(earliest, missed.next_deadline());
  return earliest;
}

IntakeResult Events::on_rumor(RumorOffer& offer) {
  const Rumor& rumor = offer.rumor;
  const auto decoded = decode_event(rumor.content());
  if (!decoded) return IntakeResult::refused;
  const EventHeader& event = decoded.value();
  if (rumor.payload.size() != event.payload_size) return IntakeResult::refused;
  if (event.is_large && !decode_manifest(rumor.payload)) return IntakeResult::refused;

  if (has_left(s_)) return IntakeResult::known;  // this node could not hand it over
  // The forwarder may not know of the eviction yet.
  if (s_.verdicts.is_evicted(event.origin, event.serial)) return IntakeResult::known;
  Member* const origin = s_.table.find(event.origin);
  if (origin == nullptr) {
    if (const auto result = admit_forgotten(event, offer); result != IntakeResult::accepted) return result;
  } else {
    if (origin->newest_serial() < event.serial) return orphan(RumorKind::credential, event, offer);
    if (origin->state == MemberState::evicted) return IntakeResult::known;
    // A clone's event would take a sequence that this process is about to use.
    if (origin == s_.self && event.generation >= s_.generation) return IntakeResult::known;
    // The claim of a new process is on its way, and ordering needs it. For an old event, nobody may have it any more.
    const bool lacks_core = !origin->core || origin->core->core.at.generation < event.generation;
    if (lacks_core && is_fresh(event)) return orphan(RumorKind::core, event, offer);
  }
  const Signer signer = origin != nullptr ? origin->credential : store.origin(event.origin)->credential;
  if (s_.verdicts.is_evicted(event.origin, signer->credential.identity, event.serial)) return IntakeResult::known;
  // A credential without a claim may be that of a member that expired long ago.
  if ((origin == nullptr || !origin->core) && event.at > signer->credential.not_after) return IntakeResult::known;

  const IntakeResult judged =
      judge(event, signer, origin, rumor, offer.sender != nullptr && *offer.sender == event.origin);
  const bool is_replaced = event.serial < signer->credential.serial && !s_.has_met_old_key;
  if (is_replaced && (judged == IntakeResult::accepted || store.find(key_in_store(event)) != nullptr)) {
    // Failed checks are limited like those under an old key (signed_by.h).
    Rights& rights = gate.access.rights;
    const std::uint64_t checks = s_.counters.signature_checks;
    rights.offer_former(*signer, event.serial, offer.forgotten_credential);
    s_.has_met_old_key = s_.counters.signature_checks > checks && rights.find_former(*signer, event.serial) == nullptr;
  }
  if (judged == IntakeResult::accepted) apply(event, signer, origin, offer);
  return judged;
}

// For an origin that is not in the member table. `accepted`: the store has a credential for the event. A credential
// below the origin's floor may have a key that was replaced.
IntakeResult Events::admit_forgotten(const EventHeader& event, RumorOffer& offer) {
  const Bytes credential = offer.forgotten_credential;
  const EventStore::Origin* const known = store.origin(event.origin);
  if (known != nullptr && known->credential->credential.serial >= event.serial) return IntakeResult::accepted;
  const Floor* const floor = s_.floors.find(event.origin);
  if (floor == nullptr || credential.empty()) return orphan(RumorKind::credential, event, offer);
  const Rumor record{RumorKind::credential, credential, {}};
  auto offered = decode_credential(record.content());
  const Serial least = std::max(event.serial, floor->at.serial);
  if (!offered || offered.value().id != event.origin || offered.value().serial < least) {
    return orphan(RumorKind::credential, event, offer);
  }
  if (s_.verdicts.is_void(offered.value())) return IntakeResult::refused;
  if (s_.has_met_old_key || !store.has_room(event.origin)) return IntakeResult::known;
  const auto verified =
      verify_credential(s_.authorities, std::move(offered.value()), record.content(), record.signature());
  if (note_check(s_.counters, verified.has_value()) != IntakeResult::accepted) {
    // Another member may have brought the credential, so the event's forwarder is no forger. Such checks are limited
    // like those under an old key (signed_by.h).
    s_.has_met_old_key = true;
    return IntakeResult::refused;
  }
  store.open(HeldCredential(verified.value().credential, to_vector(credential)));
  return IntakeResult::accepted;
}

IntakeResult Events::judge(const EventHeader& event, const Signer& signer, const Member* origin, const Rumor& rumor,
                           bool is_by_origin) {
  if (const auto* const held = store.find(key_in_store(event))) return meet_again(event, signer, held->rumor(), rumor);
  if (!in_time(event)) {
    ++counters_["events_out_of_time"];
    if (event.at > s_.wall_now()) cursors.on_deferred(key_in_store(event), EventCursors::Deferral::from_future);
    if (origin != nullptr) meet_future(event, *origin, rumor, is_by_origin);
    return IntakeResult::known;
  }
  if (event_payload_digest(rumor.payload) != event.payload_digest) return IntakeResult::refused;
  if (!is_within_limits(event, origin, is_by_origin)) {
    if (!is_delivered(event)) ++counters_["events_over_quota"];
    const bool may_come = store.has_room(event.origin) && (origin == nullptr || !s_.quotas.floods(s_.now, *origin));
    if (may_come) cursors.on_deferred(key_in_store(event), EventCursors::Deferral::over_limit);
    return IntakeResult::known;
  }
  return check_signer(s_, *signer, event.serial, SignDomain::event, rumor);
}

// Limits are tested before the signature and charged after it. Otherwise a forger could silence an origin.
bool Events::is_within_limits(const EventHeader& event, const Member* origin, bool is_by_origin) {
  const EventStore::Origin* const known = store.origin(event.origin);
  if (known == nullptr || s_.quotas.is_lifted()) return store.has_room(event.origin);
  const HeldCredential& signer = origin != nullptr ? *origin->credential : *known->credential;
  const Crowd crowd = rates.crowd_of(signer);
  const bool floods = origin != nullptr && s_.quotas.floods_by_choice(s_.now, *origin);
  // A flooder has no backlog, and no events of other generations.
  if (floods && (is_delivered(event) || !is_current(event, origin) || !is_fresh(event))) return false;
  if (is_fresh(event) && !is_delivered(event) && !known->fresh.allows(s_.now, budgets::events(crowd))) {
    if (origin == nullptr) return false;
    s_.quotas.admits(s_.now, *origin, budget_, 1, is_by_origin);
    if (s_.quotas.floods_by_choice(s_.now, *origin)) {
      withdraw(event.origin);
      store.end_oldest(event.origin, EventGaps::kDoubted);
    }
    return false;
  }
  if (is_excess(signer, origin) && !rates.allows_excess(is_fresh(event) && !is_delivered(event))) return false;
  return known->backlog.allows(s_.now, budgets::event_backlog(crowd)) && store.has_room(event.origin);
}

// The quota for relaying measures the equal share.
bool Events::is_excess(const HeldCredential& signer, const Member* origin) const {
  return rates.is_trusted(signer) && (origin == nullptr || !s_.quotas.allows(s_.now, *origin, budget_));
}

// An event from the future shows that one of two clocks is wrong. This node warns of that, and expects the event. If
// the origin itself has brought it, its signature needs no check.
void Events::meet_future(const EventHeader& event, const Member& origin, const Rumor& rumor, bool is_by_origin) {
  if (event.at <= s_.wall_now() + kSkew) return;
  if (is_by_origin) cursors.on_future(key_in_store(event), event.ttl);
  if (!is_current(event, &origin) || s_.now < warn_at_) return;
  warn_at_ = s_.now + kWarnAgain;
  if (check_signer(s_, *origin.credential, event.serial, SignDomain::event, rumor) != IntakeResult::accepted) return;
  s_.services.get<ClockWatch>().on_skewed(origin, event.at);
  cursors.on_future(key_in_store(event), event.ttl);
}

// The same event again, or a second one at its position.
IntakeResult Events::meet_again(const EventHeader& event, const Signer& signer, const Rumor& held, const Rumor& rumor) {
  if (equal(held.content(), rumor.content()) || event.origin == s_.id()) return IntakeResult::known;
  const auto check = check_signer(s_, *signer, event.serial, SignDomain::event, rumor);
  if (check != IntakeResult::accepted) return check;
  ++s_.counters.conflicts;  // what was delivered stays delivered
  s_.effects.post(TwoStories{RumorKind::event, event.origin, to_vector(held.record), to_vector(rumor.record)});
  return IntakeResult::known;
}

// After the clock was set back, an event that was fresh at the step also counts, until its TTL or kStepGrace ends.
bool Events::in_time(const EventHeader& event) const noexcept {
  const WallTime now = s_.wall_now();
  const WallTime ends = event.at + event.ttl + kSkew;
  if (event.at <= now + kSkew) return now <= ends;
  const Duration since_step = s_.now - (reading_expires_at_ - kStepGrace);
  const bool was_fresh = event.at <= highest_reading_ + kSkew && highest_reading_ <= event.at + kSkew;
  return was_fresh && since_step < kStepGrace && since_step <= ends - highest_reading_;
}

void Events::on_call_end() {
  if (s_.wall_now() < highest_reading_ && s_.now < reading_expires_at_) return;
  highest_reading_ = s_.wall_now();
  reading_expires_at_ = s_.now + kStepGrace;
}

// An origin delivers its event when it sends it. Only its quorum statements may still be open after a restart.
bool Events::is_delivered(const EventHeader& event) const noexcept {
  if (event.origin == s_.id() && event.policy != EventPolicy::corroborated) return true;
  return deliveries.has(event.origin, store.range_of(key_in_store(event)));
}

void Events::apply(const EventHeader& event, const Signer& signer, Member* origin, const RumorOffer& offer) {
  const Rumor& rumor = offer.rumor;
  const Crowd crowd = rates.crowd_of(*signer);
  const Rate backlog = budgets::event_backlog(crowd);
  EventStore::Origin& entry = *store.open(signer);
  entry.backlog.take(s_.now, backlog);
  entry.kept_until = std::max(entry.kept_until, entry.backlog.ready_at(backlog, backlog.burst()));
  store.add(entry, event, rumor);
  handover_.on_added(event);
  if (origin != nullptr && offer.sender != nullptr) payloads_.note_forwarder(*origin, *offer.sender);
  const bool is_above_share = is_excess(*signer, origin);
  if (is_above_share) rates.take_excess(is_fresh(event) && !is_delivered(event));
  if (is_delivered(event)) {
    const auto verdict = deliveries.judge(event.origin, key_in_store(event).at);
    if (verdict == Deliveries::Verdict::too_old) ++counters_["events_too_old"];
    if (event.is_large || is_own_name(event.name)) keep_payload(key_in_store(event));
    if (gate.forwarding != nullptr) gate.forwarding->on_held_again(event);
    return;
  }
  if (is_fresh(event)) {
    entry.fresh.take(s_.now, budgets::events(crowd));
    rates.on_fresh_event(*signer);
  }
  deliver(event, origin);
  if (origin == nullptr) return;
  const bool is_within_share = s_.quotas.allows(s_.now, *origin, budget_);
  if (is_within_share) s_.quotas.take(s_.now, *origin, budget_);
  if (is_within_share || (is_above_share && is_fresh(event))) pass_on(event, *origin, rumor, offer.sender);
}

void Events::deliver(const EventHeader& event, Member* origin) {
  const EventKey key = key_in_store(event);
  if (is_current(event, origin)) gaps.on_taken(*origin, event.sequence, store.range_of(key).last.sequence);
  if (origin != s_.self) cursors.on_verified(key, event.at, is_current(event, origin) && is_fresh(event));
  // The process that asked may have ended. Otherwise deliver_question follows.
  if (!is_current(event, origin) && event.policy == EventPolicy::question) return order.add_placeholder(key);
  release(store.delivery_of(key));
}

void Events::deliver_question(const EventKey& key) {
  const EventStore::Held* const held = store.find(key);
  if (held == nullptr || held->policy != EventPolicy::question || deliveries.has(key.origin, key.at)) return;
  release(store.delivery_of(key));
}

// Gives the delivery all payloads that it depends on. False if one is missing: on_payload follows then.
bool Events::gather(Delivery& delivery) {
  if (!large.complete(delivery)) return false;
  return delivery.needs_quorum || gate.forwarding == nullptr || gate.forwarding->complete_carrier(delivery);
}

// Fetches the payload of a delivered event, for the members that still lack it.
void Events::keep_payload(const EventKey& key) {
  if (store.find(key) == nullptr) return;
  Delivery delivery = store.delivery_of(key);
  gather(delivery);
}

// A statement counts while its payload is on its way. The quorum's delivery waits for that.
void Events::release(Delivery delivery) {
  const bool is_statement = delivery.needs_quorum;
  const EventRange range = store.range_of({delivery.id, {delivery.generation, delivery.sequence}});
  const std::uint64_t count = range.last.sequence.value - range.first.sequence.value + 1;
  if (!gather(delivery) && !is_statement) return order.await(delivery);
  if (order.add(delivery) && !is_statement) counters_["events_delivered"] += count;
}

void Events::on_payload(const EventKey& key) {
  const EventStore::Held* const held = store.find(key);
  if (held == nullptr) return on_payload_lost(key);
  const bool is_statement = held->policy == EventPolicy::corroborated;
  if (deliveries.has(key.origin, store.range_of(key)) || (key.origin == s_.id() && !is_statement)) {
    order.give_up(key);  // a merged range of deliveries may have covered it meanwhile
    return keep_payload(key);
  }
  Delivery delivery = store.delivery_of(key);
  if (!is_statement) return release(std::move(delivery));
  if (large.complete(delivery)) quorum.on_payload(key);
}

void Events::on_payload_lost(const EventKey& key) {
  if (order.lose(key)) report_undeliverable(key);
}

void Events::report_undeliverable(const EventKey& key) {
  ++counters_["events_without_payload"];
  if (!loss_notices_.take(s_.now, kLossNotices)) return;
  const Member* const origin = s_.table.find(key.origin);
  s_.event(Event::Kind::undeliverable, origin != nullptr ? *origin : *s_.self,
           "an event of " + (origin != nullptr ? reported_name(*origin) : to_hex(key.origin)) +
               " ended before its payload arrived; the TTL must cover the transfer, a live member must hold the "
               "payload, and payload_memory must have room for it");
}

// If the asker of a query tells everybody itself, the tree only serves the members that it does not reach, and
// passes on only the question's id.
void Events::pass_on(const EventHeader& event, const Member& origin, const Rumor& rumor, const NodeId* from) {
  const bool is_told = event.policy == EventPolicy::question && s_.live <= kDirectMost;
  // The others have what a sync brings before the join.
  if (s_.joined || s_.rejoins) tree_.spread(rumor, {event.origin, event.at, from, !is_told});
  // A flooder's events are left to anti-entropy. The tree keeps their ids, so that it does not request them.
  // A single refusal is not enough, because an honest member can have one.
  const bool is_harmful = s_.quotas.is_flooded(s_.now) || s_.quotas.is_nearly_used(s_.now, origin, budget_);
  if (is_harmful && s_.quotas.floods_by_choice(s_.now, origin)) withdraw(event.origin);
}

bool Events::needs_all_members() const noexcept {
  const EventStore::Origin* const own = store.origin(s_.id());
  return own != nullptr && !own->events.empty();
}

Rumor Events::find(const NodeId& origin, Sequence sequence) const {
  const Member* const member = s_.table.find(origin);
  const bool has_core = member != nullptr && member->core;
  const auto key = has_core ? store.covering({origin, {member->core->core.at.generation, sequence}}) : std::nullopt;
  return key ? store.find(*key)->rumor() : Rumor{RumorKind::event, {}, {}};
}

// --- across a restart ---

namespace {

FormerEvents stored_former_events(const Snapshot& snapshot, const NodeId& id) {
  const auto is_own = [&id](const SnapshotRecord& record) { return peek_body_id(record.body) == id; };
  const auto own = std::ranges::find_if(snapshot.members, is_own);
  if (own == snapshot.members.end()) return {};
  const auto body = decode_body(own->body);
  if (!body) return {};
  return FormerEvents(decode_body_fields(body.value().fields).value_or(BodyFields{}).former_events);
}

std::optional<Core> stored_claim(const Snapshot& snapshot, const NodeId& id) {
  for (const SnapshotRecord& record : snapshot.members) {
    if (!is_signed_record(record.core)) continue;
    const auto claim = decode_core(content_of(record.core));
    if (claim && claim.value().id == id) return claim.value();
  }
  return std::nullopt;
}

}  // namespace

void Events::restore(const Snapshot& snapshot) {
  former_events_ = stored_former_events(snapshot, s_.id());
  if (snapshot.events) {
    for (const auto& entry : snapshot.events->delivered) {
      deliveries.restore(entry);
      cursors.restore(entry);
      if (entry.origin == s_.id()) continue_after(entry.ranges.back().last);
    }
    quorum.restore(snapshot.events->agreed);
    for (const auto& own : snapshot.events->own) restore_own(own);
  } else {
    restore_windows(snapshot.windows);
  }
  s_.services.get<Outbox>().restore();
  // After a lost disk, the numbers start again, but syncs bring back older own events. The stored claim shows which
  // numbers to continue. It must not raise them, because it can count events that never reached the disk.
  if (const auto claim = stored_claim(snapshot, s_.id()); claim && claim->next_event < s_.next_event) {
    continue_after(position_before({claim->at.generation, claim->next_event}));
  }
  if (s_.next_event == Sequence{1}) former_events_ = {};
  // Own events that the former process's application has not taken go before those of this process.
  const EventStore::Origin* const sent = store.origin(s_.id());
  if (sent != nullptr && inbox.awaits_take()) {
    for (const auto& [at, held] : sent->events) {
      const bool is_taken = deliveries.has(s_.id(), store.range_of({s_.id(), at}).last);
      if (!is_taken && held.policy == EventPolicy::origin_signed) release(store.delivery_of({s_.id(), at}));
    }
  }
  for (Member* const member : s_.table.all()) {
    if (!member->core) continue;
    const Sequence next = deliveries.next(member->id(), member->core->core.at.generation);
    if (next > member->core->core.next_event) member->own_events().begin(next);
  }
  absence_.on_restored();
}

// Sequence numbers go on across a restart, so that other members notice if they lack the former process's last events.
void Events::continue_after(EventPosition last) {
  if (last <= own_restored_ || last.generation == Generation{} || last.generation >= s_.generation) return;
  own_restored_ = last;
  // Only a thief of the key signs such a number. Continuing from it could leave none, even under a new key.
  const bool is_huge = last.sequence.value > std::numeric_limits<std::uint64_t>::max() / 2;
  s_.next_event = Sequence{is_huge ? 1 : last.sequence.value + 1};
  former_events_.continue_after({last.generation, Sequence{s_.next_event.value - 1}});
  cursors.pass(s_.id(), last, /*is_ordered=*/false);
}

const EventStore::Held* Events::restore_own(const EventSnapshot::Own& own) {
  const Rumor rumor{RumorKind::event, own.record, own.payload};
  const auto decoded = decode_event(rumor.content());
  if (!decoded) return nullptr;
  const EventHeader& event = decoded.value();
  const EventKey key = key_in_store(event);
  if (event.origin != s_.id() || event.generation >= s_.generation) return nullptr;
  const auto pack = pack_head_of(event, own.payload);
  continue_after({event.generation, Sequence{event.sequence.value + (pack ? pack->count - 1U : 0U)}});
  // An event that seems to be from the future stays, because the clock may be behind since the restart.
  if (s_.wall_now() > event.at + event.ttl + kSkew) return nullptr;
  if (const EventStore::Held* const held = store.find(key)) return held;
  if (!store.has_room(event.origin)) return nullptr;
  if (own.payload.size() != event.payload_size || event_payload_digest(own.payload) != event.payload_digest)
    return nullptr;
  if (event.is_large && !decode_manifest(own.payload)) return nullptr;
  const PublicKey& signer = s_.self->credential->credential.identity;
  if (!verify(signer, SignDomain::event, s_.cluster, rumor.content(), rumor.signature())) return nullptr;
  store.add(*store.open(s_.self->credential), event, rumor);
  handover_.on_added(event);
  has_restored_own_ = true;
  if (!is_delivered(event)) quorum.take(key);
  return store.find(key);
}

// Fetches the payloads of the events that earlier processes sent.
void Events::resume_own() {
  has_restored_own_ = false;
  const EventStore::Origin* const own = store.origin(s_.id());
  if (own == nullptr) return;
  for (const auto& [at, event] : own->events) {
    if (at.generation < s_.generation) keep_payload({s_.id(), at});
  }
  rates.resume();
}

// The writer of such a snapshot accepted no event below the sequence in a member's core, so it had no need to record
// those. Any of them may have been delivered.
void Events::restore_windows(const std::vector<SnapshotWindow>& windows) {
  for (const Member* const member : s_.table.all()) {
    if (!member->core) continue;
    EventWindow untouched;
    untouched.from = member->core->core.next_event;
    deliveries.restore({member->id(), ranges_of(untouched, member->core->core.at.generation)});
  }
  for (const SnapshotWindow& each : windows) deliveries.restore({each.origin, ranges_of(each.window, each.generation)});
}

EventSnapshot Events::save(bool all) const {
  EventSnapshot out;
  deliveries.save(out, all);
  cursors.save(out);
  quorum.save(out, all);
  inbox.correct(out);
  return out;
}

void Events::note_written() {
  deliveries.note_written();
  quorum.note_written();
  inbox.note_written();
}

}  // namespace quorumor
