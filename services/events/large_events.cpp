#include "services/events/large_events.h"

#include <utility>

namespace quorumor {

LargeEvents::LargeEvents(const Needs<ReadsClock>& needs, Payloads& payloads, const EventStore& store,
                         std::function<void(const EventKey&)> on_ready)
    : s_(needs), payloads_(payloads), store_(store), on_ready_(std::move(on_ready)) {
  payloads_.listen([this](const Manifest& manifest, const Payload&) { on_payload(manifest.root); });
}

bool LargeEvents::complete(Event& notice) {
  if (notice.manifest.size == 0) return true;
  const EventKey key{notice.id, {notice.generation, notice.sequence}};
  const EventStore::Held* const held = store_.find(key);
  if (held == nullptr) return false;
  notice.large = payloads_.fetch(notice.manifest, {key.origin, std::nullopt, held->until});
  if (notice.large) return true;
  if (waiting_.empty()) look_at_ = s_.now + kLookEvery;
  waiting_.emplace(notice.manifest.root, key);
  return false;
}

void LargeEvents::on_payload(const Digest& root) {
  std::vector<EventKey> ready;
  for (auto at = waiting_.lower_bound({root, {}}); at != waiting_.end() && at->first == root; at = waiting_.erase(at)) {
    ready.push_back(at->second);
  }
  for (const EventKey& key : ready) {
    if (store_.find(key) != nullptr) on_ready_(key);
  }
}

void LargeEvents::on_timer() {
  if (waiting_.empty() || s_.now < look_at_) return;
  look_at_ = s_.now + kLookEvery;
  for (const auto& [root, key] : std::exchange(waiting_, {})) {
    if (store_.find(key) != nullptr) on_ready_(key);
  }
}

}  // namespace quorumor
