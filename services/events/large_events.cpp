#include "services/events/large_events.h"

#include <algorithm>
#include <utility>

namespace quorumor {

LargeEvents::LargeEvents(const Needs<ReadsClock, ReadsSelf>& needs, Payloads& payloads, const EventStore& store,
                         EventRates& rates, std::function<void(const EventKey&)> on_ready)
    : s_(needs), payloads_(payloads), store_(store), rates_(rates), on_ready_(std::move(on_ready)) {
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
  const bool awaits_turn = held->turn == EventStore::Turn::waiting;
  const Instant until = awaits_turn ? std::max(held->until, s_.now + kKeptWhileWaiting) : held->until;
  if (rates_.may_fetch(key, manifest)) {
    if (Payload payload = payloads_.fetch(manifest, {key.origin, /*peer=*/std::nullopt, until})) return payload;
  } else {
    progress_[key.origin].at = s_.now;  // this node holds the download back, so it has not stalled
  }
  if (waiting_.empty()) recheck_at_ = s_.now + kRecheckEvery;
  waiting_.emplace(manifest.root, key);
  return nullptr;
}

void LargeEvents::on_payload(const Digest& root) {
  std::vector<EventKey> ready;
  for (auto at = waiting_.lower_bound({root, {}}); at != waiting_.end() && at->first == root; at = waiting_.erase(at)) {
    ready.push_back(at->second);
    // A small download can begin and end between two rechecks, so `note_progress` does not see it.
    if (const auto found = progress_.find(at->second.origin); found != progress_.end()) found->second.at = s_.now;
  }
  for (const EventKey& key : ready) on_ready_(key);
}

void LargeEvents::on_timer() {
  if (waiting_.empty() || s_.now < recheck_at_) return;
  recheck_at_ = s_.now + kRecheckEvery;
  note_progress();
  for (const auto& [root, key] : std::exchange(waiting_, {})) on_ready_(key);
}

// An origin's downloads share its memory and its slots, so one that waits for another counts as moving.
void LargeEvents::note_progress() {
  std::map<NodeId, Progress> present;
  for (const auto& [root, key] : waiting_) {
    const auto view = payloads_.view(root);
    present[key.origin].bytes += view ? view->held : 0;
  }
  for (auto& [origin, progress] : present) {
    const Progress& before = progress_[origin];
    progress.at = progress.bytes != before.bytes ? s_.now : before.at;
  }
  progress_ = std::move(present);
}

Instant LargeEvents::progressed_at(const NodeId& origin) const {
  const auto found = progress_.find(origin);
  return found != progress_.end() ? found->second.at : Instant{};
}

}  // namespace quorumor
