#include "services/broadcast/crossings.h"

#include <algorithm>

namespace quorumor {

void Crossings::remove(const Member& member) {
  std::erase_if(crossings_, [&](const Crossing& crossing) { return crossing.link.member == &member; });
}

// Prefers a member that has no link yet, and a proven address, which saves two round trips.
Member* Crossings::draw(Zones::Id zone) {
  const auto fits = [&](const Member& m) { return zones_.of(m) == zone && neighbours_.is_eligible(m); };
  const auto is_new = [&](const Member& m) {
    return fits(m) && std::ranges::none_of(crossings_, [&](const Crossing& c) { return c.link.member == &m; });
  };
  Member* drawn = s_.sampler.draw_one(s_.table.all(), [&](const Member& m) { return is_peer(s_, m) && is_new(m); });
  if (drawn == nullptr) drawn = s_.sampler.draw_one(s_.table.all(), is_new);
  return drawn;
}

void Crossings::refresh(RecentRumors::Position next) {
  if (!zones_.is_on()) return crossings_.clear();
  // The rumors that an ended link has not sent yet go to its replacement, unless the link has unanswered knocks.
  RecentRumors::Position unsent[kCopies];
  std::ranges::fill(unsent, next);
  std::bitset<Zones::kZonesMax + 1> is_linked[kCopies];
  std::erase_if(crossings_, [&](const Crossing& crossing) {
    const Neighbour& link = crossing.link;
    const Zones::Id zone = zones_.of(*link.member);
    if (s_.now < crossing.until && link.is_drawn && zone != zones_.own() && !is_linked[crossing.copy][zone]) {
      is_linked[crossing.copy][zone] = true;
      return false;
    }
    if (link.knocks == 0) unsent[crossing.copy] = std::min(unsent[crossing.copy], link.next_push);
    return true;
  });
  for (unsigned copy = 0; copy < kCopies; ++copy) {
    for (Zones::Id zone = 0; zone < zones_.count(); ++zone) {
      if (zone == zones_.own() || zones_.size(zone) <= copy || is_linked[copy][zone]) continue;
      Member* const member = draw(zone);
      if (member == nullptr) continue;
      const Neighbour link{.member = member, .is_drawn = true, .next_push = unsent[copy]};
      crossings_.push_back({link, copy, s_.now + kLifetime});
    }
  }
}

}  // namespace quorumor
