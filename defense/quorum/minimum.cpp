#include "defense/quorum/minimum.h"

#include "membership/table/member_table.h"
#include "wire/links.h"

namespace quorumor {

Committee committee_for(std::size_t members, const Protection& protection) {
  return committee_for(members, protection.beta_ppm, protection.epsilon_exponent, drawn_by_of(protection));
}

bool can_store_quorum(const Protection& protection, std::size_t members) {
  return !protection.defense || members <= kWitnessesHeld ||
         committee_for(members, protection).threshold <= kWitnessesHeld;
}

// A quorum serves all sizes up to the next power of two.
std::optional<std::size_t> least_unstorable_size(const Protection& protection) {
  for (std::size_t members = 2 * kWitnessesHeld; members <= kLinksMax; members *= 2) {
    if (!can_store_quorum(protection, members)) return members / 2 + 1;
  }
  return std::nullopt;
}

Protection protection_in_force(const Protection& stated, const Protection& minimum, std::size_t members) {
  const Protection mixture = stricter_of(stated, minimum);
  // `stated` can be invalid itself, as the strictest fields of several epochs. The minimum must not weaken that.
  if ((mixture.is_valid() || !stated.is_valid()) && can_store_quorum(mixture, members)) return mixture;
  return minimum.defense ? minimum : stated;  // a fallback must not switch the defense off
}

}  // namespace quorumor
