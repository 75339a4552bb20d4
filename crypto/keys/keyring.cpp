#include "crypto/keys/keyring.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "base/assert.h"

namespace quorumor {
namespace {

bool is_first(const Announcement& a) noexcept { return a.epoch == Epoch{1}; }

// Is `next` signed no sooner than its predecessor lets it be?
bool is_spaced(const Announcement& before, const Announcement& next) noexcept {
  return next.signed_at >= before.signed_at + std::chrono::seconds{before.parameters.min_interval_s};
}

// Version 1 had no rule for parameters, and never follows version 4.
bool has_fitting_parameters(const Announcement& before, const Announcement& next) noexcept {
  return next.is_version_1 ? before.is_version_1 : may_follow(before.parameters, next.parameters);
}

Result<void, RingError> check_step(const Announcement& before, const Announcement& next,
                                   const Keyring::Excuse& excuse) {
  if (!has_fitting_parameters(before, next)) return RingError::bad_parameters;
  if (!is_spaced(before, next) && !(excuse && excuse(before, next))) return RingError::too_soon;
  return success();
}

// True if the epoch is an older part of this chain that is still live, and is missing here because a giver has hidden
// it: the epoch after it is held and names it, and no younger keys have taken its place. (Both arguments are one
// announcement's.)
bool is_hidden(const Keyring& ring, const Announcement& a, const Digest& digest) noexcept {
  if (a.epoch <= std::max(ring.retired_floor(), ring.presumed_floor())) return false;
  const auto& entries = ring.entries();
  const auto keys = std::count_if(entries.begin(), entries.end(), [](const auto& entry) { return entry.has_key(); });
  if (static_cast<std::size_t>(keys) >= kLiveEpochsMax) return false;
  return std::any_of(entries.begin(), entries.end(), [&](const Keyring::Entry& next) {
    return next.has_key() && a.epoch.next() == next.epoch() && next.announcement.announcement.predecessor == digest;
  });
}

// Requires: `entry` is an element of `from`.
Keyring::Entry take_out(std::vector<Keyring::Entry>& from, const Keyring::Entry& entry) {
  const auto place = from.begin() + (&entry - from.data());
  Keyring::Entry out = std::move(*place);
  from.erase(place);
  return out;
}

bool in_ring_order(const Keyring::Entry& a, const Keyring::Entry& b) noexcept { return a.stands_before(b); }

}  // namespace

// By (epoch, standing, commitment), and then by digest: one key may be announced twice in different words.
bool Keyring::Entry::stands_before(const Entry& other) const noexcept {
  const Digest own_digest = announcement.digest();
  const Digest other_digest = other.announcement.digest();
  const bool stands = !is_evicted;
  const bool other_stands = !other.is_evicted;
  return std::forward_as_tuple(epoch(), stands, commitment(), own_digest) <
         std::forward_as_tuple(other.epoch(), other_stands, other.commitment(), other_digest);
}

void Keyring::bootstrap(SignedAnnouncement first, EpochKey key, ByteVector signer) {
  QUORUMOR_ASSERT(entries_.empty() && floor_ == Epoch{});
  QUORUMOR_ASSERT(key.key && key.commitment(cluster_) == first.announcement.commitment);
  QUORUMOR_ASSERT(is_first(first.announcement));
  const auto adopted = adopt(std::move(first), std::move(signer));
  QUORUMOR_ASSERT(adopted);
  const auto set = set_key(Epoch{1}, std::move(key));
  QUORUMOR_ASSERT(set);
}

Keyring::Link Keyring::link_of(const Entry& entry) {
  return {entry.announcement.digest(), entry.announcement.content, entry.announcement.announcement};
}

Keyring::Entry Keyring::entry_of(SignedAnnouncement announcement, ByteVector signer) const {
  Entry out;
  out.seed = observer_seed(cluster_, announcement.announcement.signer, announcement.announcement.link);
  out.announcement = std::move(announcement);
  out.signer = std::move(signer);
  return out;
}

const SignedAnnouncement* Keyring::contradicted_by(const Announcement& a, const Digest& digest) const noexcept {
  const auto contradicts = [&](const SignedAnnouncement& held) {
    return share_number(held.announcement, a) && held.digest() != digest;
  };
  for (const auto* const list : {&entries_, &retired_}) {
    for (const Entry& entry : *list) {
      if (contradicts(entry.announcement)) return &entry.announcement;
    }
  }
  return retirement_ && contradicts(retirement_->announcement) ? &retirement_->announcement : nullptr;
}

const Announcement* Keyring::predecessor_of(const Announcement& next) const noexcept {
  for (const Entry& entry : entries_) {
    if (entry.epoch().next() == next.epoch && entry.announcement.digest() == next.predecessor) {
      return &entry.announcement.announcement;
    }
  }
  for (const Link& link : links_) {
    if (link.announcement.epoch.next() == next.epoch && link.digest == next.predecessor) return &link.announcement;
  }
  return nullptr;
}

bool Keyring::is_held(const Digest& digest) const noexcept {
  return std::any_of(entries_.begin(), entries_.end(),
                     [&](const Entry& entry) { return entry.announcement.digest() == digest; });
}

Result<void, RingError> Keyring::check_place(const Announcement& a, const Digest& digest) const {
  if (a.kind != AnnouncementKind::begin) return RingError::wrong_predecessor;
  if (entries_.empty()) return RingError::gap;
  if (is_held(digest)) return RingError::known;
  if (is_downgrade(a)) return RingError::buried;
  // Older than the oldest key, and so than anything that is needed; or pushed out already. (Each entry stands above the
  // floor.)
  const Entry* const oldest_key = lowest_with_key();
  const bool is_older = a.epoch < (oldest_key != nullptr ? *oldest_key : entries_.front()).epoch();
  if (is_older && !is_hidden(*this, a, digest)) return RingError::buried;
  return has_verified(digest) ? Result<void, RingError>(RingError::buried) : success();  // it is retired
}

Result<void, RingError> Keyring::check_offer(const Announcement& a, const Digest& digest, const Excuse& excuse) const {
  BOOST_OUTCOME_TRY(check_place(a, digest));
  if (const Announcement* const before = predecessor_of(a)) return check_step(*before, a, excuse);
  if (is_hidden(*this, a, digest)) return success();  // its successor has proven its place
  // A fork at epoch 1 has no predecessor that could be held: its place in the chain is beyond doubt all the same.
  const auto same_number =
      std::find_if(entries_.begin(), entries_.end(), [&](const Entry& entry) { return entry.epoch() == a.epoch; });
  if (is_first(a) && a.predecessor == Digest{} && same_number != entries_.end()) {
    const bool follows = has_fitting_parameters(same_number->announcement.announcement, a);
    return follows ? Result<void, RingError>(success()) : RingError::bad_parameters;
  }
  const bool has_previous = std::any_of(entries_.begin(), entries_.end(),
                                        [&](const Entry& entry) { return entry.epoch().next() == a.epoch; });
  return has_previous || is_first(a) ? RingError::wrong_predecessor : RingError::gap;
}

Result<void, RingError> Keyring::offer(SignedAnnouncement a, ByteVector signer, const Excuse& excuse) {
  BOOST_OUTCOME_TRY(check_offer(a.announcement, a.digest(), excuse));
  return insert(entry_of(std::move(a), std::move(signer)));
}

Result<void, RingError> Keyring::adopt(SignedAnnouncement signed_announcement, ByteVector signer) {
  const Announcement& a = signed_announcement.announcement;
  if (!entries_.empty()) return RingError::known;
  if (a.kind != AnnouncementKind::begin) return RingError::wrong_predecessor;
  if (a.epoch <= floor_) return RingError::buried;
  if (is_first(a) && a.predecessor != Digest{}) return RingError::wrong_predecessor;
  return insert(entry_of(std::move(signed_announcement), std::move(signer)));
}

Result<void, RingError> Keyring::graft(SignedAnnouncement a, ByteVector signer) {
  BOOST_OUTCOME_TRY(check_place(a.announcement, a.digest()));
  if (is_first(a.announcement) && a.announcement.predecessor != Digest{}) return RingError::wrong_predecessor;
  return insert(entry_of(std::move(a), std::move(signer)));
}

Result<void, RingError> Keyring::bridge(SignedAnnouncement signed_announcement, std::span<const Bytes> chain,
                                        ByteVector signer, const Excuse& excuse) {
  BOOST_OUTCOME_TRY(check_place(signed_announcement.announcement, signed_announcement.digest()));
  // Backwards from the announcement, each found by the digest that its successor names.
  std::vector<Link> between;
  Announcement next = signed_announcement.announcement;
  const Announcement* known = predecessor_of(next);
  while (known == nullptr) {
    if (between.size() == kRememberedLinksMax) return RingError::gap;
    const auto found = std::find_if(chain.begin(), chain.end(),
                                    [&](Bytes content) { return announcement_digest(content) == next.predecessor; });
    if (found == chain.end()) return RingError::gap;
    auto decoded = decode_announcement(*found);
    if (!decoded || decoded.value().kind != AnnouncementKind::begin) return RingError::wrong_predecessor;
    if (decoded.value().epoch.next() != next.epoch) return RingError::wrong_predecessor;
    BOOST_OUTCOME_TRY(check_step(decoded.value(), next, excuse));
    between.push_back({next.predecessor, to_vector(*found), decoded.value()});
    next = std::move(decoded.value());
    known = predecessor_of(next);
  }
  BOOST_OUTCOME_TRY(check_step(*known, next, excuse));
  for (auto link = between.rbegin(); link != between.rend(); ++link) remember(std::move(*link));
  return insert(entry_of(std::move(signed_announcement), std::move(signer)));
}

void Keyring::note_ancestors(std::span<const Bytes> chain) {
  const Entry* const newest_key = newest_with_key();
  if (newest_key == nullptr) return;
  const std::vector<Link> earlier = std::exchange(ancestors_, {});
  const auto content_named = [&](const Digest& digest) {
    const auto noted = std::ranges::find(earlier, digest, &Link::digest);
    if (noted != earlier.end()) return Bytes(noted->content);
    const auto shown = std::ranges::find(chain, digest, announcement_digest);
    return shown != chain.end() ? *shown : Bytes{};
  };
  const Announcement* next = &newest_key->announcement.announcement;
  while (!is_first(*next) && links_.size() + ancestors_.size() < kRememberedLinksMax) {
    if (const Announcement* const known = predecessor_of(*next)) {
      next = known;
      continue;
    }
    const Bytes content = content_named(next->predecessor);
    auto before = decode_announcement(content);
    if (!before || before.value().kind != AnnouncementKind::begin || before.value().epoch.next() != next->epoch) return;
    Link link{next->predecessor, to_vector(content), std::move(before.value())};
    next = &ancestors_.insert(ancestors_.begin(), std::move(link))->announcement;
  }
}

std::span<const Keyring::Link> Keyring::ancestors_that_fit() const noexcept {
  return std::span(ancestors_).last(std::min(ancestors_.size(), kRememberedLinksMax - links_.size()));
}

void Keyring::remember_ancestors() {
  const auto fitting = ancestors_that_fit();
  if (!fitting.empty()) ++version_;
  links_.insert(links_.begin(), fitting.begin(), fitting.end());
  ancestors_.clear();
}

Result<void, RingError> Keyring::set_key(Epoch epoch, EpochKey key) {
  if (epoch <= floor_) return RingError::buried;
  if (find(epoch) == nullptr) return RingError::unknown_epoch;
  if (!key.key) return RingError::wrong_key;
  const Commitment commitment = key.commitment(cluster_);
  auto refusal = RingError::wrong_key;
  bool changed = false;
  for (Entry& entry : entries_) {
    if (entry.epoch() != epoch || entry.commitment() != commitment) continue;
    refusal = RingError::known;
    if (entry.has_key()) continue;
    entry.key.key = key.key.clone();
    entry.secrets = EpochSecrets::derive(entry.key, cluster_);
    changed = true;
  }
  if (!changed) return refusal;
  make_room_for_keys();
  ++version_;
  return success();
}

Result<void, RingError> Keyring::check_retirement(const Announcement& a) const {
  if (a.kind != AnnouncementKind::retire) return RingError::wrong_predecessor;
  if (a.epoch <= floor_) return RingError::buried;
  if (is_downgrade(a) || (a.is_version_1 && !holds_version_1())) return RingError::buried;
  if (retirement_ && a.epoch <= retirement_->through()) return RingError::known;
  if (entries_.empty() || entries_.back().epoch() <= a.epoch) return RingError::gap;
  return success();
}

Result<void, RingError> Keyring::hold_retirement(SignedAnnouncement announcement, ByteVector signer) {
  BOOST_OUTCOME_TRY(check_retirement(announcement.announcement));
  retirement_ = Retirement{std::move(announcement), std::move(signer)};
  ++version_;
  return success();
}

Result<void, RingError> Keyring::retire_through(Epoch epoch) {
  if (epoch <= floor_) return success();
  const Entry* newest_key = newest_with_key();
  if (newest_key == nullptr || newest_key->epoch() <= epoch) return RingError::unknown_epoch;
  while (!entries_.empty() && entries_.front().epoch() <= epoch) {
    lay_aside(take_out(entries_, entries_.front()));
  }
  floor_ = epoch;
  drop_downgrades();
  ++version_;
  return success();
}

void Keyring::wipe_retired(const Commitment& commitment) {
  const auto wiped = std::erase_if(retired_, [&](const Entry& entry) { return entry.commitment() == commitment; });
  if (wiped > 0) ++version_;
}

const Keyring::Entry* Keyring::find(Epoch epoch) const noexcept {
  const Entry* without_key = nullptr;
  for (const Entry& entry : entries_) {
    if (entry.epoch() != epoch) continue;
    if (entry.has_key()) return &entry;
    if (without_key == nullptr) without_key = &entry;
  }
  return without_key;
}

const Keyring::Entry* Keyring::find(Epoch epoch, std::uint64_t prefix) const noexcept {
  for (const Entry& entry : entries_) {
    if (entry.epoch() == epoch && commitment_prefix(entry.commitment()) == prefix) return &entry;
  }
  return nullptr;
}

const Keyring::Entry* Keyring::find_readable(const EntryName& name) const noexcept {
  const Entry* live = find(name.epoch, name.commitment);
  if (live != nullptr && live->has_key()) return live;
  const auto found = std::find_if(retired_.begin(), retired_.end(), [&](const Entry& e) { return e.name() == name; });
  return found == retired_.end() ? nullptr : &*found;
}

const Keyring::Entry* Keyring::find_tag(const EpochTag4& tag) const noexcept {
  for (const Entry& entry : entries_) {
    if (entry.has_key() && entry.secrets.tag == tag) return &entry;
  }
  for (const Entry& entry : retired_) {
    if (entry.secrets.tag == tag) return &entry;
  }
  return nullptr;
}

const Keyring::Entry* Keyring::newest() const noexcept { return entries_.empty() ? nullptr : &entries_.back(); }

const Keyring::Entry* Keyring::newest_with_key() const noexcept {
  const auto found = std::find_if(entries_.rbegin(), entries_.rend(), [](const Entry& e) { return e.has_key(); });
  return found == entries_.rend() ? nullptr : &*found;
}

const Keyring::Entry* Keyring::lowest_with_key() const noexcept {
  const auto found = std::find_if(entries_.begin(), entries_.end(), [](const Entry& e) { return e.has_key(); });
  return found == entries_.end() ? nullptr : &*found;
}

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
  const auto place = std::upper_bound(entries_.begin(), entries_.end(), entry, in_ring_order);
  entries_.insert(place, std::move(entry));
  if (entries_.size() - count_with_key() > kKeylessMax) {
    const auto victim = least_keyless();
    const bool is_newcomer = victim->arrived == arrivals_;
    Entry out = take_out(entries_, *victim);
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
    lay_aside(take_out(entries_, entries_[i]));
  }
  // Members pass the retirement on, and from now on some of them may run a release that cannot read it.
  if (retirement_ && retirement_->announcement.announcement.is_version_1 && !holds_version_1()) retirement_.reset();
}

void Keyring::make_room_for_keys() {
  drop_downgrades();
  while (count_with_key() > kLiveEpochsMax) {
    lay_aside(take_out(entries_, *lowest_with_key()));
    drop_downgrades();
  }
}

// Out of the live ones: its place in the chain is remembered, and its key stays readable.
void Keyring::lay_aside(Entry entry) {
  remember(link_of(entry));
  if (!entry.has_key()) return;
  if (retired_.size() == kRetiredEpochsMax) retired_.erase(retired_.begin());
  const auto place = std::upper_bound(retired_.begin(), retired_.end(), entry, in_ring_order);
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

boost::container::static_vector<Bytes, kRememberedLinksMax> Keyring::chain_to_show() const {
  boost::container::static_vector<Bytes, kRememberedLinksMax> out;
  for (const Link& link : ancestors_that_fit()) out.push_back(link.content);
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
    lay_aside(take_out(entries_, entries_.front()));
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
    entries_.push_back(take_out(retired_, retired_[i]));
  }
  std::sort(entries_.begin(), entries_.end(), in_ring_order);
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
    std::sort(list->begin(), list->end(), in_ring_order);
  }
  for (std::size_t i = entries_.size(); i-- > 0;) {  // from the newest: what extends another goes first
    if (!entries_[i].is_evicted || entries_[i].has_key() || is_extended(entries_[i])) continue;
    lay_aside(take_out(entries_, entries_[i]));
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
    lay_aside(take_out(entries_, entries_[i]));
  }
  ++version_;
}

void Keyring::drop_keyless(const Digest& announcement) {
  const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& entry) {
    return !entry.has_key() && entry.announcement.digest() == announcement;
  });
  if (found == entries_.end()) return;
  lay_aside(take_out(entries_, *found));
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
