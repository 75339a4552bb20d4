// Offers chunks to peers, and serves their requests. swarm.h has the rules.
#include "services/payloads/swarm.h"

namespace quorumor {

// --- offers ---

void PayloadSwarm::invite(const PayloadKey& key, Holding& holding, const Member& member) {
  Partner& partner = partner_of(holding, member.id());
  if (partner.is_banned) return;
  if (key.is_private()) {
    // The sender of a private payload has all chunks, and sends no `have`.
    partner.offered = ChunkSet::first(chunk_count(key.manifest.size));
    note_offer(member.id(), key);
    request_from(member);
  } else if (!partner.is_subscribed || (!partner.has_sent_have && !holding.content.is_complete())) {
    send_have(key, holding, member);  // a silent partner may have dropped the first `have` before it knew the payload
  }
}

void PayloadSwarm::send_have(const PayloadKey& key, Holding& holding, const Member& member) {
  Partner& partner = partner_of(holding, member.id());
  const bool is_complete = holding.content.is_complete();
  // A leaving holder always asks, so that no other leaving node takes this for a confirmation.
  const bool asks = (s_.leaving && is_complete) || (!partner.has_sent_have && (holding.is_own || !is_complete));
  if (s_.leaving && is_complete) holding.confirmations.on_asked(member, s_.now);
  const SendResult result = send(member, {PayloadMessage::Type::have, key.manifest, holding.content.chunks(), asks});
  if (result == SendResult::full) peers_[member.id()].queued_haves.insert(key);
  partner.is_subscribed = result == SendResult::queued || result == SendResult::full;
}

void PayloadSwarm::queue_haves(const PayloadKey& key, const Holding& holding) {
  for (const auto& [id, partner] : holding.partners) {
    const auto peer = peers_.find(id);
    if (partner.is_subscribed && peer != peers_.end()) peer->second.queued_haves.insert(key);
  }
  keep_earlier(haves_due_at_, holding.content.is_complete() ? s_.now : haves_sent_at_ + kHavePause);
}

void PayloadSwarm::send_queued_haves(const Member& member, Peer& peer) {
  while (!peer.is_full && !peer.queued_haves.empty()) {
    const PayloadKey key = peer.queued_haves.extract(peer.queued_haves.begin()).value();
    Holding& holding = holdings_.at(key);
    const NodeId id = member.id();
    const Partner& partner = partner_of(holding, id);
    const bool is_news = !partner.has_sent_have || !(holding.content.chunks() - partner.offered).empty();
    const bool is_owner = memory_.is_claimed(key, id);  // it reports the progress to its user
    if ((is_news || is_owner || needs_handover(key, holding)) && !partner.is_banned) send_have(key, holding, member);
  }
}

void PayloadSwarm::on_have(const Member& from, const PayloadMessage& message) {
  const PayloadKey key{message.manifest};
  Holding* const holding = holding_of(key);
  auto& early_haves = peers_[from.id()].early_haves;
  if (holding == nullptr) {
    std::erase_if(early_haves, [&](const PayloadMessage& old) { return old.manifest == message.manifest; });
    if (early_haves.size() == kEarlyHavesMax) early_haves.erase(early_haves.begin());
    early_haves.push_back(message);
    return;
  }
  Partner& partner = partner_of(*holding, from.id());
  if (partner.is_banned) return;
  const ChunkSet& held = holding->content.chunks();
  const bool has_all = message.chunks == ChunkSet::first(chunk_count(key.manifest.size));
  // A peer that has all chunks and still asks may be leaving too. It confirms nothing, and is not asked back.
  if (has_all && message.asks) holding->confirmations.withdraw(from.id());
  if (has_all && !message.asks) holding->confirmations.on_confirmed(from.id());
  const bool would_ask_back = has_all && s_.leaving && holding->content.is_complete();
  const bool needs_first_offer = !partner.is_subscribed && !(held - message.chunks).empty();
  const bool answers = message.asks ? !held.empty() && !would_ask_back : needs_first_offer;
  partner.offered = message.chunks;
  note_offer(from.id(), key);
  partner.is_subscribed = partner.has_sent_have = true;
  holding->uploaded = holding->uploaded | message.chunks;
  update_has_source(key, *holding);
  if (answers) send_have(key, *holding, from);
  if (!holding->content.is_complete()) request_from(from);
}

// --- requests ---

// The payload that has the chunk, and the peer's allowance for it. Both are null if the peer may not get the chunk.
std::pair<PayloadSwarm::Holding*, std::size_t*> PayloadSwarm::find_upload(const NodeId& peer,
                                                                          const PayloadMessage& request) {
  if (Holding* const own = holding_of({request.manifest, s_.id()})) {
    if (s_.now >= own->refill_at) refill_allowances(*own);
    for (auto it = own->recipients.lower_bound({peer, {}}); it != own->recipients.end() && it->first.peer == peer;
         ++it) {
      if (s_.now < it->second.until && it->second.chunks_left > 0) return {own, &it->second.chunks_left};
    }
  }
  Holding* const shared = holding_of({request.manifest});
  if (shared == nullptr || !shared->content.chunks().has(request.index)) return {};
  if (s_.now >= shared->refill_at) refill_allowances(*shared);
  Partner& partner = partner_of(*shared, peer);
  if (partner.is_banned || partner.chunks_left == 0) return {};
  return {shared, &partner.chunks_left};
}

void PayloadSwarm::serve(const Member& member, Peer& peer) {
  while (!peer.is_full && !peer.unserved.empty()) {
    PayloadMessage response = peer.unserved.front();
    const auto [holding, chunks_left] = find_upload(member.id(), response);
    ByteVector proof;
    response.type = holding != nullptr ? PayloadMessage::Type::chunk : PayloadMessage::Type::decline;
    if (holding != nullptr) {
      proof = holding->content.proof(response.index);
      response.proof = proof;
      response.bytes = holding->content.chunk(response.index);
    }
    if (send(member, response) == SendResult::full) return;
    peer.unserved.erase(peer.unserved.begin());
    if (holding == nullptr) continue;
    ++counters_["chunks_sent"];
    --*chunks_left;
    if (!holding->recipients.empty()) holding->uploaded.add(response.index);  // recipients send no `have`
  }
}

}  // namespace quorumor
