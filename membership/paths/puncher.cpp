#include "membership/paths/puncher.h"

#include "membership/parts/service.h"

#include <algorithm>

namespace quorumor {

// Returns nullptr if punching is impossible, is needless because this node is the peer's relay, or exceeds a limit.
Puncher::Attempt* Puncher::begin(const Member& peer) {
  const Routes::Lease* const lease = routes_.lease_of(peer);
  if (s_.reach.lacks_udp || reach_of(peer).lacks_udp || (lease != nullptr && lease->is_client)) return nullptr;
  if (attempts_.size() == kAttemptsMax || !rate_limits_.own(peer).attempts.take(s_.now, kAttemptRate)) return nullptr;
  return &attempts_.emplace(peer.id(), Attempt{s_.now, s_.now + kBusyDuration}).first->second;
}

void Puncher::on_sent(const Member& to) {
  if (rate_limits_.own(to).traffic.take(s_.now, kSparseTrafficRate)) return;
  const auto found = attempts_.find(to.id());
  if (Attempt* const attempt = found != attempts_.end() ? &found->second : begin(to))
    attempt->busy_until = s_.now + kBusyDuration;
}

void Puncher::on_offer(const Member& peer, const Endpoint& from, const path::Offer& offer) {
  if (s_.without.offer_limits && offer.observed) challenge(peer, *offer.observed);
  const auto found = attempts_.find(peer.id());
  Attempt* const attempt = found != attempts_.end() ? &found->second : offer.is_reply ? nullptr : begin(peer);
  if (attempt == nullptr) return;
  if (!offer.is_reply) sender_.send(peer, path::Offer{/*is_reply=*/true, relays_.observed()}, from);
  if (std::exchange(attempt->has_offer, true)) return;
  // The peer may lie, so multicast and other unusable addresses are ignored, as is loopback outside a loopback cluster.
  if (offer.observed && may_send_to(s_, *offer.observed)) attempt->offered = offer.observed;
  attempt->due = s_.now;
}

void Puncher::challenge(const Member& peer, const Endpoint& address) {
  // A peer behind another router may have the same private address as this node.
  if (std::ranges::count(s_.advertise, address) != 0) return;
  sender_.send(peer, path::Challenge{tokens_.next(peer.id(), address)}, address);
}

// The peer's router may use another port than the one that it offered, so the source of its challenge is tried too. The
// two cannot challenge each other forever: the first response gives one of them a direct path.
void Puncher::on_challenge(const Member& peer, const Endpoint& from) {
  if (from.is_ip() && attempts_.contains(peer.id()) && !has_direct_path(s_, peer)) challenge(peer, from);
}

void Puncher::on_response(const Member& peer, const Endpoint& from, Sequence token) {
  const auto found = attempts_.find(peer.id());
  if (found == attempts_.end() || !from.is_ip() || !tokens_.proves(peer.id(), from, token)) return;
  const bool was_direct = has_direct_path(s_, peer);
  routes_.on_proven(peer, from);
  if (!was_direct && has_direct_path(s_, peer)) ++s_.counters.holes_punched;
}

// Sends the next offer or challenges. Returns false when the attempt is over.
bool Puncher::run_round(const Member& peer, Attempt& attempt) {
  const auto path = path_to(s_, peer);
  if (!path) return false;
  if (routes_.lease_of(peer) != nullptr && path->is_ip()) {
    attempt.offers = attempt.tries = kTriesMax;  // no tries are left, so the attempt ends with the lease
    attempt.due = s_.now + routes_.confirm_interval();
    if (s_.now < attempt.busy_until) challenge(peer, *path);
    return true;
  }
  attempt.due = s_.now + s_.config.probe_timeout;
  if (!attempt.has_offer)
    return attempt.offers++ < kTriesMax &&
           sender_.send(peer, path::Offer{/*is_reply=*/false, relays_.observed()}, *path);
  if (attempt.tries++ >= kTriesMax) return false;
  if (attempt.offered && !claims(peer, *attempt.offered)) challenge(peer, *attempt.offered);
  for (const Endpoint& claimed : endpoints_of(s_, peer)) challenge(peer, claimed);
  return true;
}

void Puncher::on_timer() {
  for (auto it = attempts_.begin(); it != attempts_.end();) {
    const bool goes_on = s_.now < it->second.due || run_round(*s_.table.find(it->first), it->second);
    it = goes_on ? std::next(it) : attempts_.erase(it);
  }
}

std::optional<Instant> Puncher::next_deadline() const noexcept {
  std::optional<Instant> next;
  for (const auto& [id, attempt] : attempts_) keep_earlier(next, attempt.due);
  return next;
}

}  // namespace quorumor
