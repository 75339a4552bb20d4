// Who has a place in the ring, and who gives way (rules: keyring.h).
#include "crypto/keys/keyring.h"

#include <algorithm>

namespace quorumor {

std::size_t Keyring::count_with_key() const noexcept {
  return static_cast<std::size_t>(
      std::count_if(entries_.begin(), entries_.end(), [](const Entry& entry) { return entry.has_key(); }));
}

bool Keyring::is_extended(const Entry& entry) const noexcept {
  const Digest digest = entry.announcement.digest();
  return std::any_of(entries_.begin(), entries_.end(), [&](const Entry& next) {
    return entry.epoch().next() == next.epoch() && next.announcement.announcement.predecessor == digest;
  });
}

// Requires: there is one without a key.
std::vector<Keyring::Entry>::iterator Keyring::least_keyless() {
  const Entry* const newest_key = newest_with_key();
  const auto worth = [&](const Entry& entry) {
    const bool is_past = newest_key != nullptr && entry.epoch() < newest_key->epoch();
    return std::pair(entry.is_evicted ? 0 : is_past ? 1 : 2, is_past ? 0 : entry.arrived);
  };
  auto out = entries_.end();
  for (auto entry = entries_.begin(); entry != entries_.end(); ++entry) {
    if (!entry->has_key() && (out == entries_.end() || worth(*entry) < worth(*out))) out = entry;
  }
  return out;
}

Result<void, RingError> Keyring::insert(Entry entry) {
  entry.arrived = ++arrivals_;
  const auto place = std::upper_bound(entries_.begin(), entries_.end(), entry,
                                      [](const Entry& a, const Entry& b) { return a.stands_before(b); });
  entries_.insert(place, std::move(entry));
  if (entries_.size() - count_with_key() > kKeylessMax) {
    const auto victim = least_keyless();
    const bool is_newcomer = victim->arrived == arrivals_;
    Entry out = std::move(*victim);
    entries_.erase(victim);
    if (is_newcomer) return RingError::buried;
    lay_aside(std::move(out));
  }
  ++version_;
  return success();
}

bool Keyring::is_downgrade(const Announcement& a) const noexcept {
  return a.is_version_1 && std::any_of(entries_.begin(), entries_.end(), [&](const Entry& entry) {
           return entry.has_key() && !entry.announcement.announcement.is_version_1 && entry.epoch() <= a.epoch;
         });
}

bool Keyring::holds_version_1() const noexcept {
  return std::any_of(entries_.begin(), entries_.end(),
                     [](const Entry& entry) { return entry.announcement.announcement.is_version_1; });
}

void Keyring::drop_downgrades() {
  for (std::size_t i = entries_.size(); i-- > 0;) {
    if (!is_downgrade(entries_[i].announcement.announcement)) continue;
    Entry out = std::move(entries_[i]);
    entries_.erase(entries_.begin() + static_cast<std::ptrdiff_t>(i));
    lay_aside(std::move(out));
  }
  // Members pass the retirement on, and from now on some of them may run a release that cannot read it.
  if (retirement_ && retirement_->announcement.announcement.is_version_1 && !holds_version_1()) retirement_.reset();
}

void Keyring::make_room_for_keys() {
  drop_downgrades();
  while (count_with_key() > kLiveEpochsMax) {
    const auto oldest =
        std::find_if(entries_.begin(), entries_.end(), [](const Entry& entry) { return entry.has_key(); });
    Entry out = std::move(*oldest);
    entries_.erase(oldest);
    lay_aside(std::move(out));
    drop_downgrades();
  }
}

// Out of the live ones: its place in the chain is remembered, and its key stays readable.
void Keyring::lay_aside(Entry entry) {
  remember(link_of(entry));
  if (!entry.has_key()) return;
  if (retired_.size() == kRetiredEpochsMax) retired_.erase(retired_.begin());
  const auto place = std::upper_bound(retired_.begin(), retired_.end(), entry,
                                      [](const Entry& a, const Entry& b) { return a.stands_before(b); });
  retired_.insert(place, std::move(entry));
}

void Keyring::remember(Link link) {
  const auto same = [&](const Link& held) { return held.digest == link.digest; };
  if (std::any_of(links_.begin(), links_.end(), same)) return;
  if (links_.size() == kRememberedLinksMax) links_.erase(links_.begin());
  links_.push_back(std::move(link));
}

boost::container::static_vector<Bytes, kRememberedLinksMax> Keyring::remembered() const {
  boost::container::static_vector<Bytes, kRememberedLinksMax> out;
  for (const Link& link : links_) out.push_back(link.content);
  return out;
}

void Keyring::start_over(Keyring fresh) {
  fresh.version_ = version_ + 1;
  for (Entry& entry : entries_) {
    if (!fresh.has_verified(entry.announcement.digest())) fresh.lay_aside(std::move(entry));
  }
  *this = std::move(fresh);
}

void Keyring::give_way_to(Keyring fresh) {
  fresh.version_ = version_ + 1;
  *this = std::move(fresh);
}

void Keyring::presume_retired(Epoch through) {
  const Entry* const newest_key = newest_with_key();
  if (newest_key == nullptr || newest_key->epoch() <= through || through <= std::max(floor_, presumed_)) return;
  while (!entries_.empty() && entries_.front().epoch() <= through) {
    Entry out = std::move(entries_.front());
    entries_.erase(entries_.begin());
    lay_aside(std::move(out));
  }
  presumed_ = through;
  ++version_;
}

void Keyring::stop_presuming() {
  if (presumed_ == Epoch{}) return;
  const Epoch through = std::exchange(presumed_, Epoch{});
  for (std::size_t i = 0; i < retired_.size();) {
    if (retired_[i].epoch() <= floor_ || through < retired_[i].epoch()) {
      ++i;
      continue;
    }
    entries_.push_back(std::move(retired_[i]));
    retired_.erase(retired_.begin() + static_cast<std::ptrdiff_t>(i));
  }
  std::sort(entries_.begin(), entries_.end(), [](const Entry& a, const Entry& b) { return a.stands_before(b); });
  make_room_for_keys();
  ++version_;
}

void Keyring::judge_signers(const IsRevoked& is_revoked) {
  bool changed = false;
  for (auto* const list : {&entries_, &retired_}) {
    bool moved = false;
    for (Entry& entry : *list) {
      const Announcement& a = entry.announcement.announcement;
      const bool is_out = is_revoked(a.signer, a.signer_serial);
      moved = moved || is_out != entry.is_evicted;
      entry.is_evicted = is_out;
    }
    if (!moved) continue;
    changed = true;
    std::sort(list->begin(), list->end(), [](const Entry& a, const Entry& b) { return a.stands_before(b); });
  }
  for (std::size_t i = entries_.size(); i-- > 0;) {  // from the newest: what extends another goes first
    if (!entries_[i].is_evicted || entries_[i].has_key() || is_extended(entries_[i])) continue;
    remember(link_of(entries_[i]));
    entries_.erase(entries_.begin() + static_cast<std::ptrdiff_t>(i));
    changed = true;
  }
  if (changed) ++version_;
}

bool Keyring::has_verified(const Digest& announcement) const noexcept {
  return is_held(announcement) || std::any_of(retired_.begin(), retired_.end(), [&](const Entry& entry) {
           return entry.announcement.digest() == announcement;
         });
}

bool Keyring::knows(const Digest& announcement) const noexcept {
  return has_verified(announcement) ||
         std::any_of(links_.begin(), links_.end(), [&](const Link& link) { return link.digest == announcement; });
}

void Keyring::withdraw(const NodeId& signer, Epoch from) {
  for (std::size_t i = entries_.size(); i-- > 0;) {
    if (entries_[i].epoch() < from || entries_[i].announcement.announcement.signer != signer) continue;
    Entry out = std::move(entries_[i]);
    entries_.erase(entries_.begin() + static_cast<std::ptrdiff_t>(i));
    lay_aside(std::move(out));
  }
  ++version_;
}

void Keyring::drop_keyless(const Digest& announcement) {
  const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& entry) {
    return !entry.has_key() && entry.announcement.digest() == announcement;
  });
  if (found == entries_.end()) return;
  remember(link_of(*found));
  entries_.erase(found);
  ++version_;
}

std::span<const Keyring::Entry> Keyring::drawing() const noexcept {
  std::size_t from = entries_.size();
  std::size_t numbers = 0;
  while (from > 0) {
    const bool is_fork = from < entries_.size() && entries_[from - 1].epoch() == entries_[from].epoch();
    if (!is_fork && numbers++ == kLiveEpochsMax) break;
    --from;
  }
  return std::span(entries_).subspan(from);
}

}  // namespace quorumor
