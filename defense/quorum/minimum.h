// Decides which protection a node applies, given an epoch's and its own minimum.
//
// The node takes the stricter value of each field. It falls back to the minimum if that mixture is invalid, or needs
// more accusations than a node can store: otherwise a keymaster could stop all verdicts by raising a parameter.
#pragma once

#include "crypto/keys/protection.h"
#include "defense/quorum/committee.h"

#include <optional>

namespace quorumor {

constexpr DrawnBy drawn_by_of(const Protection& protection) noexcept {
  return protection.path_attacker ? DrawnBy::path_attacker : DrawnBy::chance;
}
// Ignores the field `defense`.
Committee committee_for(std::size_t members, const Protection& protection);

// False if a death among this many members needs more than kWitnessesHeld accusations.
bool can_store_quorum(const Protection& protection, std::size_t members);
// The smallest cluster for which `can_store_quorum` is false; empty if there is none that a node can hold.
std::optional<std::size_t> least_unstorable_size(const Protection& protection);

// Requires: the minimum is valid.
Protection protection_in_force(const Protection& stated, const Protection& minimum, std::size_t members);

}  // namespace quorumor
