#include "membership/intake/late_claims.h"

#include "membership/parts/limits/budgets.h"
#include "membership/parts/peers/sampler.h"

#include <algorithm>

namespace quorumor {

// How much of the origin's budget of refutations must be left for one more claim. The burst is smaller in a flood,
// except for a claim that may prevent a false death.
std::uint32_t LateClaims::refutations_needed(const Member& origin, bool is_doubted) const {
  constexpr std::uint32_t kExtra = budgets::kRefutations.burst() - budgets::kRefutationsInFlood;
  const bool is_flood = s_.quotas.floods(s_.now, origin) || s_.quotas.is_flooded(s_.now);
  return is_flood && !is_doubted ? 1 + kExtra : 1;
}

bool LateClaims::admits(const Member& origin, Urgency urgency) {
  const bool is_proven = urgency == Urgency::by_origin;
  const std::uint32_t needed = refutations_needed(origin, urgency == Urgency::ends_doubt);
  if (s_.quotas.admits(s_.now, origin, Channel::refutations, needed, is_proven) &&
      (urgency != Urgency::none || s_.quotas.admits(s_.now, origin, Channel::claims, 1, is_proven))) {
    return true;
  }
  const auto noted =
      std::find_if(late_.begin(), late_.end(), [&](const Late& late) { return late.origin == origin.id(); });
  if (noted != late_.end()) {
    noted->tries = 0;
  } else if (late_.size() < kMost) {
    late_.push_back({origin.id(), s_.now + kPause, 0});
  }
  return false;
}

bool LateClaims::charge(const Member& origin, Urgency urgency) {
  s_.quotas.take(s_.now, origin, Channel::refutations);
  if (is_restless(origin)) restless_until_ = s_.now + 3 * budgets::kClaims.time_of(1);
  return urgency == Urgency::ends_doubt || s_.quotas.take(s_.now, origin, Channel::claims);
}

void LateClaims::on_doubted(const Member& member) {
  for (Late& late : late_) {
    if (late.origin == member.id()) late.due = s_.now;
  }
}

void LateClaims::on_erase(const Member& member) {
  std::erase_if(late_, [&](const Late& late) { return late.origin == member.id(); });
}

// The origin knows best, and a random member may be reachable where the origin is not: they take turns.
bool LateClaims::ask(Late& late) {
  Member* const origin = s_.table.find(late.origin);
  if (origin == nullptr || late.tries == kTries) return false;
  late.due = s_.now + kPause;
  const bool is_doubted = !origin->is_live() || !origin->evidence().witnesses().empty();
  const std::uint32_t needed = refutations_needed(*origin, is_doubted);
  const bool has_budget = s_.quotas.allows(s_.now, *origin, Channel::refutations, needed) &&
                          (is_doubted || s_.quotas.allows(s_.now, *origin, Channel::claims));
  if (!has_budget) return true;
  bool is_held_back = false;
  const auto may_ask = [&](const Member& m) {
    if (!is_peer(s_, m)) return false;
    const bool has_room = sender_.pacer().allows(m, MessageKind::want);
    is_held_back = is_held_back || !has_room;
    return has_room;
  };
  const bool asks_origin = late.tries % 2 == 0 && may_ask(*origin);
  Member* const whom =
      asks_origin ? origin
                  : s_.sampler.draw_one(s_.table.all(), [&](const Member& m) { return &m != origin && may_ask(m); });
  if (whom != nullptr || !is_held_back) ++late.tries;
  if (whom == nullptr) return true;
  Message& question = sender_.blank(MessageKind::want);
  question.wants.push_back({RumorKind::core, late.origin, 0});
  sender_.send(*whom, question, Sender::bare());
  return true;
}

void LateClaims::on_timer() {
  std::erase_if(late_, [this](Late& late) { return s_.now >= late.due && !ask(late); });
}

std::optional<Instant> LateClaims::next_deadline() const {
  std::optional<Instant> next;
  for (const Late& late : late_) {
    if (!next || late.due < *next) next = late.due;
  }
  return next;
}

}  // namespace quorumor
