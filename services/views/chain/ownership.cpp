#include "services/views/chain/ownership.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace quorumor {

bool Among::matches(const ViewMember& member) const noexcept {
  return (zone.empty() || member.zone == zone) &&
         (role.empty() || std::ranges::find(member.roles, role) != member.roles.end());
}

const ViewMember* leader_of(const AgreedView& view, const Among& among) noexcept {
  const ViewMember* oldest = nullptr;
  for (const ViewMember& member : view.members) {
    if (among.matches(member) && (oldest == nullptr || member.rank < oldest->rank)) oldest = &member;
  }
  return oldest;
}

std::vector<const ViewMember*> owners_of(const AgreedView& view, Bytes key, std::size_t replicas, const Among& among) {
  struct Bid {
    std::size_t place_in_zone;
    std::uint64_t score;
    const ViewMember* member;
  };
  ByteArray<16> hash_key{};
  std::copy_n(hash("quorumor owners", {key}).begin(), hash_key.size(), hash_key.begin());
  std::vector<Bid> bids;
  bids.reserve(view.members.size());
  for (const ViewMember& member : view.members) {
    if (among.matches(member)) bids.push_back({/*place_in_zone=*/0, siphash(hash_key, member.id), &member});
  }
  // The first sort is by score alone, because all places are still 0. That gives each member its place in its zone. The
  // second sort then puts the best member of every zone first, then the second best of every zone, and so on.
  const auto order = [](const Bid& bid) { return std::tie(bid.place_in_zone, bid.score, bid.member->id); };
  std::ranges::sort(bids, {}, order);
  std::map<std::string_view, std::size_t> placed_in_zone;
  for (Bid& bid : bids) bid.place_in_zone = placed_in_zone[bid.member->zone]++;
  std::ranges::sort(bids, {}, order);

  std::vector<const ViewMember*> owners(std::min(replicas, bids.size()));
  for (std::size_t i = 0; i < owners.size(); ++i) owners[i] = bids[i].member;
  return owners;
}

}  // namespace quorumor
