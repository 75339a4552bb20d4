#include "defense/quota/stream_admission.h"

#include "base/assert.h"
#include "defense/quota/source_shares.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorumor {

StreamCaps StreamCaps::from(std::size_t streams_max, bool loopback_cluster) noexcept {
  QUORUMOR_ASSERT(streams_max > 0);
  const auto part = [streams_max](std::size_t divisor) { return std::max<std::size_t>(1, streams_max / divisor); };
  StreamCaps out;
  out.total = streams_max;
  out.inbound = std::max<std::size_t>(1, streams_max - streams_max / 4);
  out.known = out.strangers = part(4);
  out.prefix = loopback_cluster ? out.strangers : part(8);
  return out;
}

// Of unproven streams of the same kind.
std::size_t StreamAdmission::count(const Stream& like, bool of_same_source) const noexcept {
  return static_cast<std::size_t>(std::count_if(open_.begin(), open_.end(), [&](const auto& entry) {
    const Stream& s = entry.second;
    return s.unproven && s.stranger == like.stranger && (!of_same_source || s.source == like.source);
  }));
}

std::optional<StreamAdmission::Id> StreamAdmission::displace(const Stream& newcomer, bool of_same_source) {
  const Instant now = newcomer.since;
  std::vector<FairShare<Endpoint>::Place> rivals;
  for (const auto& [id, s] : open_) {
    if (s.unproven && s.stranger == newcomer.stranger && (!of_same_source || s.source == newcomer.source))
      rivals.push_back({id, s.source, s.since, now >= s.since + kPatience});
  }
  const auto place = use_.displace(now, newcomer.source, rivals, kPatience);
  return place ? std::optional(place->id) : std::nullopt;
}

StreamAdmission::Answer StreamAdmission::admit_inbound(Instant now, Id id, const Endpoint& peer,
                                                       const std::function<bool(const Endpoint&)>& is_known) {
  asked_at_ = now;
  Stream stream{true, true, true, network_of(peer), now};
  const auto inbound = static_cast<std::size_t>(
      std::count_if(open_.begin(), open_.end(), [](const auto& entry) { return entry.second.inbound; }));
  bool is_source_full = count(stream, true) >= caps_.prefix;
  bool is_full = is_source_full || count(stream, false) >= caps_.strangers;
  const bool is_half_full = 2 * count(stream, true) >= caps_.prefix || 2 * count(stream, false) >= caps_.strangers;
  // Only then does it matter who this is; looking it up is linear in the members.
  if (is_half_full && is_known(peer)) {
    stream.stranger = is_source_full = false;
    stream.source = peer;
    stream.source.port = 0;
    is_full = count(stream, false) >= caps_.known;
  }
  is_full = is_full || inbound >= caps_.inbound || open_.size() >= caps_.total;
  Answer out;
  if (is_full) out.displaced = displace(stream, is_source_full);
  out.admitted = !is_full || out.displaced;
  if (out.admitted) open_.emplace(id, stream);
  return out;
}

bool StreamAdmission::admit_outbound(Id id) {
  if (open_.size() >= caps_.total) return false;
  open_.emplace(id, Stream{});
  return true;
}

void StreamAdmission::proven(Id id) {
  const auto found = open_.find(id);
  if (found == open_.end() || !std::exchange(found->second.unproven, false)) return;
  use_.charge(asked_at_, found->second.source, asked_at_ - found->second.since);
}

void StreamAdmission::release(Id id) {
  proven(id);  // charges an unproven stream
  const std::size_t erased = open_.erase(id);
  QUORUMOR_ASSERT(erased == 1);
}

}  // namespace quorumor
