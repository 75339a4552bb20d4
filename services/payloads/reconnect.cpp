// Replaces connections that an address change has broken. TCP reports them only after ten seconds.
//
// A connection is replaced when either end no longer has the address that it had. Neither end may know of a router's
// new address, so a connection is also replaced when no bytes arrive for kSilenceMin while requests are open. For a
// slow peer, that time grows with its last response time, and doubles with each replacement. Silence proves nothing,
// so it does not end a connection with open calls, which cannot be repeated.
#include "services/payloads/swarm.h"

#include <algorithm>
#include <vector>

namespace quorumor {

// Returns true if either end has lost the address that was noted before.
bool PayloadSwarm::note_addresses(const Member& member, Peer& peer) const {
  bool has_moved = peer.own_address && std::ranges::count(s_.advertise, *peer.own_address) == 0;
  if (!s_.advertise.empty()) peer.own_address = s_.advertise.front();
  const auto& path = s_.contacts[member].proven;
  // A path through a relay or a stream has no IP address to compare.
  if (!path || !path->is_ip()) return has_moved;
  if (peer.address && peer.address->address != path->address && !claims(member, *peer.address)) has_moved = true;
  peer.address = path;
  return has_moved;
}

bool PayloadSwarm::is_silent(const Member& member, const Peer& peer) const {
  if (peer.requests.empty() || s_.without.chunk_timeouts) return false;
  const Connection* const connection = s_.services.channels().connection_to(member.id());
  // A connection that is being reopened for new TLS keys is silent for a bounded time, which is no fault.
  if (connection == nullptr || !connection->is_open() || s_.services.channels().is_reopening(member.id())) return false;
  if (s_.services.channels().is_kept_for_calls(member.id())) return false;
  const Instant since = std::max(connection->heard_at, peer.requests.front().at);
  return s_.now >= since + std::clamp(silence_timeouts_[member], kSilenceMin, kSilenceMax);
}

void PayloadSwarm::check_routes() {
  check_routes_at_ = s_.now + kRouteCheckPause;
  std::vector<const Member*> broken;
  for (auto& [id, peer] : peers_) {
    const Member* const member = s_.table.find(id);
    if (member == nullptr) continue;
    if (note_addresses(*member, peer)) {
      broken.push_back(member);
    } else if (is_silent(*member, peer)) {
      silence_timeouts_.own(*member) = 2 * std::clamp(silence_timeouts_[*member], kSilenceMin, kSilenceMax);
      broken.push_back(member);
    }
  }
  for (const Member* const member : broken) reconnect(*member);
}

// Resumes the transfers in both directions, because the peer may not notice that its connection is broken.
void PayloadSwarm::reconnect(const Member& member) {
  std::vector<PayloadKey> unfinished;
  for (const auto& [key, holding] : holdings_) {
    const auto partner = holding.partners.find(member.id());
    if (partner == holding.partners.end() || (key.is_public() && !partner->second.is_subscribed)) continue;
    const bool peer_lacks = key.is_public() && partner->second.offered != holding.content.chunks();
    if (peer_lacks || !holding.content.is_complete()) unfinished.push_back(key);
  }
  ++counters_["payload_reconnects"];
  s_.services.channels().connections().drop(member.id());
  for (const PayloadKey& key : unfinished) {
    if (Holding* const holding = holding_of(key)) invite(key, *holding, member);
  }
}

}  // namespace quorumor
