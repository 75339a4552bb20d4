// Requests chunks from peers, and checks their responses. swarm.h has the rules.
#include "services/payloads/swarm.h"

namespace quorumor {

// --- requests ---

// Adds the download to `offers_`. Call it after each new offer, and for each earlier offer when a download starts.
void PayloadSwarm::note_offer(const NodeId& id, const PayloadKey& key) {
  if (const auto download = downloads_.find(key); download != downloads_.end()) offers_[id].insert(*download);
}

// Fills the peer's request window. The downloads take turns, until none of them wants a chunk of this peer.
void PayloadSwarm::request_from(const Member& member) {
  const auto offers = offers_.find(member.id());
  if (offers == offers_.end()) return;
  HoldingIndex& candidates = offers->second;
  const auto found = peers_.find(member.id());
  Peer unconnected;  // the first request of a private payload dials
  Peer& peer = found != peers_.end() ? found->second : unconnected;
  // A short chunk uses only its size of the window. Otherwise small payloads, which never widen the window, would take
  // one round trip each.
  const auto has_room = [&] {
    if (peer.is_full || peer.requests.size() >= (is_late_[member] ? 1 : RequestWindow::kSizeMax)) return false;
    std::size_t requested = 0;
    for (const Request& open : peer.requests) requested += chunk_size(open.key.manifest.size, open.index);
    return requested < peer.window.size() * limits::kChunk;
  };
  auto next = candidates.upper_bound(peer.asked_last);
  for (std::size_t skipped_in_a_row = 0; skipped_in_a_row < candidates.size() && has_room();) {
    if (next == candidates.end()) next = candidates.begin();
    const auto download = next++;
    if (download->second->missing_offered_by(member.id()).empty()) {
      candidates.erase(download);
    } else {
      skipped_in_a_row = request_one(member, peer, download->first, *download->second) ? 0 : skipped_in_a_row + 1;
    }
  }
  if (unconnected.requests.empty()) return;
  note_addresses(member, unconnected);
  peers_[member.id()] = std::move(unconnected);
}

void PayloadSwarm::request_from_all() {
  const bool was_waiting = std::exchange(downlink_opens_at_, std::nullopt).has_value() && !peers_.empty();
  auto next =
      std::next(peers_.begin(), was_waiting ? static_cast<std::ptrdiff_t>(s_.public_rng.below(peers_.size())) : 0);
  for (std::size_t left = peers_.size(); left > 0; --left, ++next) {
    if (next == peers_.end()) next = peers_.begin();
    if (const Member* const member = s_.table.find(next->first)) request_from(*member);
  }
}

// Uses the room that a response has made.
void PayloadSwarm::request_after(const Member& responder) {
  return downlink_opens_at_ ? request_from_all() : request_from(responder);
}

// Late peers count too: when payloads expire, all honest peers decline, and are late together.
std::uint64_t PayloadSwarm::awaited_bytes(const NodeId& owner) const {
  std::uint64_t bytes = 0;
  for (const auto& [id, peer] : peers_) {
    for (const Request& open : peer.requests) {
      if (open.is_awaited && open.owner == owner) bytes += chunk_size(open.key.manifest.size, open.index);
    }
  }
  return bytes;
}

// During a download, a probe's round trip would include the queue that the window is meant to limit.
void PayloadSwarm::on_round_trip(const Member& /*member*/, Duration took) {
  if (downloads_.empty()) idle_round_trip_ += (std::min(took, s_.config.probe_timeout) - idle_round_trip_) / 8;
}

bool PayloadSwarm::request_one(const Member& member, Peer& peer, const PayloadKey& key, Holding& holding) {
  // Once this node's claim announces its leave, it could no longer hand a public payload over.
  if (has_left(s_) && key.is_public()) return false;
  ChunkSet wanted = holding.missing_offered_by(member.id()) - holding.reserved;
  peer.is_far = !zones_.is_near(member);
  peer.round_trip = zones_.crossing_time(member);
  if (peer.is_far && key.is_public()) wanted = wanted & holding.may_cross;
  for (const Request& open : peer.requests) {
    if (open.key == key) wanted.remove(open.index);
  }
  if (wanted.empty()) return false;
  const Member& owner = owner_or_self(key);
  const std::uint64_t awaited = awaited_bytes(owner.id());
  if (key.is_public() && !downlinks_[owner].allows(s_.now, awaited)) {
    keep_earlier(downlink_opens_at_, downlinks_[owner].opens_at());
    return false;
  }
  const auto index = static_cast<std::uint16_t>(rarest(holding, wanted));
  if (send(member, {.type = PayloadMessage::Type::request, .manifest = key.manifest, .index = index}) !=
      SendResult::queued) {
    return false;
  }
  const bool reserves = key.is_public() && !is_late_[member];  // a private payload has no other source
  if (reserves) holding.reserved.add(index);
  peer.requests.push_back({key, index, s_.now, reserves, /*is_awaited=*/key.is_public(), owner.id(),
                           awaited + chunk_size(key.manifest.size, index)});
  if (key.is_public()) downlinks_.own(owner).on_request(s_.now);
  peer.asked_last = key;
  return true;
}

// Draws one of the wanted chunks that the fewest partners offer. The offers of all chunks are counted at once, in bit
// sets. A partner that offers all wanted chunks is skipped, because it makes none rarer than another.
std::size_t PayloadSwarm::rarest(const Holding& holding, const ChunkSet& wanted) {
  std::array<ChunkSet, 4> more_than;  // [n]: the wanted chunks that more than n peers offer
  for (const auto& [id, partner] : holding.partners) {
    const ChunkSet offered = partner.offered & wanted;
    if (offered == wanted || offered.empty()) continue;
    for (std::size_t n = more_than.size() - 1; n > 0; --n) more_than[n] = more_than[n] | (more_than[n - 1] & offered);
    more_than[0] = more_than[0] | offered;
  }
  const auto common = std::ranges::find_if(more_than, [&](const ChunkSet& set) { return set != wanted; });
  const ChunkSet rare = common != more_than.end() ? wanted - *common : wanted;
  return rare.at(static_cast<std::size_t>(s_.public_rng.below(rare.size())));
}

void PayloadSwarm::unreserve(Request& request) {
  request.is_awaited = false;
  if (std::exchange(request.reserves, false)) holdings_.at(request.key).reserved.remove(request.index);
}

// When the peer becomes late. Only awaited requests time out, because the others hold up nothing.
std::optional<Instant> PayloadSwarm::timeout_at(const Peer& peer) const {
  if (s_.without.chunk_timeouts) return std::nullopt;
  const Duration usual = (peer.is_far ? far_timeout_ : near_timeout_).get();
  for (const Request& request : peer.requests) {
    if (request.is_awaited) return request.at + std::max(usual, RequestTimeout::kFactor * peer.round_trip);
  }
  return std::nullopt;
}

// --- responses ---

void PayloadSwarm::on_response(const Member& from, const PayloadMessage& message) {
  const bool is_chunk = message.type == PayloadMessage::Type::chunk;
  if (is_chunk) ++counters_["chunks_received"];
  Peer& peer = peers_[from.id()];
  // A peer answers in order, so only the oldest request can match.
  if (peer.requests.empty() || peer.requests.front().key.manifest != message.manifest ||
      peer.requests.front().index != message.index) {
    if (is_chunk) ++counters_["chunks_wrong"];
    return;
  }
  Request request = peer.requests.front();
  peer.requests.erase(peer.requests.begin());
  const bool was_reserved = request.reserves;
  unreserve(request);
  if (const Member* const owner = s_.table.find(request.owner);
      owner != nullptr && is_chunk && request.key.is_public()) {
    downlinks_.own(*owner).on_response(s_.now, chunk_size(message.manifest.size, message.index), request.open_bytes,
                                       s_.now - request.at, std::max(peer.round_trip, idle_round_trip_));
  }
  Holding* const holding = holding_of(request.key);
  if (holding == nullptr || !memory_.is_resident(request.key)) return request_after(from);
  if (has_left(s_) && request.key.is_public()) return;  // this node could not hand it over

  const bool is_valid_chunk = is_chunk && is_genuine_(holding->content, message);
  // A peer is late until it delivers a valid chunk. The flag is written only when it changes.
  if (is_late_[from] == is_valid_chunk) is_late_.own(from) = !is_valid_chunk;
  if (!is_valid_chunk) {
    // A decline withdraws the peer's offer. A wrong chunk also bans the peer for this payload.
    Partner& partner = partner_of(*holding, from.id());
    partner.offered = {};
    partner.has_sent_have = false;
    partner.is_banned = partner.is_banned || is_chunk;
    update_has_source(request.key, *holding);
    if (is_chunk) ++counters_["chunks_wrong"];
    return was_reserved ? request_from_all() : request_after(from);
  }
  (peer.is_far ? far_timeout_ : near_timeout_).on_response(s_.now - request.at);
  if (message.bytes.size() == limits::kChunk) peer.window.on_response(s_.now - request.at);
  silence_timeouts_.own(from) = RequestTimeout::kFactor * (s_.now - request.at);
  if (!holding->content.chunks().has(message.index)) on_chunk(request.key, *holding, message);
  if (request.key.is_public() && holding->content.is_complete()) suppliers_.own(owner_or_self(request.key)) = from.id();
  request_after(from);
}

void PayloadSwarm::on_chunk(const PayloadKey& key, Holding& holding, const PayloadMessage& chunk) {
  holding.content.store(chunk.index, chunk.bytes, chunk.proof);
  holding.progress_at = s_.now;
  memory_.on_progress(s_.now, key);
  if (key.is_public()) queue_haves(key, holding);
  if (!holding.content.is_complete()) {
    // A small payload keeps its first retry, so that a slow forwarder gains one pause and not one for each chunk.
    if (key.is_private() || key.manifest.size > kSmallMax || holding.has_retried) plan_retry(holding, kRetryPauseMin);
    return;
  }
  ++counters_["payloads_fetched"];
  completed_.emplace_back(key, holding.content.whole());
  wanted_.erase(key);
  downloads_.erase(key);
  memory_.on_arrival(s_.now, key);
}

}  // namespace quorumor
