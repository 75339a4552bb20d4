#include "services/views/chain/voter_draw.h"

#include "defense/quorum/voter_count.h"

#include <algorithm>
#include <tuple>

namespace quorumor {
namespace {

struct Candidate {
  ViewVoter voter{};
  std::string_view zone{};
  std::uint64_t lot = 0;   // a hash of the seed and the id, which orders the candidates of one zone
  std::uint64_t turn = 0;  // candidates are drawn in this order
};

// Spreads the turns of each zone evenly over one range, from a random offset. So any first part of all turns has each
// zone in proportion, and rounding favours no zone.
void assign_turns(std::vector<Candidate>& candidates, const Digest& seed) {
  ByteArray<16> key{};
  std::copy_n(hash("quorumor voters", {seed}).begin(), key.size(), key.begin());
  for (Candidate& candidate : candidates) candidate.lot = siphash(key, candidate.voter.id);
  std::ranges::sort(candidates, {}, [](const Candidate& c) { return std::tie(c.zone, c.lot, c.voter.id); });
  for (auto first = candidates.begin(); first != candidates.end();) {
    const auto last = std::find_if(first, candidates.end(), [&](const Candidate& c) { return c.zone != first->zone; });
    const auto size = static_cast<std::uint64_t>(last - first);
    const std::uint64_t offset = siphash(key, as_bytes(first->zone)) >> 32;
    // In fixed point with 32 fractional bits: turn = (place + offset) / size, where the offset is between 0 and 1.
    for (std::uint64_t place = 0; first != last; ++first, ++place) first->turn = (place << 32 | offset) / size;
  }
}

}  // namespace

void draw_voters(AgreedView& view) {
  std::vector<Candidate> candidates;
  candidates.reserve(view.members.size() + view.retained.size());
  for (const ViewMember& member : view.members) {
    if (member.may_vote(view.voting)) candidates.push_back({{member.id, member.identity}, member.zone});
  }
  for (const ViewVoter& voter : view.retained) candidates.push_back({voter});

  VoterCount count{candidates.size(), view.liars};
  if (candidates.size() > kDrawnVotersMin) {
    // The smallest sample of c voters with c >= 3f + 1, where f is the number of liars that such a sample must
    // tolerate.
    count = smallest_voter_count(candidates.size(), view.liars, kDrawnVotersMin);
    assign_turns(candidates, view.seed);
    std::ranges::sort(candidates, {}, [](const Candidate& c) { return std::tie(c.turn, c.lot, c.voter.id); });
  }
  view.tolerated = count.tolerated;
  view.voters.clear();
  view.voters.reserve(count.voters);
  for (std::size_t i = 0; i < count.voters; ++i) view.voters.push_back(candidates[i].voter);
  std::ranges::sort(view.voters, {}, &ViewVoter::id);
}

}  // namespace quorumor
