#include "services/broadcast/neighbours.h"

#include "membership/parts/peers/sampler.h"
#include "membership/parts/services/cluster_features.h"

#include <algorithm>

namespace quorumor {

// `refresh` adds the chosen ones before it drops the surplus.
static_assert(2 * Broadcast::kChosenMax + Neighbours::kAcceptedMax <= LinkSet().size());

Neighbour* Neighbours::find(const NodeId& id) noexcept {
  const auto found = std::ranges::find_if(links_, [&id](const Neighbour& link) { return link.member->id() == id; });
  return found != links_.end() ? &*found : nullptr;
}

bool Neighbours::is_eligible(const Member& member) const noexcept {
  return &member != s_.self && member.is_live() && !member.is_failed() && !is_too_old(s_, member);
}

Neighbour& Neighbours::add(Member& member) {
  LinkSet used;
  for (const Neighbour& link : links_) used[link.slot] = true;
  Neighbour& link = links_.emplace_back();
  link.member = &member;
  while (used[link.slot]) ++link.slot;
  link.useful_at = s_.now;
  link.next_push = recent_.end();
  link.next_id = recent_.end() - std::min(recent_.size(), kBacklog);
  return link;
}

// The least useful accepted link, if there are more than `kept`.
const Neighbour* Neighbours::surplus(std::size_t kept) const {
  const auto usefulness = [this](const Neighbour& link) {
    return std::pair(zones_.is_near(*link.member), link.useful_at);
  };
  const Neighbour* least = nullptr;
  std::size_t accepted = 0;
  for (const Neighbour& link : links_) {
    if (is_chosen(link)) continue;
    ++accepted;
    if (least == nullptr || usefulness(link) < usefulness(*least)) least = &link;
  }
  return accepted > kept ? least : nullptr;
}

Neighbour* Neighbours::accept(Member& member, bool is_eager) {
  if (Neighbour* const link = find(member.id())) return link;
  if (!is_eligible(member)) return nullptr;
  if (const Neighbour* const least = surplus(kAcceptedMax - 1)) {
    if (s_.now - least->useful_at < (zones_.is_near(*least->member) ? kUnused : kUnusedFar)) return nullptr;
    remove(*least->member);
  }
  Neighbour& link = add(member);
  link.is_eager = is_eager;
  return &link;
}

void Neighbours::on_member(const Member& member) {
  needs_refresh_ = true;
  if (!is_eligible(member)) remove(member);
}

void Neighbours::remove(const Member& member) {
  const auto link = std::ranges::find(links_, &member, &Neighbour::member);
  if (link == links_.end()) return;
  needs_refresh_ = needs_refresh_ || is_chosen(*link);
  if (successor_ == &member) successor_ = nullptr;
  recent_.forget_link(link->slot);
  links_.erase(link);
}

void Neighbours::draw_again(Neighbour& link) noexcept {
  if (std::exchange(link.is_drawn, false)) needs_refresh_ = true;
}

Neighbour& Neighbours::choose(Member& member) {
  Neighbour* const link = find(member.id());
  return link != nullptr ? *link : add(member);
}

void Neighbours::refresh() {
  const bool has_new_zones = std::exchange(zones_version_, zones_.version()) != zones_.version();
  if (!std::exchange(needs_refresh_, false) && !(has_new_zones && zones_.is_on())) return;
  for (Neighbour& link : links_) link.is_drawn = link.is_drawn && zones_.is_near(*link.member);
  const auto may_choose = [this](const Member& member) { return is_eligible(member) && zones_.is_near(member); };
  const NodeId own = s_.id();
  // Ids above this node's sort first, so the search wraps around only if there are none.
  const auto place_in_ring = [&own](const Member& member) { return std::pair(member.id() < own, member.id()); };
  Member* next = nullptr;
  for (Member* const member : s_.table.all()) {
    if (may_choose(*member) && (next == nullptr || place_in_ring(*member) < place_in_ring(*next))) next = member;
  }
  successor_ = next;
  if (next != nullptr) choose(*next);

  const auto drawn = static_cast<std::size_t>(std::ranges::count_if(links_, &Neighbour::is_drawn));
  const auto fits = [&](const Member& member) {
    const Neighbour* const link = find(member.id());
    return may_choose(member) && (link == nullptr || (!is_chosen(*link) && link->knocks == 0));
  };
  // `draw_spread` spreads the choice over groups of members that may fail together.
  if (drawn < kDrawn) {
    for (Member* const member : s_.sampler.draw_spread(s_.table.all(), kDrawn - drawn, fits)) {
      choose(*member).is_drawn = true;
    }
  }
  while (const Neighbour* const least = surplus(kAcceptedMax)) remove(*least->member);
}

}  // namespace quorumor
