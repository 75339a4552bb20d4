// The ring: the epochs that this node knows. It holds a persisted retired floor; above the floor, the kLiveEpochsMax
// greatest (epoch, commitment) pairs whose key is held; and at most kKeylessMax entries without a key.
//
// Rules (docs/protocol/keys.md):
//  * Merging is by union: floors by maximum, entries by (epoch, commitment). Retired epochs stay retired.
//  * Chain: an entry must extend one that is held or remembered (epoch + 1, its predecessor's digest), or be the first
//    in an empty ring; or a giver has hidden it: it is live, and its successor is held. `bridge` takes an entry beyond
//    a gap if a giver proves the links between. A node that was away for longer takes what members that it has
//    authenticated hold: `adopt` into an empty ring, `graft` into a used one. The caller decides whom to believe.
//  * Each entry is signed at least its predecessor's minimum interval after that predecessor, unless the caller excuses
//    it (services/keys/epoch_pace.h). Its parameters follow from its predecessor's (`may_follow`); those of a fork of
//    the first epoch, from the first's.
//  * Fork: two announcements of one epoch, made by keymasters that did not know of each other, are both held. `find`
//    prefers the one with a key, then the lowest commitment. newest_with_key is the greatest (epoch, commitment) whose
//    key is held: it is the same everywhere once all keys are, and the next rotation extends it. Among entries with one
//    epoch number, those of revoked signers rank below all others, whatever their commitment.
//  * An entry without a key never displaces one with a key. The fifth key displaces the oldest key. The fifth entry
//    without a key displaces the least important one: of a revoked signer, else older than the newest key, else the one
//    that came first. So a signer that announces much and gives no key displaces only other entries without a key, and
//    an announcement newer than the newest key always gets a place. Displacing an entry does not raise the floor.
//  * Entries of revoked signers without a key are dropped, unless a held entry extends them (`judge_signers`).
//  * An entry with a key that retires or is displaced stays readable until it is wiped (`wipe_retired`): at most
//    kRetiredEpochsMax, the oldest is dropped. Only answers to members that still use such an entry are sealed under
//    it.
//  * A retirement (announced by a keymaster) is held until a greater one comes; the caller decides whether to obey it.
//    What has retired according to the member that this node joins by is *presumed* retired: set aside like the
//    retired, but neither persisted nor passed on, and restored if others disagree (`stop_presuming`).
//  * No downgrade: epochs announced in version 1 (announcement.h) only precede those of version 4. Once the key of a
//    version 4 epoch is held, version 1 epochs of that number or above are refused, and held ones are set aside. A
//    version 1 retirement retires no version 4 epoch, and is held only while a version 1 epoch is live.
//  * An epoch may have a key or not. Only epochs with a key seal or open frames.
//  * Nothing here reads a clock; the spacing of announcements is judged by their signed times.
// Not thread-safe; owned by the core.
#pragma once

#include "base/magics.h"
#include "base/result.h"
#include "crypto/identity/credential.h"
#include "crypto/keys/announcement.h"
#include "crypto/keys/epoch.h"

#include <boost/container/static_vector.hpp>

#include <functional>
#include <optional>
#include <span>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kLiveEpochsMax = 4;
inline constexpr std::size_t kRetiredEpochsMax = 4;
inline constexpr std::size_t kReadableEpochsMax = kLiveEpochsMax + kRetiredEpochsMax;
// Entries without a key yet, in addition to the live ones.
inline constexpr std::size_t kKeylessMax = 4;
// Links of the chain that are remembered by digest once their keys are gone. Two sides of a partition that parted at
// most this many links ago, each with its own retirements, can still recognise one chain.
inline constexpr std::size_t kRememberedLinksMax = 16;

enum class RingError : std::uint8_t {
  buried,
  gap,
  wrong_predecessor,
  too_soon,
  bad_parameters,
  known,
  unknown_epoch,
  wrong_key,
  damaged,
  wrong_cluster
};

class Keyring {
 public:
  struct Entry {
    SignedAnnouncement announcement;
    Digest seed{};              // from which this epoch's observers are drawn
    EpochKey key;               // may not be set yet
    EpochSecrets secrets;       // derived when the key is set
    ByteVector signer;          // the keymaster's credential as it was then (content || signature); may be unknown
    bool is_evicted = false;    // the credential that it is signed under is revoked, as far as this node knows
    std::uint64_t arrived = 0;  // order of arrival

    Epoch epoch() const noexcept { return announcement.announcement.epoch; }
    const Commitment& commitment() const noexcept { return announcement.announcement.commitment; }
    EntryName name() const noexcept { return {epoch(), commitment_prefix(commitment())}; }
    bool has_key() const noexcept { return static_cast<bool>(key.key); }
    bool is_post_quantum() const noexcept { return announcement.announcement.is_post_quantum(); }
    bool stands_before(const Entry& other) const noexcept;  // the ring's order
  };
  struct Retirement {
    SignedAnnouncement announcement;
    ByteVector signer;
    Epoch through() const noexcept { return announcement.announcement.epoch; }
  };

  // True if `next` may follow its predecessor `before` although it is signed too soon after it.
  using Excuse = std::function<bool(const Announcement& before, const Announcement& next)>;
  using IsRevoked = std::function<bool(const NodeId& signer, Serial serial)>;

  explicit Keyring(const ClusterId& cluster) noexcept : cluster_(cluster) {}

  // The first epoch of a cluster. Requires: empty ring; announcement of epoch 1 whose commitment is the key's.
  void bootstrap(SignedAnnouncement first, EpochKey key, ByteVector signer = {});
  // What `offer` would return; for a check before the signature's. `digest` is the announcement's.
  Result<void, RingError> check_offer(const Announcement& announcement, const Digest& digest,
                                      const Excuse& excuse = {}) const;
  // A verified, authorised announcement from anybody. On success it is held (without a key). On error:
  // wrong_predecessor (also if it does not begin an epoch), buried (retired, or older than what is kept), gap, known,
  // too_soon (signed within its predecessor's minimum interval after it, and not excused), or bad_parameters.
  Result<void, RingError> offer(SignedAnnouncement announcement, ByteVector signer = {}, const Excuse& excuse = {});
  // Puts the first entry into an empty ring (else: known). Further entries of the giver go to `offer`.
  Result<void, RingError> adopt(SignedAnnouncement announcement, ByteVector signer = {});
  // Adds to a used ring an entry that a giver proves to follow, link by link, from one that is held or remembered here:
  // `chain` has contents of the announcements between (any order, others among them). Each link must keep its
  // predecessor's minimum interval, so a keymaster cannot get ahead faster than the intervals allow. On error: gap if
  // the chain does not reach, wrong_predecessor, too_soon, bad_parameters, buried, known.
  Result<void, RingError> bridge(SignedAnnouncement announcement, std::span<const Bytes> chain, ByteVector signer = {},
                                 const Excuse& excuse = {});
  // Adds to a used ring an entry whose predecessor is not remembered, or that breaks the rules for following it,
  // because several members have shown it. On error: buried, known, gap (an empty ring).
  Result<void, RingError> graft(SignedAnnouncement announcement, ByteVector signer = {});
  // Keeps the announcements of `chain` that precede the newest key, as far as there is room. Each is proven by the
  // digest in its successor. They are only shown to other members: they are not stored, and nothing can extend them.
  void note_ancestors(std::span<const Bytes> chain);
  // Makes the noted ancestors remembered links of the chain.
  void remember_ancestors();
  // Replaces this ring, which was left behind, by `fresh`, built from what an authenticated giver holds. Entries that
  // had a key stay readable until wiped.
  void start_over(Keyring fresh);
  // Replaces this ring by another chain: nothing of this ring stays or is remembered.
  void give_way_to(Keyring fresh);
  // Sets the key of a held epoch if it matches the commitment. On error: buried, unknown_epoch, wrong_key,
  // known.
  Result<void, RingError> set_key(Epoch epoch, EpochKey key);
  // A verified, authorised retirement. It covers all branches of a fork, so it may name one that is not held here.
  // On error: wrong_predecessor (not a retirement), buried (retired already), gap (not older than the newest epoch),
  // known (a retirement through the same or a later epoch is held).
  Result<void, RingError> check_retirement(const Announcement& announcement) const;
  Result<void, RingError> hold_retirement(SignedAnnouncement announcement, ByteVector signer = {});
  // Retires everything up to and including `epoch`; keys stay readable until wiped. Repeating it is no error. The
  // newest held key never retires: without a newer one this changes nothing and returns unknown_epoch.
  Result<void, RingError> retire_through(Epoch epoch);
  // Wipes retired entries with this commitment.
  void wipe_retired(const Commitment& commitment);
  // Sets aside the epochs that have retired according to a giver, as long as a newer key is held.
  void presume_retired(Epoch through);
  // Makes the presumed epochs live again, except those that have retired since.
  void stop_presuming();
  // Marks the entries of revoked signers, and drops those without a key that no held entry extends.
  void judge_signers(const IsRevoked& is_revoked);
  // Sets aside the live epochs that this signer has begun, from that number on; their keys stay readable. Requires: an
  // older epoch with a key is held.
  void withdraw(const NodeId& signer, Epoch from);
  // Drops the entry if it has no key.
  void drop_keyless(const Digest& announcement);

  const std::vector<Entry>& entries() const noexcept { return entries_; }  // ascending by epoch
  // The newest entries, under which observers are drawn: at most kLiveEpochsMax different epoch numbers.
  std::span<const Entry> drawing() const noexcept;
  const std::vector<Entry>& retired() const noexcept { return retired_; }  // readable, oldest first; each has a key
  const std::optional<Retirement>& retirement() const noexcept { return retirement_; }
  const Entry* find(Epoch epoch) const noexcept;
  const Entry* find(Epoch epoch, std::uint64_t commitment_prefix) const noexcept;
  const Entry* find_readable(const EntryName& name) const noexcept;  // with a key, live or retired
  const Entry* find_tag(const EpochTag4& tag) const noexcept;        // only entries with a key; retired ones too
  const Entry* newest() const noexcept;                              // nullptr if empty
  const Entry* newest_with_key() const noexcept;
  const Entry* lowest_with_key() const noexcept;
  // The contents of announcements that are remembered only as links of the chain, oldest first.
  boost::container::static_vector<Bytes, kRememberedLinksMax> remembered() const;
  // The same, after as many noted ancestors as fit.
  boost::container::static_vector<Bytes, kRememberedLinksMax> chain_to_show() const;
  Epoch retired_floor() const noexcept { return floor_; }
  Epoch presumed_floor() const noexcept { return presumed_; }  // 0: nothing is presumed
  // The id that enters announcements and keys: that of the term (crypto/identity/term.h).
  const ClusterId& cluster() const noexcept { return cluster_; }
  // The announcement that `next` names as its predecessor, if it is held or remembered; nullptr if not.
  const Announcement* predecessor_of(const Announcement& next) const noexcept;
  // True if this announcement is part of the chain as known here: held, readable or remembered.
  bool knows(const Digest& announcement) const noexcept;
  // True if it is held or readable: then its signature and its link have been verified.
  bool has_verified(const Digest& announcement) const noexcept;
  // An announcement that is held or readable and contradicts this one; nullptr if none does.
  const SignedAnnouncement* contradicted_by(const Announcement& announcement, const Digest& digest) const noexcept;
  // Increases whenever entries, keys, the retirement or the floor change: the ring must then be persisted.
  std::uint64_t version() const noexcept { return version_; }

  // For the state directory. Contains keys: the caller wipes it.
  //   "QRING6" | cluster 32 | floor u64 | live count u8 | retired count u8 | entry ... | link count u8 | link ...
  //   | has retirement u8 | {content bytes16 | signature 64 | signer bytes16} if it has | checksum 32
  //   entry: content bytes16 | signature 64 | signer bytes16 | has key u8 | key 32 if it has
  //   link:  content bytes16, of an announcement
  // Deserialising checks the parts against each other; the caller verifies signatures unless the bytes come from its
  // own disk. On error: damaged (truncated, any bit flipped, inconsistent), wrong_cluster.
  ByteVector serialize() const;
  static Result<Keyring, RingError> deserialize(const ClusterId& cluster, Bytes bytes);

 private:
  struct Link {  // of the chain; an announcement can extend it
    Digest digest{};
    ByteVector content;  // to show the chain to other members
    Announcement announcement;
  };
  static Link link_of(const Entry& entry);
  Result<void, RingError> check_place(const Announcement& announcement, const Digest& digest) const;
  Entry entry_of(SignedAnnouncement announcement, ByteVector signer) const;
  std::size_t count_with_key() const noexcept;
  bool is_extended(const Entry& entry) const noexcept;
  std::vector<Entry>::iterator least_keyless();
  void make_room_for_keys();
  bool is_downgrade(const Announcement& announcement) const noexcept;
  bool holds_version_1() const noexcept;
  void drop_downgrades();
  bool is_held(const Digest& digest) const noexcept;
  void remember(Link link);
  std::span<const Link> ancestors_that_fit() const noexcept;
  Result<void, RingError> insert(Entry entry);
  void lay_aside(Entry entry);
  friend struct KeyringCodec;  // keyring_codec.cpp

  ClusterId cluster_;
  Epoch floor_;
  Epoch presumed_;
  std::uint64_t arrivals_ = 0;
  std::vector<Entry> entries_;
  std::vector<Entry> retired_;
  std::vector<Link> links_;      // oldest first
  std::vector<Link> ancestors_;  // noted but not remembered; oldest first
  std::optional<Retirement> retirement_;
  std::uint64_t version_ = 0;
};
inline constexpr std::size_t kSignerBytesMax = kCredentialContentMax + 64;
inline constexpr std::size_t kRingBytesMax =
    6 + 32 + 8 + 2 + (kReadableEpochsMax + kKeylessMax) * (2 + kAnnouncementContentMax + 64 + 2 + kSignerBytesMax + 1) +
    kReadableEpochsMax * 32 + 1 + kRememberedLinksMax * (2 + kAnnouncementContentMax) + 1 + 2 +
    kAnnouncementContentMax + 64 + 2 + kSignerBytesMax + 32;

}  // namespace quorumor
