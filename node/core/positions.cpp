#include "node/core/positions.h"

#include "node/core/impl.h"
#include "services/coordinates/coordinates.h"

namespace quorumor {

std::optional<Position> position_of(const NodeCore& core, const NodeId& id) {
  const NodeParts& state = CoreAccess::impl(core).state;
  const Member* const member = state.table.find(id);
  return member == nullptr ? std::nullopt : state.services.get<Coordinates>().position_of(*member);
}

}  // namespace quorumor
