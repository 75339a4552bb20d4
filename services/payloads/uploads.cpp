// Offers chunks to peers, and serves their requests. swarm.h has the rules.
#include "services/payloads/swarm.h"

namespace quorumor {

// --- offers ---

void PayloadSwarm::invite(const PayloadKey& key, Holding& holding, const Member& member) {
  Partner& partner = partner_of(holding, member.id());
  if (partner.is_banned) return;
  if (key.sender) {
    partner.offered = ChunkSet::first(chunk_count(key.manifest.size));
    request_from(member);
  } else if (!partner.is_listening || (!partner.has_spoken && !holding.content.is_complete())) {
    tell(key, holding, member);  // a silent listener may have dropped the first `have` before it knew the payload
  }
}

void PayloadSwarm::tell(const PayloadKey& key, Holding& holding, const Member& member) {
  Partner& partner = partner_of(holding, member.id());
  const bool is_complete = holding.content.is_complete();
  // A leaving holder always asks, so that no other leaving node takes this for a confirmation.
  const bool asks = (s_.leaving && is_complete) || (!partner.has_spoken && (holding.is_own || !is_complete));
  if (s_.leaving && is_complete) holding.confirmations.on_asked(member, s_.now);
  const SendResult result = send(member, {PayloadMessage::Type::have, key.manifest, holding.content.chunks(), asks});
  if (result == SendResult::full) peers_[member.id()].untold.insert(key);
  partner.is_listening = result == SendResult::queued || result == SendResult::full;
}

void PayloadSwarm::announce(const PayloadKey& key, const Holding& holding) {
  for (const auto& [id, partner] : holding.partners) {
    const auto peer = peers_.find(id);
    if (partner.is_listening && peer != peers_.end()) peer->second.untold.insert(key);
  }
  keep_earlier(tell_at_, holding.content.is_complete() ? s_.now : told_at_ + kTellPause);
}

void PayloadSwarm::tell_untold(const Member& member, Peer& peer) {
  while (!peer.is_full && !peer.untold.empty()) {
    const PayloadKey key = peer.untold.extract(peer.untold.begin()).value();
    Holding& holding = holdings_.at(key);
    const NodeId id = member.id();
    const Partner& partner = partner_of(holding, id);
    const bool is_news = !partner.has_spoken || !(holding.content.chunks() - partner.offered).empty();
    const bool is_owner = memory_.is_claimed(key, id);  // it reports the progress to its user
    if ((is_news || is_owner || needs_handover(key, holding)) && !partner.is_banned) tell(key, holding, member);
  }
}

void PayloadSwarm::on_have(const Member& from, const PayloadMessage& message) {
  const PayloadKey key{message.manifest};
  Holding* const holding = holding_of(key);
  auto& early = peers_[from.id()].early;
  if (holding == nullptr) {
    std::erase_if(early, [&](const PayloadMessage& old) { return old.manifest == message.manifest; });
    if (early.size() == kEarlyHavesMax) early.erase(early.begin());
    early.push_back(message);
    return;
  }
  Partner& partner = partner_of(*holding, from.id());
  if (partner.is_banned) return;
  const ChunkSet& held = holding->content.chunks();
  const bool has_all = message.chunks == ChunkSet::first(chunk_count(key.manifest.size));
  // A peer that has all chunks and still asks may be leaving too. It confirms nothing, and is not asked back.
  if (has_all && message.asks) holding->confirmations.withdraw(from.id());
  if (has_all && !message.asks) holding->confirmations.on_confirmed(from.id());
  const bool answers = message.asks ? !held.empty() && !(has_all && s_.leaving && holding->content.is_complete())
                                    : !partner.is_listening && !(held - message.chunks).empty();
  partner.offered = message.chunks;
  partner.is_listening = partner.has_spoken = true;
  holding->uploaded = holding->uploaded | message.chunks;
  note_source(key, *holding);
  if (answers) tell(key, *holding, from);
  if (!holding->content.is_complete()) request_from(from);
}

// --- requests ---

// The payload that has the chunk, and the peer's allowance for it. Both are null if the peer may not get the chunk.
std::pair<PayloadSwarm::Holding*, std::size_t*> PayloadSwarm::source_for(const NodeId& peer,
                                                                         const PayloadMessage& request) {
  if (Holding* const own = holding_of({request.manifest, s_.id()})) {
    if (s_.now >= own->renew_at) renew(*own);
    for (auto it = own->recipients.lower_bound({peer, {}}); it != own->recipients.end() && it->first.first == peer;
         ++it) {
      if (s_.now < it->second.until && it->second.chunks_left > 0) return {own, &it->second.chunks_left};
    }
  }
  Holding* const shared = holding_of({request.manifest});
  if (shared == nullptr || !shared->content.chunks().has(request.index)) return {};
  if (s_.now >= shared->renew_at) renew(*shared);
  Partner& partner = partner_of(*shared, peer);
  if (partner.is_banned || partner.chunks_left == 0) return {};
  return {shared, &partner.chunks_left};
}

void PayloadSwarm::serve(const Member& member, Peer& peer) {
  while (!peer.is_full && !peer.pending.empty()) {
    PayloadMessage response = peer.pending.front();
    const auto [holding, chunks_left] = source_for(member.id(), response);
    ByteVector proof;
    response.type = holding != nullptr ? PayloadMessage::Type::chunk : PayloadMessage::Type::decline;
    if (holding != nullptr) {
      proof = holding->content.proof(response.index);
      response.proof = proof;
      response.bytes = holding->content.chunk(response.index);
    }
    if (send(member, response) == SendResult::full) return;
    peer.pending.erase(peer.pending.begin());
    if (holding == nullptr) continue;
    ++counters_["chunks_sent"];
    --*chunks_left;
    if (!holding->recipients.empty()) holding->uploaded.add(response.index);  // recipients send no `have`
  }
}

}  // namespace quorumor
