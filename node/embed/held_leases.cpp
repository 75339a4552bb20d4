#include "node/embed/held_leases.h"

#include <algorithm>

namespace quorumor {

// A counter makes the names unique, because the core that hears them ends with this object.
std::shared_ptr<HeldLeases::Holder> HeldLeases::holder_for(const AmongOptions& among, Duration now) {
  const Scope scope{among.role, among.zone};
  const std::lock_guard lock{mutex_};
  // Forgets the ended leases of other scopes, unless an open request still shares the pointer.
  std::erase_if(holders_, [&](const auto& entry) {
    return entry.first != scope && entry.second.use_count() == 1 && entry.second->until <= now;
  });
  if (const auto found = holders_.find(scope); found != holders_.end()) return found->second;
  auto made = std::make_shared<Holder>(Holder{.name = "library-" + std::to_string(++holders_made_)});
  holders_.emplace(scope, made);
  return made;
}

bool HeldLeases::extend(Holder& holder, Duration until) {
  const std::lock_guard lock{mutex_};
  holder.until = std::max(holder.until, until);
  return !holder.is_released;
}

Duration HeldLeases::until(const AmongOptions& among) const {
  const std::lock_guard lock{mutex_};
  const auto found = holders_.find({among.role, among.zone});
  return found == holders_.end() ? Duration{} : found->second->until;
}

std::optional<std::string> HeldLeases::release(const AmongOptions& among) {
  const std::lock_guard lock{mutex_};
  const auto ended = holders_.extract({among.role, among.zone});
  if (ended.empty()) return std::nullopt;
  ended.mapped()->is_released = true;
  return ended.mapped()->name;
}

}  // namespace quorumor
