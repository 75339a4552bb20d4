#include "services/events/event_store.h"

#include "membership/parts/names.h"
#include "services/events/event_pack.h"
#include "services/events/zoned_event.h"
#include "services/succession/order/succession.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr unsigned kHashBits = 5;
constexpr std::uint64_t kHashValues = (1U << kHashBits) - 1;  // 1 to 31
static_assert(EventStore::kSlots << kHashBits == 256);

// Long enough for the events that follow a credential in a sync.
constexpr Duration kOpenFor = 60s;

// What an event adds to the sum of a slot.
std::uint64_t slot_summand(const EventStore::Held& event, std::uint64_t slot) noexcept {
  const WallTime begins = WallTime{} + static_cast<std::int64_t>(slot) * EventStore::kSlot;
  if (event.at + EventStore::kSkew > begins || event.ends < begins + EventStore::kSlot) return 0;
  ByteArray<16> salt{};
  store_le(salt.data(), slot);
  store_le(salt.data() + 8, event.hash);
  return siphash(salt, {});
}

}  // namespace

EventStore::Origin* EventStore::open(const Shared<HeldCredential>& credential) {
  const NodeId& id = credential->credential.id;
  if (origins_.size() >= kOriginsMost && !origins_.contains(id)) return nullptr;
  Origin& origin = origins_[id];
  if (origin.credential && origin.credential->credential.identity != credential->credential.identity)
    trim(id, /*kept=*/0);
  origin.credential = credential;
  origin.kept_until = std::max(origin.kept_until, s_.now + kOpenFor);
  return &origin;
}

const EventStore::Origin* EventStore::origin(const NodeId& id) const noexcept {
  const auto found = origins_.find(id);
  return found != origins_.end() ? &found->second : nullptr;
}

const EventStore::Held* EventStore::find(const EventKey& key) const noexcept {
  const Origin* const of = origin(key.origin);
  if (of == nullptr) return nullptr;
  const auto found = of->events.find(key.at);
  return found != of->events.end() && !found->second.has_ended(s_.now) ? &found->second : nullptr;
}

EventRange EventStore::range_of(const EventKey& key) const noexcept {
  EventRange range{key.at, key.at};
  const Origin* const of = origin(key.origin);
  if (of == nullptr) return range;
  const auto found = of->events.find(key.at);
  if (found != of->events.end()) range.last.sequence.value += found->second.count - 1U;
  return range;
}

std::optional<EventKey> EventStore::covering(const EventKey& key) const noexcept {
  const Origin* const of = origin(key.origin);
  if (of == nullptr) return std::nullopt;
  const auto after = of->events.upper_bound(key.at);
  if (after == of->events.begin()) return std::nullopt;
  const EventKey first{key.origin, std::prev(after)->first};
  return find(first) != nullptr && key.at <= range_of(first).last ? std::optional(first) : std::nullopt;
}

std::string EventStore::origin_name(const NodeId& id) const {
  if (const Member* const member = s_.table.find(id)) return reported_name(*member);
  const std::string_view name = origins_.at(id).credential->credential.name;
  return s_.table.find_name(name) == nullptr ? std::string(name) : to_hex(id);
}

Bytes EventStore::credential_for(const NodeId& id, const Held& event) const noexcept {
  const HeldCredential& stored = *origins_.at(id).credential;
  const Member* const member = stored.credential.serial < event.serial ? s_.table.find(id) : nullptr;
  if (member == nullptr) return stored.record;
  const bool needs_renewal = member->credential->credential.serial < event.serial && member->renewal() != nullptr;
  return needs_renewal ? member->renewal()->record : member->credential->record;
}

Bytes EventStore::former_credential(const NodeId& id, const Held& event) const noexcept {
  const Member* const member = s_.table.find(id);
  const HeldCredential& present = member != nullptr ? *member->credential : *origins_.at(id).credential;
  if (present.credential.serial <= event.serial) return {};
  const HeldCredential* const former = access_.rights.find_former(present, event.serial);
  // An invited member's credential has no role, so no peer needs it.
  return former != nullptr && !former->credential.is_invited ? Bytes(former->record) : Bytes();
}

std::optional<Signatory> EventStore::signatory_of(const EventKey& key) const {
  const Held* const held = find(key);
  if (held == nullptr) return std::nullopt;
  Signatory out = access_.rights.signatory_of(*origins_.at(key.origin).credential, held->serial);
  return access_.rights.judge(out.under, out.rights) ? std::optional(std::move(out)) : std::nullopt;
}

Delivery EventStore::delivery_of(const EventKey& key) const {
  const Origin& from = origins_.at(key.origin);
  const Held& held = from.events.at(key.at);
  const EventHeader event = decode_event(held.rumor().content()).value();
  Delivery out;
  out.kind = event.policy == EventPolicy::question ? Delivery::Kind::query : Delivery::Kind::user_event;
  out.id = event.origin;
  out.name = origin_name(key.origin);
  set_sender(out, access_.rights.signatory_of(*from.credential, held.serial));
  out.generation = event.generation;
  const Member* const member = s_.table.find(key.origin);
  if (member != nullptr && member->core && member->core->core.at.generation == event.generation) {
    out.incarnation = member->core->core.at.incarnation;
  }
  out.topic = event.name;
  const bool is_zoned = event.name == kZonedName && event.policy != EventPolicy::question;
  if (event.is_large) {
    out.manifest = decode_manifest(held.payload).value();
  } else if (const auto zoned = is_zoned ? decode_zoned_event(held.payload) : std::nullopt) {
    out.zone = zoned->zone;
    out.topic = zoned->name;
    out.payload = to_vector(zoned->payload);
    out.manifest = zoned->manifest.value_or(Manifest{});
  } else {
    out.payload = held.payload;
    if (const auto pack = pack_head_of(event, held.payload)) out.manifest = pack->manifest.value_or(Manifest{});
  }
  out.sequence = event.sequence;
  out.sent_at = event.at;
  out.ttl = event.ttl;
  out.needs_quorum = event.policy == EventPolicy::corroborated;
  return out;
}

// --- shares ---

std::size_t EventStore::count_of(const NodeId& id) const noexcept {
  const Origin* const of = origin(id);
  return of != nullptr ? of->events.size() : 0;
}

EventStore::Origins::const_iterator EventStore::largest() const noexcept {
  const auto weight = [this](const auto& entry) { return entry.first == s_.id() ? 0 : entry.second.events.size(); };
  return std::max_element(origins_.begin(), origins_.end(),
                          [&](const auto& a, const auto& b) { return weight(a) < weight(b); });
}

std::size_t EventStore::own_share() const noexcept {
  const std::size_t whole = kShare * scale(), half = capacity() / 2;
  return size_ < half ? whole : std::min(whole, half / std::max<std::size_t>(s_.live, 1));
}

std::size_t EventStore::own_room() const noexcept {
  return is_share_full(EventPolicy::origin_signed) ? 0 : own_share() - count_of(s_.id());
}

bool EventStore::is_share_full(EventPolicy policy) const noexcept {
  return count_of(s_.id()) >= own_share() + (policy == EventPolicy::question ? kQueryRoom : 0) || !has_room(s_.id());
}

bool EventStore::has_room(const NodeId& id) const noexcept {
  if (origins_.size() >= kOriginsMost && !origins_.contains(id)) return false;
  const std::size_t held = count_of(id);
  // A full store still has room if another origin holds more events, because `add` then drops one of those.
  return held < kOfOrigin * scale() && (size_ < capacity() || held + 1 < largest()->second.events.size());
}

// --- changes ---

void EventStore::add(Origin& origin, const EventHeader& event, const Rumor& rumor) {
  const EventPosition at = key_in_store(event).at;
  if (const auto ended = origin.events.find(at); ended != origin.events.end()) erase(event.origin, origin, ended);
  if (size_ == capacity()) {
    const auto victim = largest();
    trim(victim->first, victim->second.events.size() - 1);
  }
  Held held;
  held.record = to_vector(rumor.record);
  held.payload = to_vector(rumor.payload);
  held.serial = event.serial;
  held.at = event.at;
  held.ends = event.at + event.ttl;
  // The clamp keeps a wrong wall clock from holding the event much longer than its TTL.
  held.until = s_.now + std::clamp(held.ends + kSkew - s_.wall_now(), -kSkew, event.ttl + 2 * kSkew);
  held.hash = siphash(ByteArray<16>{}, rumor.content());
  held.policy = event.policy;
  if (const auto pack = pack_head_of(event, rumor.payload)) held.count = pack->count;
  ++size_;
  bytes_ += held.record.size() + held.payload.size();
  for (Sum& sum : sums_) sum.value += sum.slot ? slot_summand(held, *sum.slot) : 0;
  origin.first_end = std::min(origin.first_end, held.until);
  origin.events.emplace(at, std::move(held));
}

EventStore::Place EventStore::erase(const NodeId& id, Origin& origin, Place at) {
  const Held& held = at->second;
  if (listener_) listener_({id, at->first}, held);
  --size_;
  bytes_ -= held.record.size() + held.payload.size();
  for (Sum& sum : sums_) sum.value -= sum.slot ? slot_summand(held, *sum.slot) : 0;
  return origin.events.erase(at);
}

void EventStore::trim(const NodeId& id, std::size_t kept) {
  const auto found = origins_.find(id);
  if (found == origins_.end()) return;
  Origin& origin = found->second;
  while (origin.events.size() > kept) erase(id, origin, origin.events.begin());
}

void EventStore::end_oldest(const NodeId& id, std::size_t kept) {
  Origin& origin = origins_.at(id);
  if (origin.events.size() <= kept) return;
  for (auto at = std::prev(origin.events.end(), static_cast<std::ptrdiff_t>(kept)); at != origin.events.begin();) {
    Held& held = (--at)->second;
    // A flooder causes a call with each rumor, so this stops where an earlier call has been.
    if (held.turn == Turn::waiting && held.until <= s_.now) return;
    held.until = std::min(held.until, s_.now);
    origin.first_end = std::min(origin.first_end, held.until);
    if (held.turn != Turn::waiting) at = erase(id, origin, at);
  }
}

void EventStore::set_turn(const EventKey& key, Turn turn) {
  if (find(key) != nullptr) origins_.at(key.origin).events.at(key.at).turn = turn;
}

std::vector<NodeId> EventStore::keep_members(const Succession& succession) {
  std::vector<NodeId> others;
  for (const auto& [id, origin] : origins_) {
    const auto* const listed = succession.find(id, origin.credential->credential.identity);
    if (const Member* const member = s_.table.find(id)) {
      open(member->credential);
    } else if (listed != nullptr && succession.order().is_planned && !s_.verdicts.is_evicted(id, listed->serial)) {
      open(HeldCredential(decode_credential(content_of(listed->record)).value(), to_vector(listed->record)));
    } else {
      others.push_back(id);
    }
  }
  for (const NodeId& id : others) {
    trim(id, /*kept=*/0);
    origins_.erase(id);
  }
  return others;
}

void EventStore::on_timer() {
  if (origins_.empty() || s_.now < prune_at_) return;
  prune_at_ = s_.now + 1s;
  for (auto at = origins_.begin(); at != origins_.end();) {
    prune(at->first, at->second);
    at = at->second.events.empty() && at->second.kept_until <= s_.now ? origins_.erase(at) : std::next(at);
  }
}

void EventStore::prune(const NodeId& id, Origin& origin) {
  const Member* const member = s_.table.find(id);
  if (member != nullptr && member->credential->credential.serial > origin.credential->credential.serial) {
    open(member->credential);
  }
  const PublicKey& key = origin.credential->credential.identity;
  // Any eviction of this key covers the lowest serial.
  const bool has_verdict = s_.verdicts.is_evicted(id, key, Serial{1});
  if (!has_verdict && s_.now <= origin.first_end) return;
  origin.first_end = Instant::max();
  for (auto at = origin.events.begin(); at != origin.events.end();) {
    const Held& held = at->second;
    const bool is_void = held.has_ended(s_.now) || (has_verdict && s_.verdicts.is_evicted(id, key, held.serial));
    if (!is_void) origin.first_end = std::min(origin.first_end, held.until);
    at = is_void ? erase(id, origin, at) : std::next(at);
  }
}

// --- comparing ---

std::vector<EventKey> EventStore::keys() const {
  std::vector<std::pair<std::size_t, EventKey>> turns;
  turns.reserve(size_);
  for (const auto& [id, origin] : origins_) {
    std::size_t turn = 0;
    for (const auto& [at, held] : origin.events) {
      if (s_.now <= held.until) turns.emplace_back(turn++, EventKey{id, at});
    }
  }
  std::sort(turns.begin(), turns.end());
  std::vector<EventKey> out;
  out.reserve(turns.size());
  for (const auto& [turn, key] : turns) out.push_back(key);
  return out;
}

std::uint64_t EventStore::slot_now() const noexcept {
  const WallTime now = std::clamp(s_.wall_now(), WallTime{} + static_cast<int>(kSlots) * kSlot, kRecordTimeMax);
  return static_cast<std::uint64_t>(now.time_since_epoch() / kSlot);
}

std::uint8_t EventStore::summary_of(std::uint64_t slot) const {
  Sum& sum = sums_[slot % kSlots];
  if (sum.slot != slot) {
    sum = {slot, 0};
    for (const auto& [id, origin] : origins_) {
      for (const auto& [at, held] : origin.events) sum.value += slot_summand(held, slot);
    }
  }
  return static_cast<std::uint8_t>((slot % kSlots) << kHashBits | (1 + sum.value % kHashValues));
}

// The summary names its slot only modulo kSlots. This takes the matching slot that is nearest to this node's clock.
bool EventStore::matches(std::uint8_t summary) const {
  const std::uint64_t earliest = slot_now() - kSlots / 2;
  const std::uint64_t named = summary >> kHashBits;
  return summary == summary_of(earliest + (named + kSlots - earliest % kSlots) % kSlots);
}

}  // namespace quorumor
