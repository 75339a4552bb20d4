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
  const bool is_restored = restored_.erase({change.id, change.topic}) > 0;
  Key& key = owner.keys.try_emplace(change.topic, Key{nullptr, may_run || is_restored}).first->second;
  const bool was_shown = std::exchange(key, {change.large, may_run}).is_shown;
  if (!change.large) forget(change);
  if (change.large && may_run) return change;
  if (!was_shown) return std::nullopt;
  return state_key_event(change, {change.topic});
}

void StateFilter::forget(const Delivery& change) {
  restored_.erase({change.id, change.topic});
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

void StateFilter::on_forgotten(const NodeId& owner) {
  for (auto at = restored_.lower_bound({owner, ""}); at != restored_.end() && at->first.first == owner; ++at) {
    at->second.is_deleted = true;
  }
}

std::vector<Delivery> StateFilter::review_restored(const Services& services) {
  const Access& access = services.get<Access>();
  std::vector<Delivery> out;
  std::erase_if(restored_, [&](const auto& entry) {
    const auto& [id, key] = entry;
    const auto rights = access.find_principal(id.first);
    Delivery owner;
    owner.id = id.first;
    owner.name = key.owner_name;
    owner.senders = {rights.value_or(Principal{})};
    Delivery deletion = state_key_event(owner, {id.second});
    const bool is_gone = key.is_deleted || (rights && !access.may_run_handlers(AllowKind::state, deletion)) ||
                         ReadIsKeyDeleted{id.first, id.second, key.mark}.read(services);
    if (is_gone) add_deletion(std::move(deletion), out);
    return is_gone;
  });
  return out;
}

// A key must not vanish from a name whose new holder has set it. As in StateStore::report_under_name, the deletion then
// names the former owner's id, and the holder's value follows.
void StateFilter::add_deletion(Delivery deletion, std::vector<Delivery>& out) const {
  for (const auto& [id, owner] : owners_) {
    const auto key = owner.name == deletion.name ? owner.keys.find(deletion.topic) : owner.keys.end();
    if (key == owner.keys.end() || !key->second.is_shown) continue;
    Delivery value = deletion;
    value.id = id;
    value.senders = {owner.rights};
    value.large = key->second.value;
    deletion.name = to_hex(deletion.id);
    out.insert(out.end(), {deletion, value});
    return;
  }
  out.push_back(std::move(deletion));
}

}  // namespace quorumor
