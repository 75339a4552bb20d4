// Decides which members of a run are behind which routers, and which have closed ports ([[nat]] and [[ports]]).
//
// * A member belongs to the first [[nat]] that takes it. The restrictions of several [[ports]] add up.
// * Shares and numbers are drawn among the first members, without the seeds. A member that joins later is taken with
//   the probability of a share, and never by a number.
// * Draws come from a generator of its own, so the run's other draws do not depend on them.
#pragma once

#include "crypto/primitives/drbg.h"
#include "sim/scenario/scenario.h"
#include "sim/world/world.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace quorumor::sim {

// The restrictions of both.
Ports combined(const Ports& a, const Ports& b);

class Placement {
 public:
  using Index = World::Index;

  Placement(const Scenario& scenario, std::uint64_t seed);

  // Adds a router to the world if the member needs a new one. Call once for each member, in order.
  std::optional<World::RouterId> router_for(World& world, Index member);
  Ports ports_of(Index member);

 private:
  struct Routers {  // of one [[nat]]
    std::size_t members = 0;
    World::RouterId last = 0;
  };
  std::vector<bool> draw_first(const Picks& who, const std::vector<bool>& taken);
  bool takes(const Picks& who, std::vector<bool>& chosen, Index member);

  const Scenario& scenario_;
  Drbg rng_;
  std::vector<std::vector<bool>> behind_, restricted_;  // by table, then by member
  std::vector<Routers> routers_;
};

}  // namespace quorumor::sim
