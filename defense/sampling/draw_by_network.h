// Draws random items from a list of which attackers may have written most: members of a cluster where identities are
// free. `draw` (draw.h) gives each item the same probability, so a thousand identities on one machine would be chosen
// almost always. Here each network has the same probability: of the /8s that there are, then of the /16s in the one
// chosen, then of the /24s, then of the items.
//
// This is a Basalt view (basalt.h) that is made for one draw: the list is complete, so the winner of a new seed is
// known at once, and nothing is gained by keeping slots. See
// docs/adr/eclipse-and-sybil.md.
//
// The price: a member that is alone in its network is chosen as often as a whole network elsewhere.
//
// Cost: a pass over the list, and another for each of `count` that two slots agree on. No allocation once `view` has
// had as many slots.
#pragma once

#include "defense/sampling/basalt.h"

#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <vector>

namespace quorumor {

// Returns `count` distinct items that match `fits`, or all that match if there are fewer. `hashes_of(secret, item)`:
// see Groups::hash. Requires: count <= Most; no duplicates in `all`.
template <std::size_t Most, class T, class Fits, class HashesOf>
boost::container::static_vector<T*, Most> draw_by_network(Rng& rng, Basalt<T*>& view, const std::vector<T*>& all,
                                                          std::size_t count, const Fits& fits,
                                                          const HashesOf& hashes_of) {
  QUORUMOR_ASSERT(count <= Most);
  boost::container::static_vector<T*, Most> out;
  const auto is_out = [&out](const T* item) { return std::find(out.begin(), out.end(), item) != out.end(); };
  ByteArray<16> secret;
  rng.fill(secret);
  for (std::size_t before = 0; out.size() < count; before = out.size()) {
    view.restart(rng, count - out.size());
    for (T* const item : all) {
      if (fits(*item) && !is_out(item)) view.offer(item, hashes_of(secret, *item));
    }
    for (std::size_t slot = 0; slot < view.slots(); ++slot) {
      if (view[slot] != nullptr && !is_out(*view[slot])) out.push_back(*view[slot]);
    }
    if (out.size() == before) break;
  }
  return out;
}

}  // namespace quorumor
