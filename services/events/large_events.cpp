#include "services/events/large_events.h"

#include <utility>

namespace quorumor {

LargeEvents::LargeEvents(const Needs<ReadsClock, ReadsSelf>& needs, Payloads& payloads, const EventStore& store,
                         std::function<void(const EventKey&)> on_ready)
    : s_(needs), payloads_(payloads), store_(store), on_ready_(std::move(on_ready)) {
  payloads_.listen([this](const Manifest& manifest, const Payload&) { on_payload(manifest.root); });
}

bool LargeEvents::complete(Delivery& delivery) {
  if (delivery.manifest.size == 0) return true;
  Payload payload = await(delivery, delivery.manifest);
  if (!delivery.zone.empty() && delivery.zone != s_.self->credential->credential.zone) return true;
  delivery.large = std::move(payload);
  if (!delivery.large) return false;
  // A small payload travels by manifest if the zone's name leaves it no room. The application still gets it inline.
  if (!delivery.zone.empty() && delivery.manifest.size <= limits::kEventPayload) {
    delivery.payload = to_vector(bytes_of(delivery.large));
    delivery.large = nullptr;
    delivery.manifest = {};
  }
  return true;
}

Payload LargeEvents::await(const Delivery& delivery, const Manifest& manifest) {
  const EventKey key{delivery.id, {delivery.generation, delivery.sequence}};
  const EventStore::Held* const held = store_.find(key);
  if (held == nullptr) return nullptr;
  if (Payload payload = payloads_.fetch(manifest, {key.origin, /*peer=*/std::nullopt, held->until})) return payload;
  if (waiting_.empty()) recheck_at_ = s_.now + kRecheckEvery;
  waiting_.emplace(manifest.root, key);
  return nullptr;
}

void LargeEvents::on_payload(const Digest& root) {
  std::vector<EventKey> ready;
  for (auto at = waiting_.lower_bound({root, {}}); at != waiting_.end() && at->first == root; at = waiting_.erase(at)) {
    ready.push_back(at->second);
  }
  for (const EventKey& key : ready) on_ready_(key);
}

void LargeEvents::on_timer() {
  if (waiting_.empty() || s_.now < recheck_at_) return;
  recheck_at_ = s_.now + kRecheckEvery;
  for (const auto& [root, key] : std::exchange(waiting_, {})) on_ready_(key);
}

}  // namespace quorumor
