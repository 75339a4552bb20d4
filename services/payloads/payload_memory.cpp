#include "services/payloads/payload_memory.h"

#include <algorithm>

namespace quorumor {

// --- bookkeeping: a claim is removed from its account before it changes, and added again afterwards ---

PayloadMemory::Lane PayloadMemory::lane_of(const PayloadKey& key) noexcept {
  constexpr std::size_t kSmallMax = std::size_t{64} << 10, kMediumMax = std::size_t{1} << 20;
  const Lane size_class = key.manifest.size <= kSmallMax ? 0 : key.manifest.size <= kMediumMax ? 1 : 2;
  return key.is_private() ? size_class : kSizeClasses + size_class;
}

PayloadMemory::QueuePosition PayloadMemory::queue_position_of(const PayloadKey& key, const Claim& claim) const {
  return {entries_.at(key).has_source ? lane_of(key) : kWithoutSource, claim.start_at, claim.number};
}

void PayloadMemory::add_to_account(const PayloadKey& key, const NodeId& owner, const Claim& claim) {
  Account& account = accounts_[owner];
  if (!claim.is_admitted) {
    account.waiting[queue_position_of(key, claim)] = key;
    ++waiting_;
    return;
  }
  Entry& entry = entries_.at(key);
  const std::size_t cost = cost_of(key.manifest.size);
  used_ += entry.admitted++ == 0 ? cost : kCostMin;
  changes_.push_back(key);
  if (claim.is_pinned) {
    pinned_ += cost;
    return;
  }
  account.used += cost;
  account.admitted[claim.number] = key;
  if (!entry.is_complete) account.downloads[claim.number] = key;
}

void PayloadMemory::remove_from_account(const PayloadKey& key, const NodeId& owner, const Claim& claim) {
  Account& account = accounts_[owner];
  if (!claim.is_admitted) {
    account.waiting.erase(queue_position_of(key, claim));
    --waiting_;
    return;
  }
  const std::size_t cost = cost_of(key.manifest.size);
  used_ -= --entries_.at(key).admitted == 0 ? cost : kCostMin;
  changes_.push_back(key);
  (claim.is_pinned ? pinned_ : account.used) -= cost;
  account.admitted.erase(claim.number);
  account.downloads.erase(claim.number);
}

// A new claim waits.
PayloadMemory::Claim& PayloadMemory::add_claim(Instant now, const PayloadKey& key, const NodeId& owner) {
  const auto [at, is_new] = entries_[key].claims.try_emplace(owner, Claim{next_number_++, now, now});
  if (is_new) add_to_account(key, owner, at->second);
  return at->second;
}

// Admits an existing claim.
void PayloadMemory::start(Instant now, const PayloadKey& key, const NodeId& owner, bool is_pinned) {
  Entry& entry = entries_.at(key);
  Claim& claim = entry.claims.at(owner);
  if (entry.admitted == 0) entry.idle_at = now + kStalledAfter;
  remove_from_account(key, owner, claim);
  claim.is_admitted = true;
  claim.is_pinned = claim.is_pinned || is_pinned;
  add_to_account(key, owner, claim);
}

void PayloadMemory::drop(const PayloadKey& key, const NodeId& owner) {
  if (!is_claimed(key, owner)) return;
  auto& claims = entries_.at(key).claims;
  remove_from_account(key, owner, claims.at(owner));
  claims.erase(owner);
  if (!claims.empty()) return;
  changes_.push_back(key);
  entries_.erase(key);
}

// --- claims ---

bool PayloadMemory::hold(Instant now, const PayloadKey& key, const NodeId& owner, Instant until, bool is_pinned) {
  const Claim* const old = is_claimed(key, owner) ? &entries_.at(key).claims.at(owner) : nullptr;
  if (is_pinned && (old == nullptr || !old->is_pinned) && !can_pin(key.manifest.size)) return false;
  if ((old == nullptr || !old->is_admitted) && !make_room(now, key, owner, is_pinned)) return false;
  Claim& claim = add_claim(now, key, owner);
  claim.until = std::max(claim.until, until);
  start(now, key, owner, is_pinned);
  complete(key, now);
  return true;
}

void PayloadMemory::want(Instant now, const PayloadKey& key, const NodeId& owner, Instant until, bool has_source) {
  if (const auto [entry, is_new] = entries_.try_emplace(key); is_new) {
    entry->second.has_source = has_source;
    changes_.push_back(key);
  }
  Claim& claim = add_claim(now, key, owner);
  claim.until = std::max(claim.until, until);
  if (waiting_ <= kWaitingMax) return;
  const auto largest = std::ranges::max_element(accounts_, {}, [](const auto& a) { return a.second.waiting.size(); });
  const PayloadKey last = largest->second.waiting.rbegin()->second;
  drop(last, largest->first);
  ++evictions_;
}

bool PayloadMemory::set_source(const PayloadKey& key, bool has_source) {
  const auto found = entries_.find(key);
  if (found == entries_.end() || found->second.has_source == has_source) return false;
  Entry& entry = found->second;
  for (const auto& [owner, claim] : entry.claims) {
    if (!claim.is_admitted) remove_from_account(key, owner, claim);
  }
  entry.has_source = has_source;
  for (const auto& [owner, claim] : entry.claims) {
    if (!claim.is_admitted) add_to_account(key, owner, claim);
  }
  return true;
}

void PayloadMemory::on_arrival(Instant now, const PayloadKey& key) {
  complete(key, key.is_private() ? now : now + kSharedFor);
  entries_.at(key).awaits_listeners = true;
}

void PayloadMemory::on_told(const PayloadKey& key) {
  if (const auto found = entries_.find(key); found != entries_.end()) found->second.awaits_listeners = false;
}

// Waiting claims end, so that they do not fetch the payload again after an eviction.
void PayloadMemory::complete(const PayloadKey& key, Instant idle_at) {
  Entry& entry = entries_.at(key);
  if (std::exchange(entry.is_complete, true)) return;
  entry.idle_at = idle_at;
  std::erase_if(entry.claims, [&](const auto& item) {
    const Claim& claim = item.second;
    accounts_[item.first].downloads.erase(claim.number);
    if (!claim.is_admitted) remove_from_account(key, item.first, claim);
    return !claim.is_admitted;
  });
}

void PayloadMemory::end_leases(const NodeId& owner, bool keeps_complete) {
  for (auto& [key, entry] : entries_) {
    if (keeps_complete && entry.is_complete) continue;
    if (const auto claim = entry.claims.find(owner); claim != entry.claims.end()) claim->second.until = Instant::min();
  }
}

void PayloadMemory::expire(Instant now) {
  std::vector<std::pair<PayloadKey, NodeId>> ended;
  for (const auto& [key, entry] : entries_) {
    for (const auto& [owner, claim] : entry.claims) {
      if (claim.until <= now) ended.emplace_back(key, owner);
    }
  }
  for (const auto& [key, owner] : ended) drop(key, owner);
  std::erase_if(accounts_, [](const auto& a) { return a.second.admitted.empty() && a.second.waiting.empty(); });
}

// --- admission and eviction ---

void PayloadMemory::admit(Instant now) {
  if (waiting_ == 0) return;
  for (const auto& [owner, account] : accounts_) {
    for (Lane lane = 0; lane < kLanes && !account.waiting.empty();) {
      const auto first = account.waiting.lower_bound({lane, Instant::min(), 0});
      // The lane's first claim is due if its `start_at` is not after now.
      const bool is_due = first != account.waiting.end() && first->first < QueuePosition{lane, now + Duration{1}, 0};
      const PayloadKey key = is_due ? first->second : PayloadKey{};
      if (is_due && make_slot(now, owner, lane) && make_room(now, key, owner, /*is_pinned=*/false)) {
        start(now, key, owner, /*is_pinned=*/false);
      } else {
        ++lane;
      }
    }
  }
}

// True for a stalled download, and for a complete payload that has had its time to be shared.
bool PayloadMemory::is_idle(Instant now, const PayloadKey& key) const {
  const Entry& entry = entries_.at(key);
  return now >= entry.idle_at || (!entry.is_complete && !entry.has_source);
}

void PayloadMemory::evict(Instant now, PayloadKey key, NodeId owner) {
  ++evictions_;
  Entry& entry = entries_.at(key);
  if (entry.is_complete) return drop(key, owner);
  constexpr Backoff::Range kRestartPauses = Backoff::doubling(kStalledAfter, /*times=*/8);
  Claim& claim = entry.claims.at(owner);
  remove_from_account(key, owner, claim);
  claim.is_admitted = false;
  claim.start_at = now + claim.backoff.next(kRestartPauses);
  add_to_account(key, owner, claim);
}

// True if the lane may start another download. That may evict a stalled download of the same owner.
bool PayloadMemory::make_slot(Instant now, const NodeId& owner, Lane lane) {
  const Claims& downloads = accounts_.at(owner).downloads;
  const auto is_stalled = [&](const auto& download) { return is_idle(now, download.second); };
  std::size_t running = 0, bytes = 0;
  for (const auto& download : downloads) {
    if (lane_of(download.second) != lane || is_stalled(download)) continue;
    ++running;
    bytes += download.second.manifest.size;
  }
  if (running >= kDownloadsMax || bytes > limits::kLargePayload) return false;
  if (downloads.size() < kIncompleteMax) return true;
  // Without a stalled download, the lanes bound the number.
  const auto stalled = std::ranges::find_if(downloads, is_stalled);
  if (stalled != downloads.end()) evict(now, stalled->second, owner);
  return true;
}

// Evicts payloads until the new claim fits. Returns false if the rules in the header allow no further victim.
bool PayloadMemory::make_room(Instant now, const PayloadKey& key, const NodeId& owner, bool is_pinned) {
  const std::size_t cost = cost_of(key.manifest.size);
  const std::size_t needed = is_resident(key) ? kCostMin : cost;
  while (used_ + needed > limit_) {
    // An owner with many unfinished bytes is greedy, and may not evict from members that use less. Otherwise a liar
    // could fill all its lanes with downloads that never end, and so evict honest payloads.
    std::size_t downloading = 0;
    for (const auto& [number, download] : accounts_[owner].downloads) downloading += download.manifest.size;
    const bool is_greedy = !is_pinned && cost > kCostMin && downloading >= 2 * limits::kLargePayload;
    const std::size_t own_use = is_pinned ? 0 : accounts_[owner].used + cost;
    // The victim comes from the largest account that has one. The new claim counts towards its own account.
    const PayloadKey* victim = nullptr;
    NodeId victim_owner{};
    std::size_t largest = 0;
    for (const auto& [id, account] : accounts_) {
      const std::size_t use = id == owner && !is_pinned ? own_use : account.used;
      if (use <= largest || (is_greedy && use < own_use)) continue;
      const auto is_evictable = [&](const auto& claim) {
        return claim.second != key && !entries_.at(claim.second).awaits_listeners;
      };
      const auto is_unused = [&](const auto& claim) { return is_evictable(claim) && is_idle(now, claim.second); };
      auto found = std::ranges::find_if(account.admitted, is_unused);
      if (found == account.admitted.end() && use > own_use)
        found = std::ranges::find_if(account.admitted, is_evictable);
      if (found == account.admitted.end()) continue;
      victim = &found->second;
      victim_owner = id;
      largest = use;
    }
    if (victim == nullptr) return false;
    evict(now, *victim, victim_owner);
  }
  return true;
}

// --- questions ---

bool PayloadMemory::is_resident(const PayloadKey& key) const {
  const auto found = entries_.find(key);
  return found != entries_.end() && found->second.admitted > 0;
}

bool PayloadMemory::is_wanted(const PayloadKey& key) const {
  const auto found = entries_.find(key);
  return found != entries_.end() && !found->second.is_complete;
}

bool PayloadMemory::is_claimed(const PayloadKey& key, const NodeId& owner) const {
  const auto found = entries_.find(key);
  return found != entries_.end() && found->second.claims.contains(owner);
}

NodeId PayloadMemory::owner_of(const PayloadKey& key) const {
  return std::ranges::min_element(entries_.at(key).claims, {}, [](const auto& c) { return c.second.number; })->first;
}

}  // namespace quorumor
