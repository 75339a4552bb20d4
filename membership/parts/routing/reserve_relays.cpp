#include "membership/parts/routing/reserve_relays.h"

#include <algorithm>

namespace quorumor {
namespace {

// Rendezvous hashing, so that a member that joins or leaves changes one place of a list. The constants are those of
// SplitMix64. Nothing here is secret.
std::uint64_t reserve_rank(const Member& hidden, const Member& relay) noexcept {
  std::uint64_t mixed = id_prefix(hidden.id()) ^ id_prefix(relay.id());
  mixed = (mixed ^ (mixed >> 30U)) * 0xbf58476d1ce4e5b9U;
  return (mixed ^ (mixed >> 27U)) * 0x94d049bb133111ebU;
}

bool has_open_port(const Member& member) noexcept {
  const Reach& reach = reach_of(member);
  return member.is_live() && member.body && !reach.is_hidden && !reach.lacks_udp && reach.relays.empty();
}

}  // namespace

// `chance` is the hypergeometric probability that each member so far is a liar or the prober.
std::size_t count_reserve_relays(std::size_t open, std::size_t liars) noexcept {
  constexpr std::uint64_t kCertain = 1'000'000'000, kAccepted = kCertain / 10'000;
  const std::size_t useless = std::min(liars + 1, open);
  std::size_t count = 0;
  for (std::uint64_t chance = kCertain; chance > kAccepted && count < std::min(open, kReserveRelaysMax); ++count) {
    chance = chance * (useless - count) / (open - count);
  }
  return count;
}

ReserveRelays reserve_relays_of(const Needs<ReadsAddresses, ReadsTable, ReadsContacts, UsesPolicy>& own,
                                const Member& hidden) {
  ReserveRelays best;
  const Reach& reach = reach_of(hidden);
  if (reach.relays.empty() || reach.lacks_udp || own.reach.lacks_udp || !own.policy->probes_itself()) return best;
  const auto rank = [&](const Member* relay) { return reserve_rank(hidden, *relay); };
  std::size_t open = 0;
  for (const Member* const member : own.table.all()) {
    if (!has_open_port(*member)) continue;
    ++open;
    if (best.size() == kReserveRelaysMax) {
      if (rank(member) > rank(best.back())) continue;
      best.pop_back();
    }
    best.insert(std::ranges::upper_bound(best, rank(member), {}, rank), member);
  }
  best.resize(count_reserve_relays(open, own.policy->quorum().tolerated));
  const auto is_left_out = [&](const Member* relay) {
    return std::ranges::count(reach.relays, relay->id()) != 0 || !has_direct_path(own, *relay);
  };
  best.erase(std::remove_if(best.begin(), best.end(), is_left_out), best.end());
  return best;
}

}  // namespace quorumor
