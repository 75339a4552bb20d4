#include "services/broadcast/recent_rumors.h"

namespace quorumor {

RecentRumors::Entry& RecentRumors::add(Entry entry) {
  if (size() == kRumorsMax) drop_oldest();
  entry.position = end();
  ids_.emplace(entry.id, entry.position);
  newest_[{entry.origin, entry.kind}] = entry.position;
  return entries_.emplace_back(std::move(entry));
}

RecentRumors::Entry* RecentRumors::find(RumorId id) noexcept {
  const auto found = ids_.find(id);
  return found != ids_.end() ? &entries_[static_cast<std::size_t>(found->second - begin_)] : nullptr;
}

void RecentRumors::withdraw(const NodeId& origin, RumorKind kind) {
  if (newest_.erase({origin, kind}) == 0) return;
  for (Entry& entry : entries_) {
    if (entry.origin != origin || entry.kind != kind) continue;
    entry.record = {};
    entry.payload = {};
  }
}

void RecentRumors::forget_link(std::size_t slot) noexcept {
  for (Entry& entry : entries_) {
    for (LinkSet* const links : {&entry.holders, &entry.duplicates, &entry.resent, &entry.resent_twice}) {
      (*links)[slot] = false;
    }
  }
}

void RecentRumors::expire(Instant now) {
  while (!empty() && entries_.front().arrived + kKept <= now) drop_oldest();
}

void RecentRumors::drop_oldest() {
  const Entry& oldest = entries_.front();
  const auto newest = newest_.find({oldest.origin, oldest.kind});
  if (newest != newest_.end() && newest->second == oldest.position) newest_.erase(newest);
  ids_.erase(oldest.id);
  entries_.pop_front();
  ++begin_;
}

}  // namespace quorumor
