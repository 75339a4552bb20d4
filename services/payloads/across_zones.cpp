// Fetches chunks of public payloads from other zones. fetchers.h decides which.
#include "services/payloads/fetchers.h"
#include "services/payloads/swarm.h"

namespace quorumor {
namespace {

bool is_available(const Member& member) noexcept { return member.is_live() && !member.is_failed(); }

}  // namespace

// Long enough for a fetcher to connect and pass on its first chunk.
Duration PayloadSwarm::crossing_timeout() const {
  // `longest_crossing_time` is the round trip to the farthest zone.
  return kRetryPauseMin + kCrossingRoundTrips * zones_.longest_crossing_time();
}

// Decides which chunks this node may request from other zones, and invites a source for them. If the owner is in this
// zone, nothing crosses until the download stalls.
void PayloadSwarm::plan_crossing(const PayloadKey& key, Holding& holding) {
  const std::size_t chunks = chunk_count(key.manifest.size);
  holding.may_cross = ChunkSet::first(chunks);
  if (!zones_.is_on() || holding.content.is_complete()) return;
  if (!s_.without.zone_repair && s_.now > holding.progress_at) {
    const auto timeouts = static_cast<std::size_t>((s_.now - holding.progress_at) / crossing_timeout());
    holding.crossing_timeouts = std::max(holding.crossing_timeouts, timeouts);
  }
  FetcherRank place;
  const std::uint64_t own_score = fetcher_score(key.manifest.root, s_.id());
  for (const Member* const member : s_.table.all()) {
    if (member == s_.self || !is_available(*member) || !zones_.is_near(*member)) continue;
    ++place.members;
    if (fetcher_score(key.manifest.root, member->id()) < own_score) ++place.rank;
  }
  const Member* const owner = s_.table.find(memory_.owner_of(key));
  const bool is_owner_far = owner != nullptr && !zones_.is_near(*owner);
  holding.may_cross = is_owner_far || holding.crossing_timeouts > 0
                          ? chunks_to_fetch_across(chunks, place, holding.crossing_timeouts)
                          : ChunkSet{};
  if (!is_owner_far || (holding.may_cross - holding.content.chunks()).empty()) return;
  if (const Member* const source = source_in(zones_.of(*owner))) invite(key, holding, *source);
}

// The same member serves many payloads, because a connection costs more than a small payload.
const Member* PayloadSwarm::source_in(Zones::Id zone) {
  const auto fits = [&](const Member& m) { return is_available(m) && zones_.of(m) == zone; };
  const Member* source = s_.table.find(zone_sources_[zone]);
  if (source == nullptr || !fits(*source)) source = s_.sampler.draw_one(s_.table.all(), fits);
  if (source != nullptr) zone_sources_[zone] = source->id();
  return source;
}

}  // namespace quorumor
