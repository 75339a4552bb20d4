#include "agent/handlers/state_filter.h"

#include "services/state/state_change.h"

#include <utility>

namespace quorumor {

std::optional<Delivery> StateFilter::pass(const Access& access, const Delivery& change) {
  const bool may_run = access.may_run_handlers(AllowKind::state, change);
  const auto [at, is_new_owner] = owners_.try_emplace(change.id);
  Owner& owner = at->second;
  if (is_new_owner) owner.rights = change.senders.front();
  owner.name = change.name;
  // A key without an entry may be older than its handler, which then needs the deletion.
  Key& key = owner.keys.try_emplace(change.topic, Key{nullptr, may_run}).first->second;
  const bool was_shown = std::exchange(key, {change.large, may_run}).is_shown;
  if (!change.large) forget(change);
  if (change.large && may_run) return change;
  if (!was_shown) return std::nullopt;
  return state_key_event(change, {change.topic});
}

void StateFilter::forget(const Delivery& change) {
  const auto owner = owners_.find(change.id);
  if (owner == owners_.end()) return;
  owner->second.keys.erase(change.topic);
  if (owner->second.keys.empty()) owners_.erase(owner);
}

std::vector<Delivery> StateFilter::review(const Access& access, Changed changed) {
  std::vector<Delivery> out;
  for (auto& [id, owner] : owners_) {
    const auto rights = access.find_principal(id);
    if (!rights || (changed == Changed::rights && *rights == owner.rights)) continue;
    owner.rights = *rights;
    Delivery notice;
    notice.id = id;
    notice.name = owner.name;
    notice.senders = {*rights};
    for (auto& [name, key] : owner.keys) {
      Delivery change = state_key_event(notice, {name, key.value});
      const bool may_run = access.may_run_handlers(AllowKind::state, change);
      if (std::exchange(key.is_shown, may_run) == may_run) continue;
      if (!may_run) change.large = nullptr;
      out.push_back(std::move(change));
    }
  }
  return out;
}

}  // namespace quorumor
