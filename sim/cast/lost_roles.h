// A naive judge of removed roles, which shares no code with services/access.
#pragma once

#include "crypto/identity/record.h"
#include "services/renewal/renewals.h"
#include "sim/cast/inspect.h"

namespace quorumor::sim {

// True if the reader holds a credential of the subject without the role: the one in use, or a newer one.
inline bool knows_role_lost(const World& world, World::Index reader, World::Index subject, std::string_view role) {
  const Member* const member = world.is_running(reader) ? held_by(world, reader, world.id(subject)) : nullptr;
  if (member == nullptr || role.empty()) return false;
  if (!member->credential->whole().has_role(role)) return true;
  if (member->renewal() != nullptr && !member->renewal()->whole().has_role(role)) return true;
  const auto* const stored = look_into(world, reader).services.get<Renewals>().store().find(member->id());
  return stored != nullptr && stored->serial > member->credential->credential.serial &&
         !decode_credential(content_of(stored->record)).value().has_role(role);
}

}  // namespace quorumor::sim
