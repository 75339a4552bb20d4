// Creates and frees holdings as leases begin and end, dispatches the channel's messages, and retries stalled downloads.
// swarm.h has the terms and the rules.
#include "services/payloads/swarm.h"

#include "membership/parts/peers/sampler.h"
#include "services/payloads/operations.h"

namespace quorumor {
namespace {

// Keys sort by root first. One root may have a public holding and several private ones.
PayloadKey first_key_with(const Digest& root) { return {{/*size=*/0, root}}; }

}  // namespace

constexpr ServiceDeclaration Payloads::kDeclaration{.name = "payloads",
                                                    .make = make_service<PayloadSwarm>,
                                                    .stream_channel = kPayloadChannel,
                                                    .counters = PayloadSwarm::kCounters,
                                                    .settings = PayloadSwarm::kSettings,
                                                    .interface = payloads_interface};

PayloadSwarm::PayloadSwarm(const ServiceHost& host)
    : s_(host),
      counters_(host.own_counters),
      zones_(host.services.get<Zones>()),
      broadcast_(host.services.get<Broadcast>()),
      memory_(static_cast<std::size_t>(kSettings[0].read(host.config))) {}

// --- leases ---

std::optional<Manifest> PayloadSwarm::publish(const Payload& payload, const Lease& lease) {
  PayloadContent content(payload);
  const PayloadKey key{content.manifest(), lease.peer ? std::optional(s_.id()) : std::nullopt};
  // A payload that this node sends to itself may be evicted, because no other member waits for it.
  const bool is_pinned = lease.owner == s_.id() && lease.peer != s_.id();
  const bool was_wanted = memory_.is_wanted(key);
  if (!memory_.hold(s_.now, key, lease.owner, lease.until, is_pinned)) {
    apply_memory_changes();
    return std::nullopt;
  }
  Holding& holding = holdings_.try_emplace(key, Holding{PayloadContent(key.manifest)}).first->second;
  if (!holding.content.is_complete()) holding.content = std::move(content);
  wanted_.erase(key);
  downloads_.erase(key);
  if (was_wanted) completed_.emplace_back(key, payload);
  holding.is_own = true;
  if (lease.peer) {
    std::erase_if(holding.recipients, [&](const auto& entry) {
      return entry.second.until <= s_.now || !memory_.is_claimed(key, entry.first.owner);
    });
    Recipient& recipient = holding.recipients[{*lease.peer, lease.owner}];
    recipient.until = std::max(recipient.until, lease.until);
    recipient.chunks_left += allowance(holding);
  } else {
    refill_allowances(holding);
    invite_first_partners(key, holding);
    queue_haves(key, holding);
  }
  apply_memory_changes();
  return key.manifest;
}

Payload PayloadSwarm::fetch(const Manifest& manifest, const Lease& lease) {
  const PayloadKey key{manifest, lease.peer};
  Holding* const held = holding_of(key);
  Payload payload = held != nullptr ? held->content.whole() : nullptr;
  if (payload) {
    refill_allowances(*held);
    memory_.hold(s_.now, key, lease.owner, lease.until, /*is_pinned=*/false);
  } else {
    memory_.want(s_.now, key, lease.owner, lease.until, /*has_source=*/key.is_private());
  }
  apply_memory_changes();
  return payload;
}

void PayloadSwarm::knock(const Manifest& manifest, const Member& peer) {
  if (s_.services.channels().connection_to(peer.id()) == nullptr) send(peer, {PayloadMessage::Type::knock, manifest});
}

// Peers may have dropped the payload at the end of an earlier lease or for lack of memory, and need it again.
void PayloadSwarm::refill_allowances(Holding& holding) {
  for (auto& [id, partner] : holding.partners) partner.chunks_left = allowance(holding);
  for (auto& [ids, recipient] : holding.recipients)
    recipient.chunks_left = std::max(recipient.chunks_left, allowance(holding));
  holding.refill_at = s_.now + kRenewAfter;
}

void PayloadSwarm::release(const Digest& root, const NodeId& peer) {
  const NodeId self = s_.id();
  for (auto it = holdings_.lower_bound(first_key_with(root)); it != holdings_.end() && it->first.manifest.root == root;
       ++it) {
    auto& recipients = it->second.recipients;
    if (recipients.erase({peer, self}) == 0) continue;
    const auto is_own = [&](const auto& entry) { return entry.first.owner == self && entry.first.peer != self; };
    if (std::ranges::none_of(recipients, is_own)) memory_.drop(it->first, self);
  }
  apply_memory_changes();
}

void PayloadSwarm::on_member(const Member& member) {
  if (member.state == MemberState::evicted) memory_.end_leases(member.id());
}

// Starts the downloads that have a source and room, and frees the payloads that have lost their room.
void PayloadSwarm::apply_memory_changes() {
  do {
    has_new_sources_ = false;
    memory_.admit(s_.now);
    for (const PayloadKey& key : memory_.take_changes()) update_holding(key);
  } while (has_new_sources_);
  counters_["payloads_evicted"] += memory_.take_evictions();
}

// Creates, starts or frees one holding, as the memory has decided. A public payload already has a holding while it
// waits for memory, to collect the offers of peers.
void PayloadSwarm::update_holding(const PayloadKey& key) {
  const bool is_resident = memory_.is_resident(key), is_wanted = memory_.is_wanted(key);
  // The last lease has ended, or a running download was evicted and loses its chunks.
  if (!is_resident && (!is_wanted || downloads_.contains(key))) forget(key);
  if (!is_wanted || (key.is_private() && !is_resident)) return;
  const auto [at, is_new] = holdings_.try_emplace(key, Holding{PayloadContent(key.manifest)});
  Holding& holding = at->second;
  const bool starts = is_resident && downloads_.emplace(key, &holding).second;
  if (!is_new && !starts) return;
  holding.progress_at = s_.now;
  plan_retry(holding, kRetryPauseMin);
  if (is_new) {
    wanted_[key] = &holding;
    update_has_source(key, holding);
    return invite_first_partners(key, holding, forwarder_of(key));
  }
  plan_crossing(key, holding);
  for (const auto& [id, partner] : holding.partners) {
    if (partner.offered.empty()) continue;
    note_offer(id, key);
    if (const Member* const member = s_.table.find(id)) request_from(*member);
  }
}

void PayloadSwarm::update_has_source(const PayloadKey& key, const Holding& holding) {
  if (key.is_private() || holding.content.is_complete()) return;
  if (memory_.set_source(key, holding.is_offered())) has_new_sources_ = true;
}

// Null unless the payload is small, and its forwarder is a live member of this node's zone.
const Member* PayloadSwarm::forwarder_of(const PayloadKey& key) const {
  if (key.manifest.size > kSmallMax) return nullptr;
  const Member* const member = s_.table.find(forwarders_[owner_or_self(key)]);
  return member != nullptr && member != s_.self && member->is_live() && zones_.is_near(*member) ? member : nullptr;
}

// Invites the sender of a private payload. For a public one, replays the early `have` messages and invites the
// neighbours. With a forwarder, it invites that member and only the connected neighbours.
void PayloadSwarm::invite_first_partners(const PayloadKey& key, Holding& holding, const Member* forwarder) {
  if (key.is_private()) {
    if (const Member* const sender = s_.table.find(*key.sender)) invite(key, holding, *sender);
    return;
  }
  plan_crossing(key, holding);
  for (auto& [id, peer] : peers_) {
    const auto early = std::ranges::find(peer.early_haves, key.manifest, &PayloadMessage::manifest);
    const Member* const member = s_.table.find(id);
    if (early == peer.early_haves.end() || member == nullptr) continue;
    const PayloadMessage have = *early;
    peer.early_haves.erase(early);
    on_have(*member, have);
  }
  if (forwarder != nullptr) invite(key, holding, *forwarder);
  const bool awaits_forwarder = forwarder != nullptr && partner_of(holding, forwarder->id()).is_subscribed;
  for (const Member* const member : broadcast_.chosen()) {
    if (!awaits_forwarder || (member != forwarder && peers_.contains(member->id()))) invite(key, holding, *member);
  }
}

void PayloadSwarm::forget(const PayloadKey& key) {
  for (auto& [id, peer] : peers_) {
    peer.queued_haves.erase(key);
    for (Request& request : peer.requests) {
      if (request.key == key) request.reserves = false;
    }
  }
  for (auto& [id, downloads] : offers_) downloads.erase(key);
  std::erase_if(offers_, [](const auto& entry) { return entry.second.empty(); });
  wanted_.erase(key);
  downloads_.erase(key);
  holdings_.erase(key);
}

PayloadSwarm::Holding* PayloadSwarm::holding_of(const PayloadKey& key) {
  const auto found = holdings_.find(key);
  return found != holdings_.end() ? &found->second : nullptr;
}

// A partner is kept after its connection, so that a new connection does not reset its ban and its allowance.
PayloadSwarm::Partner& PayloadSwarm::partner_of(Holding& holding, const NodeId& id) {
  auto& partners = holding.partners;
  if (partners.size() >= kPartnersKept && !partners.contains(id)) {
    const auto idle = std::ranges::find_if(partners, [](const auto& p) { return !p.second.is_subscribed; });
    if (idle != partners.end()) partners.erase(idle);
  }
  return partners.try_emplace(id, Partner{/*offered=*/{}, allowance(holding)}).first->second;
}

// --- views ---

Payload PayloadSwarm::find(const Digest& root) const {
  for (auto it = holdings_.lower_bound(first_key_with(root)); it != holdings_.end() && it->first.manifest.root == root;
       ++it) {
    if (it->second.content.is_complete()) return it->second.content.whole();
  }
  return nullptr;
}

std::size_t PayloadSwarm::fetched(const Manifest& manifest, const NodeId& peer) const {
  const auto found = holdings_.find({manifest, peer});
  return found != holdings_.end() ? found->second.content.chunks().size() : 0;
}

PayloadView PayloadSwarm::view_of(const PayloadKey& key, const Holding& holding) const {
  const NodeId owner = memory_.owner_of(key);
  const Member* const member = s_.table.find(owner);
  return {key.manifest, member != nullptr ? std::string(member->credential->credential.name) : to_hex(owner),
          holding.is_own, holding.content.chunks().bytes(key.manifest.size), holding.uploaded.bytes(key.manifest.size)};
}

// If several holdings have this root, describes the one with the most bytes.
std::optional<PayloadView> PayloadSwarm::view(const Digest& root) const {
  std::optional<PayloadView> best;
  for (auto it = holdings_.lower_bound(first_key_with(root)); it != holdings_.end() && it->first.manifest.root == root;
       ++it) {
    if (!memory_.is_resident(it->first)) continue;
    PayloadView next = view_of(it->first, it->second);
    if (!best || next.held > best->held) best = std::move(next);
  }
  return best;
}

std::vector<PayloadView> PayloadSwarm::views() const {
  std::vector<PayloadView> all;
  all.reserve(holdings_.size());
  for (const auto& [key, holding] : holdings_) {
    if (memory_.is_resident(key)) all.push_back(view_of(key, holding));
  }
  return all;
}

// --- the channel ---

SendResult PayloadSwarm::send(const Member& to, const PayloadMessage& message) {
  const SendResult result = s_.services.channels().send(to, kPayloadChannel, encode_payload_message(message));
  if (result != SendResult::queued && result != SendResult::full) return result;
  Peer& peer = peers_[to.id()];
  peer.is_full = result == SendResult::full;
  if (!peer.own_address) note_addresses(to, peer);
  return result;
}

Reading PayloadSwarm::on_channel_message(const Member& from, Bytes bytes) {
  const auto message = decode_payload_message(bytes);
  Peer& peer = peers_[from.id()];
  const bool is_transfer =
      message && (message->type == PayloadMessage::Type::request || message->type == PayloadMessage::Type::chunk);
  if (!is_transfer && !peer.offer_limit.take(s_.now, kOffers)) {
    peer.resume_at = s_.now + kHavePause;
    return Reading::paused;
  }
  if (!message) return Reading::taken;
  if (message->type == PayloadMessage::Type::have) {
    on_have(from, *message);
  } else if (message->type == PayloadMessage::Type::request) {
    // An honest peer never has more requests open than its window.
    if (peer.unserved.size() < RequestWindow::kSizeMax) peer.unserved.push_back(*message);
    serve(from, peer);
  } else if (message->type == PayloadMessage::Type::knock) {
    const auto download = downloads_.find({message->manifest, from.id()});
    if (download != downloads_.end()) invite(download->first, *download->second, from);
  } else {
    on_response(from, *message);
    notify_listeners();
  }
  if (has_new_sources_) apply_memory_changes();
  return Reading::taken;
}

void PayloadSwarm::on_channel_room(const Member& member) {
  Peer& peer = peers_[member.id()];
  peer.is_full = false;
  request_from(member);
  serve(member, peer);
  send_queued_haves(member, peer);
}

void PayloadSwarm::on_channel_closed(const NodeId& id) {
  auto closed = peers_.extract(id);
  if (!closed) return;
  offers_.erase(id);
  for (Request& request : closed.mapped().requests) {
    // Otherwise a liar could close each connection just before the timeout.
    const Member* const member = s_.table.find(id);
    if (member != nullptr) is_late_.own(*member) = true;
    unreserve(request);
    has_requestable_chunks_ = true;
  }
  for (auto& [key, holding] : holdings_) {
    const auto found = holding.partners.find(id);
    if (found == holding.partners.end()) continue;
    Partner& partner = found->second;
    const bool was_running = s_.now < holding.progress_at + kRetryPauseMin;
    if (was_running && !(partner.offered - holding.content.chunks()).empty()) plan_retry(holding, kRedialAfter);
    partner = {.offered = {}, .chunks_left = partner.chunks_left, .is_banned = partner.is_banned};
    update_has_source(key, holding);
  }
}

// --- time ---

// The pause is random, so that the dials of many downloads do not come at once.
void PayloadSwarm::plan_retry(Holding& holding, Duration pause) {
  const auto extra = static_cast<Duration::rep>(s_.public_rng.below(static_cast<std::uint64_t>(pause.count() / 2)));
  holding.retry_at = s_.now + pause + Duration{extra};
  keep_earlier(retry_at_, holding.retry_at);
}

void PayloadSwarm::retry_stalled_downloads() {
  retry_at_.reset();
  for (const auto& [key, holding] : wanted_) {
    if (s_.now >= holding->retry_at) retry(key, *holding);
    keep_earlier(retry_at_, std::max(holding->retry_at, s_.now + kRetryBatch));
  }
}

void PayloadSwarm::retry(const PayloadKey& key, Holding& holding) {
  if (!downloads_.contains(key) && holding.is_offered()) {
    // It waits for a slot or for memory, so more peers would not help.
    holding.progress_at = s_.now;
    holding.crossing_timeouts = 0;
    return plan_retry(holding, kRetryPauseMin);
  }
  // A private payload has one source, and mostly waits for a free connection. Its dials have their own rate limit.
  const Duration pause_max = std::max(key.is_private() ? kRetryPauseMin : kRetryPauseMax,
                                      kRetrySpacing * static_cast<Duration::rep>(wanted_.size()));
  plan_retry(holding, std::clamp((s_.now - holding.progress_at) / 4, kRetryPauseMin, pause_max));
  holding.has_retried = true;
  invite_first_partners(key, holding);
  if (holding.crossing_timeouts > 0) has_requestable_chunks_ = true;  // more chunks may cross now
  if (key.is_public()) widen_search(key, holding);
}

// The payload's owner. This node stands in for forgotten members.
const Member& PayloadSwarm::owner_or_self(const PayloadKey& key) const {
  const Member* const owner = s_.table.find(memory_.owner_of(key));
  return owner != nullptr ? *owner : *s_.self;
}

// Looks beyond the neighbours for a stalled public payload: first at likely holders that are connected, then by
// dialling.
void PayloadSwarm::widen_search(const PayloadKey& key, Holding& holding) {
  const Member& owner = owner_or_self(key);
  const bool may_cross = holding.crossing_timeouts > 0 && !holding.may_cross.empty();
  const auto may_ask = [&](const Member& m) { return &m != s_.self && (may_cross || zones_.is_near(m)); };
  for (const NodeId& id : {owner.id(), suppliers_[owner]}) {
    const Member* const holder = peers_.contains(id) ? s_.table.find(id) : nullptr;
    if (holder != nullptr && may_ask(*holder)) invite(key, holding, *holder);
  }
  if (!search_limits_.own(owner).take(s_.now, kStrangers)) return;
  const auto fits = [&](const Member& m) { return is_peer(s_, m) && may_ask(m); };
  if (const Member* const member = s_.sampler.draw_one(s_.table.all(), fits)) invite(key, holding, *member);
  // The chance shrinks as the cluster grows, so that stalled members do not all dial the owner.
  const bool calls_owner = s_.public_rng.below(s_.live + 1) <= kOwnerCallers;
  if (calls_owner && may_ask(owner)) invite(key, holding, owner);
  if (!may_cross || zones_.is_near(owner)) return;
  zone_sources_.erase(zones_.of(owner));  // that source may be the cause of the stall, so draw another
  if (const Member* const source = source_in(zones_.of(owner))) invite(key, holding, *source);
}

void PayloadSwarm::notify_listeners() {
  if (completed_.empty()) return;
  for (const auto& [key, payload] : std::exchange(completed_, {})) {
    for (const Listener& listener : listeners_) listener(key.manifest, payload);
    memory_.on_told(key);
  }
  apply_memory_changes();
}

void PayloadSwarm::check_peer_timers(const NodeId& id, Peer& peer) {
  if (peer.resume_at && s_.now >= *peer.resume_at) {
    peer.resume_at.reset();
    s_.services.channels().resume(id, kPayloadChannel);
  }
  const auto due = timeout_at(peer);
  if (!due || s_.now < *due) return;
  ++counters_["chunks_late"];
  if (const Member* const member = s_.table.find(id)) is_late_.own(*member) = true;
  peer.window.on_timeout();
  for (Request& request : peer.requests) unreserve(request);
  has_requestable_chunks_ = true;
}

void PayloadSwarm::on_timer() {
  if (!memory_.empty() && s_.now >= sweep_at_) {
    sweep_at_ = s_.now + kSweepPause;
    memory_.expire(s_.now);
    apply_memory_changes();
  }
  for (auto& [id, peer] : peers_) check_peer_timers(id, peer);
  if (s_.now >= check_routes_at_) check_routes();
  if (has_new_sources_) apply_memory_changes();
  if (downlink_opens_at_ && s_.now >= *downlink_opens_at_) has_requestable_chunks_ = true;
  if (std::exchange(has_requestable_chunks_, false)) request_from_all();
  if (retry_at_ && s_.now >= *retry_at_) retry_stalled_downloads();
  if (haves_due_at_ && s_.now >= *haves_due_at_) {
    haves_due_at_.reset();
    haves_sent_at_ = s_.now;
    for (auto& [id, peer] : peers_) {
      if (const Member* const member = s_.table.find(id)) send_queued_haves(*member, peer);
    }
  }
  notify_listeners();
}

std::optional<Instant> PayloadSwarm::next_deadline() const {
  if (has_requestable_chunks_ || has_new_sources_ || !completed_.empty()) return s_.now;
  std::optional<Instant> next = haves_due_at_;
  keep_earlier(next, retry_at_);
  keep_earlier(next, downlink_opens_at_);
  if (!memory_.empty()) keep_earlier(next, sweep_at_);
  for (const auto& [id, peer] : peers_) {
    if (!peer.requests.empty()) keep_earlier(next, std::max(check_routes_at_, s_.now));
    keep_earlier(next, timeout_at(peer));
    keep_earlier(next, peer.resume_at);
  }
  return next;
}

}  // namespace quorumor
