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
  } else if (!partner.is_listening) {
    tell(key, holding, member);
  } else if (!partner.has_spoken && !holding.content.is_complete()) {
    tell(key, holding, member);  // it may have dropped the first `have` before it knew the payload
  }
}

void PayloadSwarm::tell(const PayloadKey& key, Holding& holding, const Member& member) {
  Partner& partner = partner_of(holding, member.id());
  const bool asks = !partner.has_spoken && !holding.content.is_complete();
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
    const Partner& partner = partner_of(holding, member.id());
    const bool is_news = !partner.has_spoken || !(holding.content.chunks() - partner.offered).empty();
    if (is_news && !partner.is_banned) tell(key, holding, member);
  }
}

void PayloadSwarm::on_have(const Member& from, const PayloadMessage& message) {
  const PayloadKey key{message.manifest};
  Holding* const holding = holding_of(key);
  auto& early = peers_[from.id()].early;
  if (holding == nullptr) {
    std::erase_if(early, [&](const PayloadMessage& old) { return old.manifest == message.manifest; });
    if (early.size() == kEarlyMost) early.erase(early.begin());
    early.push_back(message);
    return;
  }
  Partner& partner = partner_of(*holding, from.id());
  if (partner.is_banned) return;
  const bool is_told = partner.is_listening && !message.asks;
  partner.offered = message.chunks;
  partner.is_listening = partner.has_spoken = true;
  holding->uploaded = holding->uploaded | message.chunks;
  if (!is_told && !(holding->content.chunks() - message.chunks).empty()) tell(key, *holding, from);
  if (!holding->content.is_complete()) request_from(from);
}

// --- requests ---

// Returns nullptr unless this node has the chunk, and the reader may get it.
PayloadSwarm::Holding* PayloadSwarm::holding_for(const NodeId& reader, const PayloadMessage& request) {
  const auto may_serve = [&](Holding& holding) {
    const Partner& partner = partner_of(holding, reader);
    return holding.content.chunks().has(request.index) && !partner.is_banned &&
           partner.served < kCopiesMost * chunk_count(request.manifest.size) + RequestWindow::kMost;
  };
  if (Holding* const own = holding_of({request.manifest, s_.id()})) {
    for (auto it = own->readers.lower_bound({reader, {}}); it != own->readers.end() && it->first.first == reader;
         ++it) {
      if (s_.now < it->second && may_serve(*own)) return own;
    }
  }
  Holding* const shared = holding_of({request.manifest});
  return shared != nullptr && may_serve(*shared) ? shared : nullptr;
}

void PayloadSwarm::serve(const Member& member, Peer& peer) {
  while (!peer.is_full && !peer.pending.empty()) {
    PayloadMessage response = peer.pending.front();
    Holding* const holding = holding_for(member.id(), response);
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
    ++partner_of(*holding, member.id()).served;
    holding->uploaded.add(response.index);
  }
}

}  // namespace quorumor
