#include "wire/links.h"

#include "base/assert.h"

#include <boost/container/small_vector.hpp>

#include <algorithm>
#include <array>
#include <span>
#include <tuple>
#include <utility>

namespace quorumor {

// One ring entry, as a link knows it. Without keys it is a mark: only the newest part of the window.
struct Links::EpochState {
  std::uint64_t commitment = 0;  // prefix
  Epoch epoch;
  PairKeys keys;
  ReplayWindow window;
  KeyPair pair{};  // of `keys`: the last one used
};

struct Links::Link {
  struct PeerKey {
    SessionPublicKey key{};
    KeyNumber number = 0;
  };
  struct Exchange {
    KeyPair pair;
    Secret<32> shared;  // X25519; empty if the peer's key is of small order
  };

  NodeId id{};
  PeerKey newest;
  KeyNumber own_number = 0;  // of this node's key that the peer is taken to hold; that key may be wiped
  std::unique_ptr<PeerKey> former;
  boost::container::small_vector<Exchange, 1> exchanges;  // made when first needed; only of keys that are held
  SendCounter counter;
  std::uint64_t first_floor = 0;  // where windows of epochs without a mark start
  Handle newer = kNone;
  Handle older = kNone;
  bool is_active = false;
  std::vector<EpochState> epochs;

  // Wipes the secrets of these pairs of session keys. Windows stay.
  template <class Predicate>
  void wipe_if(const Predicate& is_gone) {
    const auto is_of_gone = [&](const Exchange& exchange) { return is_gone(exchange.pair); };
    exchanges.erase(std::remove_if(exchanges.begin(), exchanges.end(), is_of_gone), exchanges.end());
    for (EpochState& state : epochs) {
      if (is_gone(state.pair)) state.keys = {};
    }
  }
  // Frames under other keys of the peer no longer open.
  void keep_only(const PeerKey& key) {
    wipe_if([](KeyPair) { return true; });
    former.reset();
    newest = key;
  }

  EpochState* find(const Keyring::Entry& entry) noexcept {
    const std::uint64_t commitment = commitment_prefix(entry.commitment());
    for (EpochState& state : epochs) {
      if (state.commitment != commitment) continue;
      // One key announced again is as young as its last announcement: `install` pushes out by age.
      if (state.epoch < entry.epoch()) state.epoch = entry.epoch();
      return &state;
    }
    return nullptr;
  }
  // A key can return to the ring. The peer has one counter for all epochs, so a floor still refuses its old frames.
  void keep_floor_of(const EpochState& dropped) noexcept {
    first_floor = std::max(first_floor, dropped.window.high_water());
  }
  bool would_accept(const Keyring::Entry& entry, std::uint64_t number) noexcept {
    const EpochState* const state = find(entry);
    return state != nullptr ? state->window.would_accept(number) : ReplayWindow(first_floor).would_accept(number);
  }
};

struct Links::Grave {
  struct Mark {
    std::uint64_t commitment = 0;
    Epoch epoch;
    std::uint64_t high_water = 0;
  };
  SessionPublicKey session_key{};
  std::uint64_t first_floor = 0;
  std::size_t count = 0;
  std::array<Mark, kReadableEpochsMax> all{};

  std::span<Mark> marks() noexcept { return std::span{all}.first(count); }
};

namespace {

// The ring's order, as far as a prefix shows it: by epoch, then by commitment read as a big number.
std::tuple<std::uint64_t, std::uint64_t> age(Epoch epoch, std::uint64_t commitment) noexcept {
  std::uint64_t swapped = 0;
  for (int i = 0; i < 8; ++i) swapped = (swapped << 8) | ((commitment >> (8 * i)) & 0xff);
  return {epoch.value, swapped};
}

bool holds(const Keyring& ring, std::uint64_t commitment) noexcept {
  const auto is_it = [&](const Keyring::Entry& entry) { return commitment_prefix(entry.commitment()) == commitment; };
  return std::any_of(ring.entries().begin(), ring.entries().end(), is_it) ||
         std::any_of(ring.retired().begin(), ring.retired().end(), is_it);
}

// The newest part of a window, which needs no bitmap. It refuses every counter that `window` refuses. The high-water
// mark alone would also refuse each frame that is still on its way, and so turn reordering into loss.
ReplayWindow shrunk(const ReplayWindow& window) {
  constexpr unsigned kSeenMax = 5;         // as many counters as a window lists without a bitmap
  constexpr std::uint64_t kDepthMax = 64;  // bounds the search in a sparse window
  const std::uint64_t highest = window.high_water();
  std::uint64_t kept = 0;  // counters, down to the oldest one that may still arrive
  for (std::uint64_t depth = 0, seen = 0; depth < std::min(highest, kDepthMax) && seen <= kSeenMax; ++depth) {
    if (window.would_accept(highest - depth)) {
      kept = depth + 1;
    } else {
      ++seen;
    }
  }
  ReplayWindow out(highest - kept);
  for (std::uint64_t depth = 0; depth < kept; ++depth) {
    if (!window.would_accept(highest - depth)) out.accept(highest - depth);
  }
  return out;
}

Suite suite_of(const Keyring::Entry& entry) noexcept { return entry.announcement.announcement.parameters.suite; }

}  // namespace

// --- tables ------------------------------------------------------------------------------------------------------

// The exchange of a session key with itself is known to nobody else (else Diffie-Hellman were broken), so the
// secret of the tables needs no randomness beyond the key's, and a simulated run stays a function of its seed.
ByteArray<16> Links::secret_of(const SessionKey& session, std::string_view label) noexcept {
  ByteArray<16> out{};
  const auto own = session.shared_with(session.public_key());
  QUORUMOR_ASSERT(own.has_value());
  keyed_hash(out, own->bytes(), label, {});
  return out;
}

std::size_t Links::SecretHash::operator()(std::uint64_t prefix) const noexcept {
  ByteArray<8> bytes;
  store_le(bytes.data(), prefix);
  return static_cast<std::size_t>(siphash(key, bytes));
}

std::size_t Links::SecretHash::operator()(const NodeId& id) const noexcept {
  return static_cast<std::size_t>(siphash(key, id));
}

Links::Links(const ClusterId& cluster, const NodeId& own_id, SessionKey session, std::size_t active_max)
    : cluster_(cluster),
      own_id_(own_id),
      active_max_(active_max),
      by_prefix_(0, SecretHash{secret_of(session, "quorumor link table")}),
      graves_(0, by_prefix_.hash_function()) {
  QUORUMOR_ASSERT(active_max > 0);
  own_.push_back({std::move(session)});
}

Links::~Links() = default;

Links::Link& Links::at(Handle peer) const noexcept {
  QUORUMOR_ASSERT(peer < links_.size() && links_[peer] != nullptr);
  return *links_[peer];
}

// --- the set of peers --------------------------------------------------------------------------------------------

Links::Handle Links::put(const NodeId& id, const SessionPublicKey& session_key, KeyNumber number) {
  if (id == own_id_) return kNone;
  if (const auto taken = by_prefix_.find(id_prefix(id)); taken != by_prefix_.end()) {
    Link& link = at(taken->second);
    if (link.id != id) return kNone;
    const bool is_other_key = link.newest.key != session_key;
    if (is_other_key) reset(taken->second);
    if (is_other_key || link.newest.number != number) link.keep_only({session_key, number});
    return taken->second;
  }
  if (by_prefix_.size() >= kLinksMax) return kNone;

  auto link = std::make_unique<Link>();
  link->id = id;
  link->newest = {session_key, number};
  link->own_number = key_number();
  for (OwnKey& own : own_) {
    Secret<32> shared = own.strangers.take(id_prefix(id), session_key);
    if (shared) link->exchanges.push_back({{own.number, number}, std::move(shared)});
  }
  if (const auto grave = remove_grave(id); grave == nullptr) {
    // Once marks were lost, nobody can tell a newcomer from a peer whose marks they were.
    if (overflow_) link->first_floor = kCounterEnd;
  } else if (grave->session_key == session_key) {
    link->first_floor = grave->first_floor;
    for (const Grave::Mark& mark : grave->marks()) {
      link->epochs.push_back(EpochState{mark.commitment, mark.epoch, {}, ReplayWindow(mark.high_water)});
    }
  }
  auto handle = static_cast<Handle>(links_.size());
  if (free_.empty()) {
    links_.push_back(std::move(link));
  } else {
    handle = free_.back();
    free_.pop_back();
    links_[handle] = std::move(link);
  }
  by_prefix_.emplace(id_prefix(id), handle);
  return handle;
}

void Links::renew_peer(Handle peer, const SessionPublicKey& session_key, KeyNumber number) {
  Link& link = at(peer);
  if (number <= link.newest.number) return static_cast<void>(put(link.id, session_key, number));
  link.wipe_if([&](KeyPair pair) { return pair.peer != link.newest.number; });
  link.former = std::make_unique<Link::PeerKey>(std::exchange(link.newest, {session_key, number}));
}

void Links::remove(Handle peer) {
  Link& link = at(peer);
  if (link.is_active) detach(peer);
  auto grave = std::make_unique<Grave>();
  grave->session_key = link.newest.key;
  grave->first_floor = link.first_floor;
  for (const EpochState& state : link.epochs) {
    if (state.window.high_water() == 0) continue;
    grave->all[grave->count++] = {state.commitment, state.epoch, state.window.high_water()};
  }
  // A peer that never got a frame through left nothing that could be replayed.
  if (grave->count > 0 && graves_.size() < kGravesMax) {
    graves_.insert_or_assign(link.id, std::move(grave));
  } else if (grave->count > 0) {
    overflow_ = true;
  }
  by_prefix_.erase(id_prefix(link.id));
  links_[peer].reset();
  free_.push_back(peer);
}

std::unique_ptr<Links::Grave> Links::remove_grave(const NodeId& id) {
  const auto found = graves_.find(id);
  if (found == graves_.end()) return nullptr;
  auto grave = std::move(found->second);
  graves_.erase(found);
  return grave;
}

Links::Handle Links::find(const NodeId& id) const noexcept {
  const Handle found = find(id_prefix(id));
  return found != kNone && at(found).id == id ? found : kNone;
}

Links::Handle Links::find(std::uint64_t prefix) const noexcept {
  const auto found = by_prefix_.find(prefix);
  return found != by_prefix_.end() ? found->second : kNone;
}

const NodeId& Links::id_of(Handle peer) const noexcept { return at(peer).id; }

void Links::set_session(SessionKey session) {
  QUORUMOR_ASSERT(session.public_key() != session_key());  // the marks below are about to go
  const KeyNumber number = key_number();
  own_.clear();
  own_.push_back({std::move(session), number});
  for (Handle peer = 0; peer < links_.size(); ++peer) {
    if (links_[peer] != nullptr) reset(peer);
  }
  graves_.clear();
  overflow_ = false;
}

// A peer keeps only one former key of this node, so no link may stay on an older one.
void Links::renew(SessionKey session) {
  switch_to_newest();
  if (own_.size() == kOwnKeysMax) wipe_keys_below(own_.front().number + 1);
  own_.push_back({std::move(session), key_number() + 1});
}

void Links::switch_to_newest() noexcept {
  for (const auto& link : links_) {
    if (link != nullptr) link->own_number = key_number();
  }
}

void Links::wipe_keys_below(KeyNumber number) {
  const KeyNumber kept = std::min(number, key_number());
  std::erase_if(own_, [kept](const OwnKey& own) { return own.number < kept; });
  for (const auto& link : links_) {
    if (link != nullptr) link->wipe_if([kept](KeyPair pair) { return pair.own < kept; });
  }
}

Links::Secrets Links::copy_secrets() const {
  Secrets out;
  for (const OwnKey& own : own_) {
    out.session_keys.push_back(own.key.clone());
    own.strangers.copy_secrets(out.shared);
  }
  for (const auto& link : links_) {
    if (link == nullptr) continue;
    for (const Link::Exchange& exchange : link->exchanges) {
      if (exchange.shared) out.shared.push_back(exchange.shared.clone());
    }
    for (const EpochState& state : link->epochs) {
      if (state.keys) out.pairs.push_back({state.keys.both.clone()});
    }
  }
  return out;
}

void Links::forget_epochs_not_in(const Keyring& ring) {
  for (Handle peer = 0; peer < links_.size(); ++peer) {
    if (links_[peer] == nullptr) continue;
    Link& link = *links_[peer];
    const auto is_gone = [&](const EpochState& state) { return !holds(ring, state.commitment); };
    for (const EpochState& state : link.epochs) {
      if (is_gone(state)) link.keep_floor_of(state);
    }
    std::erase_if(link.epochs, is_gone);
    const bool has_keys = std::any_of(link.epochs.begin(), link.epochs.end(),
                                      [](const EpochState& state) { return static_cast<bool>(state.keys); });
    if (link.is_active && !has_keys) detach(peer);
  }
  boost::unordered::erase_if(graves_, [&](auto& item) {
    Grave& grave = *item.second;
    const auto is_gone = [&](const Grave::Mark& mark) { return !holds(ring, mark.commitment); };
    for (const Grave::Mark& mark : grave.marks()) {
      if (is_gone(mark)) grave.first_floor = std::max(grave.first_floor, mark.high_water);
    }
    const auto kept = std::remove_if(grave.marks().begin(), grave.marks().end(), is_gone);
    grave.count = static_cast<std::size_t>(kept - grave.marks().begin());
    return grave.count == 0;
  });
}

// --- keys and their age ------------------------------------------------------------------------------------------

// The place in own_ of the key that a frame names.
std::optional<std::size_t> Links::own_place(std::uint32_t low_bits) const noexcept {
  for (std::size_t place = 0; place < own_.size(); ++place) {
    if (own_[place].number % FrameCounter::kKeyNumbers == low_bits) return place;
  }
  return std::nullopt;
}

// Empty unless both keys are held.
std::optional<Links::KeyPair> Links::named_pair(const Link& link, std::uint32_t own_bits,
                                                std::uint32_t peer_bits) const noexcept {
  const auto place = own_place(own_bits);
  if (!place) return std::nullopt;
  for (const Link::PeerKey* const key : std::array<const Link::PeerKey*, 2>{&link.newest, link.former.get()}) {
    if (key != nullptr && key->number % FrameCounter::kKeyNumbers == peer_bits) {
      return KeyPair{own_[*place].number, key->number};
    }
  }
  return std::nullopt;
}

// Nothing if the peer's session key is unusable. Of the link it changes only the cached exchanges.
// Requires: both keys of the pair are held.
PairKeys Links::derive(Link& link, KeyPair pair, const Keyring::Entry& entry) const {
  QUORUMOR_ASSERT(entry.has_key());
  const SessionKey& own = own_[pair.own - own_.front().number].key;
  const SessionPublicKey& theirs = pair.peer == link.newest.number ? link.newest.key : link.former->key;
  auto exchange = std::find_if(link.exchanges.begin(), link.exchanges.end(),
                               [pair](const Link::Exchange& made) { return made.pair == pair; });
  if (exchange == link.exchanges.end()) {
    link.exchanges.push_back({pair, own.shared_with(theirs).value_or(Secret<32>{})});
    exchange = link.exchanges.end() - 1;
  }
  if (!exchange->shared) return {};
  return derive_pair_keys(exchange->shared, entry.secrets, cluster_, own_id_, own.public_key(), link.id, theirs);
}

PairKeys Links::keys_of(Handle peer, const Keyring::Entry& entry, const ShortHeader& header) const {
  const FrameCounter counter = FrameCounter::unpack(header.counter);
  const auto pair = named_pair(at(peer), counter.sender_key, counter.receiver_key);
  return pair ? derive(at(peer), *pair, entry) : PairKeys{};
}

// Requires: keys. Nothing if the link is full of newer epochs. A ring has at most kReadableEpochsMax entries with keys
// and drops the oldest first: what is pushed out here has left the ring.
Links::EpochState* Links::install(Link& link, const Keyring::Entry& entry, KeyPair pair, PairKeys keys) {
  if (EpochState* const state = link.find(entry)) {
    state->keys = std::move(keys);
    state->pair = pair;
    return state;
  }
  const std::uint64_t commitment = commitment_prefix(entry.commitment());
  if (link.epochs.size() == kReadableEpochsMax) {
    const auto oldest =
        std::min_element(link.epochs.begin(), link.epochs.end(), [](const EpochState& a, const EpochState& b) {
          return age(a.epoch, a.commitment) < age(b.epoch, b.commitment);
        });
    if (age(entry.epoch(), commitment) < age(oldest->epoch, oldest->commitment)) return nullptr;
    link.keep_floor_of(*oldest);
    link.epochs.erase(oldest);
  }
  link.epochs.push_back(EpochState{commitment, entry.epoch(), std::move(keys), ReplayWindow(link.first_floor), pair});
  return &link.epochs.back();
}

// Marks the link as the one used last; may strip the one used longest ago, which is another (active_max > 0).
void Links::touch(Handle peer) {
  if (newest_ == peer) return;
  Link& link = at(peer);
  if (link.is_active) detach(peer);
  link.older = newest_;
  (newest_ == kNone ? oldest_ : links_[newest_]->newer) = peer;
  newest_ = peer;
  link.is_active = true;
  if (++active_ > active_max_) strip(oldest_);
}

// Takes a link out of the list. Requires: it is active.
void Links::detach(Handle peer) {
  Link& link = at(peer);
  (link.newer == kNone ? newest_ : links_[link.newer]->older) = link.older;
  (link.older == kNone ? oldest_ : links_[link.older]->newer) = link.newer;
  link.newer = link.older = kNone;
  link.is_active = false;
  --active_;
}

// Keys and windows go; marks stay, and so do the shared secret and the counter, which are small.
void Links::strip(Handle peer) {
  for (EpochState& state : at(peer).epochs) {
    state.keys = {};
    state.window = shrunk(state.window);
  }
  detach(peer);
}

void Links::set_active_max(std::size_t active_max) {
  QUORUMOR_ASSERT(active_max > 0);
  active_max_ = active_max;
  while (active_ > active_max_) strip(oldest_);
}

// As a link just put; only the counter and the peer's keys stay.
void Links::reset(Handle peer) {
  Link& link = at(peer);
  if (link.is_active) detach(peer);
  link.epochs.clear();
  link.exchanges.clear();
  link.own_number = key_number();
  link.first_floor = 0;
}

// --- sealing and opening -----------------------------------------------------------------------------------------

MutableBytes Links::seal(Handle peer, const Keyring::Entry& entry, Bytes plain, MutableBytes out, bool is_introduced) {
  Link& link = at(peer);
  const KeyPair pair{is_introduced ? key_number() : std::max(link.own_number, own_.front().number), link.newest.number};
  EpochState* state = link.find(entry);
  if (state == nullptr || !state->keys || state->pair != pair) {
    PairKeys keys = derive(link, pair, entry);
    if (!keys) return {};
    state = install(link, entry, pair, std::move(keys));
    if (state == nullptr) return {};
  }
  touch(peer);
  const auto counter = counters_.next(link.counter);
  if (!counter) return {};
  const ShortHeader header{id_prefix(own_id_), FrameCounter{*counter, pair.own, pair.peer}.pack()};
  return seal_short(out, plain, header, link.id, suite_of(entry), entry.secrets, state->keys.send());
}

Result<Links::Envelope, DropReason> Links::read(const Keyring& ring, const FrameHead& head,
                                                Bytes frame) const noexcept {
  if (head.type != kShortType) return DropReason::unexpected;
  const Keyring::Entry* const entry = ring.find_tag(head.tag);
  if (entry == nullptr) return DropReason::unknown_epoch;
  return Envelope{entry, unmask_short(frame, own_id_, entry->secrets)};
}

Result<Links::Opened, DropReason> Links::open(const Envelope& envelope, const Peer& from, Bytes frame,
                                              MutableBytes buffer) {
  QUORUMOR_ASSERT(buffer.size() + limits::kShortOverhead >= frame.size());
  const MutableBytes plain = buffer.first(frame.size() - limits::kShortOverhead);
  if (from.link == kNone) return open_unlinked(envelope, from, frame, plain);
  const auto& [entry, header] = envelope;
  Link& link = at(from.link);
  const FrameCounter counter = FrameCounter::unpack(header.counter);
  const auto pair = named_pair(link, counter.receiver_key, counter.sender_key);
  if (!pair) return DropReason::forged;
  EpochState* state = link.find(*entry);
  if (!link.would_accept(*entry, counter.value)) return DropReason::replayed;

  // Keys that are not held are derived for this frame alone, and kept once it has authenticated.
  const bool has_keys = state != nullptr && static_cast<bool>(state->keys) && state->pair == *pair;
  PairKeys derived;
  if (!has_keys && !(derived = derive(link, *pair, *entry))) return DropReason::forged;
  const auto key = has_keys ? state->keys.receive() : derived.receive();
  if (!open_short(plain, frame, header, own_id_, suite_of(*entry), key)) return DropReason::forged;

  if (!has_keys) state = install(link, *entry, *pair, std::move(derived));
  return accept(from.link, state, *entry, counter.value, plain);
}

Result<Links::Opened, DropReason> Links::accept(Handle peer, EpochState* state, const Keyring::Entry& under,
                                                std::uint64_t counter, Bytes plain) {
  if (state == nullptr) return DropReason::unknown_epoch;
  const auto is_older = [counter](const EpochState& known) { return known.window.high_water() < counter; };
  const bool is_newest = std::ranges::all_of(at(peer).epochs, is_older);
  if (is_newest) at(peer).own_number = state->pair.own;
  state->window.accept(counter);
  touch(peer);
  return Opened{peer, under.name(), plain, is_newest};
}

// A frame of somebody without a link. Only once it has authenticated is there one; what its grave says of its marks is
// heeded then, so that a replay costs an AEAD here.
Result<Links::Opened, DropReason> Links::open_unlinked(const Envelope& envelope, const Peer& from, Bytes frame,
                                                       MutableBytes plain) {
  const auto& [entry, header] = envelope;
  const FrameCounter counter = FrameCounter::unpack(header.counter);
  const auto place = own_place(counter.receiver_key);
  if (!place || counter.sender_key != from.key_number % FrameCounter::kKeyNumbers) return DropReason::forged;
  OwnKey& own = own_[*place];
  const Secret<32>* shared = own.strangers.secret_with(own.key, header.sender_prefix, from.session_key);
  if (shared == nullptr) return DropReason::forged;
  PairKeys keys =
      derive_pair_keys(*shared, entry->secrets, cluster_, own_id_, own.key.public_key(), from.id, from.session_key);
  if (!open_short(plain, frame, header, own_id_, suite_of(*entry), keys.receive())) return DropReason::forged;
  const Handle peer = put(from.id, from.session_key, from.key_number);
  if (peer == kNone) return DropReason::unknown_sender;
  Link& link = at(peer);
  if (!link.would_accept(*entry, counter.value)) return DropReason::replayed;
  EpochState* const state = install(link, *entry, {own.number, from.key_number}, std::move(keys));
  return accept(peer, state, *entry, counter.value, plain);
}

std::size_t Links::memory_bound(std::size_t links, std::size_t active) noexcept {
  // What an allocation costs, a flat map (load at least 7/16 after growth, one byte of metadata a slot), a vector.
  constexpr std::size_t kAllocation = 16;
  constexpr std::size_t kPrefixSlot = (sizeof(std::pair<std::uint64_t, Handle>) + 2) * 16 / 7;
  constexpr std::size_t kGraveSlot = (sizeof(std::pair<NodeId, std::unique_ptr<Grave>>) + 2) * 16 / 7;
  constexpr std::size_t kWindow = 8 * (limits::kReplayWindow / 64 + 1) + kAllocation;
  constexpr std::size_t kShared = 32, kKeys = 64;
  constexpr std::size_t kSessions =
      sizeof(Link::PeerKey) + 2 * kOwnKeysMax * (sizeof(Link::Exchange) + kShared) + 2 * kAllocation;
  constexpr std::size_t kOneLink = sizeof(Link) + kAllocation + kSessions + kReadableEpochsMax * sizeof(EpochState) +
                                   kAllocation + kPrefixSlot + 2 * sizeof(void*) + 2 * sizeof(Handle);
  constexpr std::size_t kFixed = sizeof(Links) + 4096;  // the smallest tables; a list that outgrows its minimum
  constexpr std::size_t kStranger = (8 + sizeof(SessionPublicKey) + sizeof(void*) + 2) * 16 / 7 + 2 * 8 + kShared;
  return kFixed + links * kOneLink + active * kReadableEpochsMax * (kWindow + kKeys) +
         kGravesMax * (sizeof(Grave) + kAllocation + kGraveSlot) +
         kOwnKeysMax * (sizeof(OwnKey) + Strangers::kMost * kStranger);
}

}  // namespace quorumor
