// Links: the cryptographic state towards each known member, and the two operations that use it. A link knows the peer's
// id and current session key; pair keys and replay windows are derived when first needed.
//
// Rules:
//  * Ring entries are distinguished by the prefix of their commitment alone: two epochs may share a number while a fork
//    heals, and two entries that announce one key share one state, because they share pair keys.
//  * The send counter belongs to the link, not to an epoch, and only rises; a new link starts above the highest value
//    used with any peer (counter.h). So no (pair, session key, epoch, counter) ever repeats.
//  * A frame that does not authenticate changes nothing but a cached shared secret: it creates no link, moves no
//    window, strips no link. Otherwise an attacker with a stolen epoch key, who can name any sender, could displace
//    honest peers.
//  * The X25519 secret is computed once per peer and pair of session keys, and kept until either goes: forged frames,
//    which may name any link, cost one exchange per pair, never one per frame. For members without a link the last
//    secrets are kept (strangers.h).
//  * A renewed session key (docs/protocol/keys.md) replaces its predecessor gradually. This node holds its own
//    former keys until they are wiped, and one former key of each peer. A frame names the two keys that seal it.
//    Counters and windows belong to the two processes, so they continue across renewals.
//  * The tables hash ids under a secret. Where identities are free, an attacker could otherwise choose ids that
//    collide, and make every garbage datagram a long search.
//
// Bounds: at most `kLinksMax` links (the member table holds no more members). A link costs about 200 bytes idle and 32
// of guarded memory once used; 64 guarded and 280 of window for each epoch in use, at most kReadableEpochsMax epochs.
// When more than `active_max` links hold keys, the least recently used one is stripped: its keys are dropped, and its
// windows shrink to their newest part. No old frame can be replayed; one that more than five have overtaken is lost.
// A removed link leaves (session key, high-water marks) behind in a table of `kGravesMax`; when that overflows,
// `needs_new_session_key` is true until `set_session`: with a new session key no old frame opens. Until then frames of
// a peer that is put and has no grave are refused (`replayed`), because its marks may have been lost.
//
// Not thread-safe; owned by the core. seal and open allocate only when they derive keys or open a window.
#pragma once

#include "crypto/keys/keyring.h"
#include "crypto/keys/session.h"
#include "crypto/primitives/counter.h"
#include "crypto/primitives/exchange.h"
#include "wire/frame.h"
#include "wire/replay_window.h"
#include "wire/strangers.h"

#include <boost/unordered/unordered_flat_map.hpp>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kLinksMax = 16384;
inline constexpr std::size_t kGravesMax = 4096;
inline constexpr std::size_t kOwnKeysMax = FrameCounter::kKeyNumbers;  // frames could not tell more apart

class Links {
 public:
  using Handle = std::uint32_t;  // dense; stays valid until `remove`, then is reused
  static constexpr Handle kNone = ~Handle{0};

  // Requires: active_max > 0.
  Links(const ClusterId& cluster, const NodeId& own_id, SessionKey session, std::size_t active_max = 4096);
  ~Links();
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;

  // --- the set of peers ---

  // Adds a peer, or gives a known one a new session key (its keys, windows and marks are
  // reset: nothing sealed for the old key opens under the new one). The same key again changes nothing. Returns kNone
  // if the table is full, the id is this node's own, or its prefix belongs to another id. A peer must not return to an
  // earlier session key: the caller's order of cores (docs/protocol/identity.md) ensures that.
  Handle put(const NodeId& id, const SessionPublicKey& session_key, KeyNumber number = 0);
  // The peer's process has renewed its session key. Frames under the key before still open.
  // Unless `number` is higher than the link's, this is the same as `put`.
  void renew_peer(Handle peer, const SessionPublicKey& session_key, KeyNumber number);
  void remove(Handle peer);
  Handle find(const NodeId& id) const noexcept;
  Handle find(std::uint64_t prefix) const noexcept;
  const NodeId& id_of(Handle peer) const noexcept;
  std::size_t size() const noexcept { return by_prefix_.size(); }
  // Strips links above the new limit. Requires: active_max > 0.
  void set_active_max(std::size_t active_max);
  // Links that hold keys; at most active_max.
  std::size_t active() const noexcept { return active_; }
  // Replaces all of this node's session keys by one, under the newest number, and resets every pair. Requires: a key
  // that this node never had before.
  void set_session(SessionKey session);
  // Adds a session key under the next number. Existing links keep the key before it until the peer uses the new one, or
  // until `switch_to_newest`. Beyond kOwnKeysMax the oldest key is wiped. Requires: as above.
  void renew(SessionKey session);
  // From now on seals with the newest key, except for a peer that uses an older one afterwards.
  void switch_to_newest() noexcept;
  // Wipes this node's keys with lower numbers, and every secret derived from them. The newest key stays.
  void wipe_keys_below(KeyNumber number);
  const SessionPublicKey& session_key() const noexcept { return own_.back().key.public_key(); }  // the newest
  KeyNumber key_number() const noexcept { return own_.back().number; }
  std::size_t own_keys() const noexcept { return own_.size(); }
  // A secret of 16 bytes for uses inside this process; the label separates the uses.
  ByteArray<16> secret(std::string_view label) const noexcept { return secret_of(own_.back().key, label); }
  bool needs_new_session_key() const noexcept { return overflow_; }
  // Drops keys and marks of epochs that the ring no longer holds (call whenever the ring's version changed).
  void forget_epochs_not_in(const Keyring& ring);

  // --- sealing ---
  // Seals `plain` (may lie at out[kShortHeader]) for `peer` under `entry`. Empty if the peer's key is unusable, the
  // counter space is used up, or the entry is older than all of the kReadableEpochsMax that the link already uses.
  // Requires: entry has a key; plain <= kPlain; out.size() >= plain.size() + kShortOverhead.
  // `is_introduced`: this node's core goes before the frame, so the peer will hold the newest key.
  MutableBytes seal(Handle peer, const Keyring::Entry& entry, Bytes plain, MutableBytes out,
                    bool is_introduced = false);

  // For simulated liars, which read and rewrite their own frames: the keys of the frame that this node sealed with this
  // header. Empty if a session key is gone or unusable. Requires: entry has a key.
  PairKeys keys_of(Handle peer, const Keyring::Entry& entry, const ShortHeader& header) const;
  // For simulated thieves: every secret that this object holds.
  struct Secrets {
    std::vector<SessionKey> session_keys;
    std::vector<Secret<32>> shared;
    std::vector<PairKeys> pairs;
  };
  Secrets copy_secrets() const;

  // --- opening ---

  // The sender and the epoch that a short frame names, not authenticated yet.
  struct Envelope {
    const Keyring::Entry* entry = nullptr;
    ShortHeader header;
  };
  // Requires: `head` is the frame's. A long one is `unexpected`.
  Result<Envelope, DropReason> read(const Keyring& ring, const FrameHead& head, Bytes frame) const noexcept;
  // The member of that prefix, as the caller knows it.
  struct Peer {
    Handle link = kNone;  // kNone: made from the other fields, once the frame has authenticated
    NodeId id{};
    SessionPublicKey session_key{};
    KeyNumber key_number = 0;
  };
  struct Opened {
    Handle link = kNone;
    EntryName under;
    Bytes plain;
    bool is_newest = false;  // no frame that the peer sealed later was opened before: it shows that the peer lives
  };
  // `buffer` takes the plaintext and holds at least frame.size() - kShortOverhead bytes; its content is undefined if
  // this fails. Checks the replay window, then the AEAD; the window moves last. Requires: `from` is not this node.
  Result<Opened, DropReason> open(const Envelope& envelope, const Peer& from, Bytes frame, MutableBytes buffer);

  // Bytes of memory, guarded memory included, that `links` links, `active` of them with keys, may use at most.
  static std::size_t memory_bound(std::size_t links, std::size_t active) noexcept;

 private:
  struct EpochState;
  struct Link;
  struct Grave;
  struct OwnKey {
    SessionKey key;
    KeyNumber number = 0;
    Strangers strangers{};
  };
  // One session key of each side.
  struct KeyPair {
    KeyNumber own = 0, peer = 0;
    friend bool operator==(const KeyPair&, const KeyPair&) = default;
  };
  struct SecretHash {
    using is_avalanching = void;
    ByteArray<16> key;
    std::size_t operator()(std::uint64_t prefix) const noexcept;
    std::size_t operator()(const NodeId& id) const noexcept;
  };
  static ByteArray<16> secret_of(const SessionKey& session, std::string_view label) noexcept;

  Link& at(Handle peer) const noexcept;
  std::optional<std::size_t> own_place(std::uint32_t low_bits) const noexcept;
  std::optional<KeyPair> named_pair(const Link& link, std::uint32_t own_bits, std::uint32_t peer_bits) const noexcept;
  PairKeys derive(Link& link, KeyPair pair, const Keyring::Entry& entry) const;
  Result<Opened, DropReason> open_unlinked(const Envelope& envelope, const Peer& from, Bytes frame,
                                           MutableBytes buffer);
  EpochState* install(Link& link, const Keyring::Entry& entry, KeyPair pair, PairKeys keys);
  std::unique_ptr<Grave> remove_grave(const NodeId& id);
  Result<Opened, DropReason> accept(Handle peer, EpochState* state, const Keyring::Entry& under, std::uint64_t counter,
                                    Bytes plain);
  void touch(Handle peer);
  void detach(Handle peer);
  void strip(Handle peer);
  void reset(Handle peer);

  ClusterId cluster_;
  NodeId own_id_;
  std::vector<OwnKey> own_;  // oldest first, with consecutive numbers; never empty
  CounterSource counters_;
  std::size_t active_max_;
  std::size_t active_ = 0;
  Handle newest_ = kNone;  // ends of the list of active links, by last use
  Handle oldest_ = kNone;
  std::vector<std::unique_ptr<Link>> links_;  // by handle
  std::vector<Handle> free_;
  boost::unordered_flat_map<std::uint64_t, Handle, SecretHash> by_prefix_;
  boost::unordered_flat_map<NodeId, std::unique_ptr<Grave>, SecretHash> graves_;
  bool overflow_ = false;
};

}  // namespace quorumor
