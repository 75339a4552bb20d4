// The part of `Federation` that catches up after a start or a change of term. Events that this node has delivered
// before are not delivered again, but it cannot know whether it has forwarded them. So those in the event store enter a
// *backlog*, and are exported again as soon as their payloads are complete.
#include "services/federation/federation.h"
#include "services/payloads/content.h"

#include <iterator>
#include <utility>

namespace quorumor {

void Federation::on_held_again(const EventHeader& event) {
  if (event.policy == EventPolicy::question) return;
  const bool is_wanted = event.name == kCarrierName ? !exported_names_.empty() : is_exported(event.name);
  // The operator may have pinned a root since this node delivered the orders.
  const bool may_have_orders = event.name == kRevokedName && pools_.all().size() > 1;
  if ((!is_wanted && !may_have_orders) || backlog_.size() >= events_.store.capacity()) return;
  backlog_.insert(key_in_store(event));
  backlog_at_ = s_.now;
  if (!has_synced_) hold_until_ = s_.now + kCatchUpMax;
}

// Scans the store, because it is restored, and may have synced, before this node begins to act as a gateway.
void Federation::begin_catch_up() {
  for (const EventKey& key : events_.store.keys()) {
    const EventStore::Held& held = *events_.store.find(key);
    const EventHeader event = decode_event(held.rumor().content()).value();
    // Such an event was exported in its turn, but is not recorded as delivered.
    const bool awaits_signers = event.policy == EventPolicy::origin_signed && held.turn == EventStore::Turn::passed &&
                                events_.cosigned.signers_needed(event.name) > 1;
    if (awaits_signers || events_.deliveries.has(key.origin, key.at)) on_held_again(event);
    if (key.origin == s_.id() && event.name == kCarrierName) carried_.insert(event.payload_digest);
  }
  if (events_.deliveries.origins() != 0 || !backlog_.empty()) hold_until_ = s_.now + kCatchUpMax;
}

void Federation::on_effect(const Effect& effect) {
  const auto* const ended = has_synced_ ? nullptr : std::get_if<StreamEnded>(&effect);
  if (ended == nullptr || !ended->succeeded || ended->purpose == StreamPurpose::probe) return;
  has_synced_ = true;
  if (!exports_.empty()) wake_();
}

bool Federation::is_catching_up() const noexcept { return s_.now < hold_until_ && (!has_synced_ || !backlog_.empty()); }

void Federation::catch_up() {
  if (backlog_.empty() || s_.now < backlog_at_) return;
  std::size_t taken = 0;
  for (auto at = backlog_.begin(); at != backlog_.end() && taken < kBacklogStepMax;) {
    const BacklogResult result = take_from_backlog(*at);
    if (result == BacklogResult::lost && at->origin != s_.id() && wake_) note_lost();
    taken += result == BacklogResult::done ? 1 : 0;
    at = result == BacklogResult::waits ? std::next(at) : backlog_.erase(at);
  }
  constexpr Duration kBetweenSteps = 10ms, kWhileExportsWait = 200ms, kInBackground = 2s;
  const Duration poll_interval = is_catching_up() ? kWhileExportsWait : kInBackground;
  backlog_at_ = s_.now + (taken == kBacklogStepMax ? kBetweenSteps : poll_interval);
  if (backlog_.empty() && !exports_.empty()) wake_();
}

Federation::BacklogResult Federation::take_from_backlog(const EventKey& key) {
  const EventStore::Held* const held = events_.store.find(key);
  if (held == nullptr) return BacklogResult::lost;
  // A succession has undone the origin's renewal. Other pools refuse the event until the new authority repeats it.
  const Bytes credential = events_.store.credential_for(key.origin, *held);
  if (decode_credential(content_of(credential)).value().serial < held->serial) return BacklogResult::waits;
  Delivery delivery = events_.store.delivery_of(key);
  if (!events_.large.complete(delivery) || !complete_carrier(delivery)) return BacklogResult::waits;
  if (delivery.topic == kCarrierName) {
    export_carried(delivery);
  } else if (delivery.topic == kRevokedName) {
    on_revocations(delivery);
  } else if (delivery.needs_quorum) {
    export_statement(key, delivery.large);
  } else {
    on_local_event(delivery, {&key, 1});
  }
  return BacklogResult::done;
}

// Exports the event inside a carrier, for the next pool on its way. Queries are not repeated.
void Federation::export_carried(const Delivery& carrier) {
  auto envelope = decode_envelope(carrier.payload);
  if (!envelope) return;
  const auto opened = open_envelope(pools_, *envelope, s_.wall_now());
  if (!opened || opened.value().header().policy == EventPolicy::question) return;
  export_event(std::move(*envelope), carrier.large);
}

// True if an earlier process of this node has sent a carrier with this envelope.
bool Federation::has_carried(const ByteVector& envelope) const {
  if (carried_.empty()) return false;
  if (envelope.size() <= limits::kEventPayload) return carried_.contains(event_payload_digest(envelope));
  const PayloadContent content(make_payload(Bytes(envelope)));
  return carried_.contains(event_payload_digest(encode_manifest(content.manifest())));
}

}  // namespace quorumor
