#include "membership/paths/puncher.h"

#include "membership/parts/service.h"

#include <algorithm>

namespace quorumor {

// nullptr if no attempt may begin.
Puncher::Pair* Puncher::begin(const Member& peer) {
  const Routes::Lease* const lease = routes_.lease_of(peer);
  if (s_.reach.lacks_udp || reach_of(peer).lacks_udp || (lease != nullptr && lease->is_client)) return nullptr;
  if (pairs_.size() == kPairsMax || !paces_.own(peer).attempts.take(s_.now, kAttempts)) return nullptr;
  return &pairs_.emplace(peer.id(), Pair{s_.now, s_.now + kBusy}).first->second;
}

void Puncher::on_sent(const Member& to) {
  if (paces_.own(to).traffic.take(s_.now, kSparse)) return;
  const auto found = pairs_.find(to.id());
  if (Pair* const pair = found != pairs_.end() ? &found->second : begin(to)) pair->busy_until = s_.now + kBusy;
}

void Puncher::on_offer(const Member& peer, const Endpoint& from, const path::Offer& offer) {
  if (s_.without.offer_limits && offer.observed) challenge(peer, *offer.observed);
  const auto found = pairs_.find(peer.id());
  Pair* const pair = found != pairs_.end() ? &found->second : offer.is_reply ? nullptr : begin(peer);
  if (pair == nullptr) return;
  if (!offer.is_reply) sender_.send(peer, path::Offer{true, relays_.observed()}, from);
  if (std::exchange(pair->has_offer, true)) return;
  if (offer.observed && may_send_to(s_, *offer.observed)) pair->offered = offer.observed;
  pair->due = s_.now;
}

void Puncher::challenge(const Member& peer, const Endpoint& address) {
  if (std::ranges::count(s_.advertise, address) != 0) return;  // behind another router, the same private address
  sender_.send(peer, path::Challenge{tokens_.next(peer.id(), address)}, address);
}

// The peer's router may use another port than the one that it offered. One challenge answers another only while no
// path is known, and then the peer knows one by the response.
void Puncher::on_challenge(const Member& peer, const Endpoint& from) {
  if (from.is_ip() && pairs_.contains(peer.id()) && !has_direct_path(s_, peer)) challenge(peer, from);
}

void Puncher::on_response(const Member& peer, const Endpoint& from, Sequence token) {
  const auto found = pairs_.find(peer.id());
  if (found == pairs_.end() || !from.is_ip() || !tokens_.proves(peer.id(), from, token)) return;
  const bool was_direct = has_direct_path(s_, peer);
  routes_.on_proven(peer, from);
  if (!was_direct && has_direct_path(s_, peer)) ++s_.counters.holes_punched;
}

// Returns false when the pair is finished.
bool Puncher::proceed(const Member& peer, Pair& pair) {
  const auto path = path_to(s_, peer);
  if (!path) return false;
  if (routes_.lease_of(peer) != nullptr && path->is_ip()) {
    pair.offers = pair.tries = kTries;
    pair.due = s_.now + routes_.confirm_interval();
    if (s_.now < pair.busy_until) challenge(peer, *path);
    return true;
  }
  pair.due = s_.now + s_.config.probe_timeout;
  if (!pair.has_offer)
    return pair.offers++ < kTries && sender_.send(peer, path::Offer{false, relays_.observed()}, *path);
  if (pair.tries++ >= kTries) return false;
  if (pair.offered && !claims(peer, *pair.offered)) challenge(peer, *pair.offered);
  for (const Endpoint& claimed : endpoints_of(s_, peer)) challenge(peer, claimed);
  return true;
}

void Puncher::on_timer() {
  for (auto it = pairs_.begin(); it != pairs_.end();) {
    const bool goes_on = s_.now < it->second.due || proceed(*s_.table.find(it->first), it->second);
    it = goes_on ? std::next(it) : pairs_.erase(it);
  }
}

std::optional<Instant> Puncher::next_deadline() const noexcept {
  std::optional<Instant> next;
  for (const auto& [id, pair] : pairs_) keep_earlier(next, pair.due);
  return next;
}

}  // namespace quorumor
