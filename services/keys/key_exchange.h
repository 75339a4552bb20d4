// Exchanges epoch keys between members, in pair-sealed frames (docs/protocol/keys.md): a member that lacks a key asks a
// member that states that it holds the key; a holder gives it to members that are still entitled. Keys are never
// pushed: each member that an announcement reaches asks for the key.
//
// * Asking: every frame states the newest epoch that its sender holds. If this node holds that epoch's announcement
//   without the key, it asks the sender at once. After that it asks, with ever longer pauses, the next member that
//   states the epoch, or a random one that has stated it, or once its keymaster if none has. If the announcement is
//   unknown too, this node asks for the announcement first. If that does not help (the announcements in between are
//   gone), it requests a sync with the sender.
// * Granting: a member gets a key if it is not evicted and its credential is valid now, with one hour of tolerance, and
//   only if this node knows every revocation that the chain up to that epoch names. Why: otherwise this node could give
//   the key to a revoked member. Limit for each member: Channel::keys.
// * The key of a post-quantum epoch is sealed only under another such epoch. Members that share none sync instead,
//   over hybrid TLS (docs/protocol/keys.md). Either may be unable to dial the other, so both try.
// * Telling: a member that got the newest epoch's key says so to the keymaster that began the epoch, by one datagram
//   (each frame states the newest epoch). The keymaster's operator waits for that, and other members are asked only
//   later (holder_poll.h).
#pragma once

#include "membership/spread/sender.h"
#include "membership/table/per_member.h"
#include "services/keys/epoch_rules.h"

namespace quorumor {

// True if this member may receive keys now.
bool is_entitled_to_keys(const ReadsClock& state, const Member& member);

// content || signature of each announcement held from this epoch on, and of the retirement: the answer to a Want.
std::vector<ByteVector> announcements_since(const Keyring& ring, Epoch epoch);

class KeyExchange {
 public:
  static constexpr Duration kAskAgain = 100ms;  // the pause grows by this much each time, up to kAskAgainMost
  static constexpr Duration kAskAgainMost = 10s;
  static constexpr Duration kWantAgain = 200ms;
  static constexpr unsigned kVainWants = 5;  // then a sync is requested

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesSampler, UsesRing, ReadsTable, ReadsContacts, ReadsVerdicts,
                                UsesQuotas, UsesCounters, UsesEffects, ReadsAddresses, UsesSyncs>;

  KeyExchange(const Needs& needs, Sender& sender) : s_(needs), sender_(sender) {}

  // A frame from this member was applied: the epoch that it states may be new.
  void on_stated(Member& from, const std::optional<Endpoint>& endpoint);
  // False if it is not granted, in a frame or by a sync.
  bool on_request(Member& from, const Endpoint& endpoint, Epoch epoch);
  // False if the key was not useful.
  bool on_key(Epoch epoch, Bytes key);
  void on_ring();
  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  void ask(Member& whom, const std::optional<Endpoint>& endpoint, const Keyring::Entry& wanted);
  bool give(Member& to, const Endpoint& endpoint, const Keyring::Entry& entry);
  std::optional<EntryName> shared_post_quantum_epoch(const Member& peer) const;
  const Member& choose_key_partner(const Member& asked, const Keyring::Entry& wanted);
  void sync_over_tls(const Member& peer);
  void want_announcements(Member& from, const std::optional<Endpoint>& endpoint);
  bool lacks_keys() const noexcept;
  bool ask_a_holder(const Keyring::Entry& entry);
  void tell_signer(Epoch epoch);
  Member* signer_of(const Keyring::Entry& entry) const;  // if it can be written to

  Needs s_;
  Sender& sender_;
  Instant ask_at_;  // when the next key may be asked for
  Duration pause_ = kAskAgain;
  Instant look_at_;  // when to look for holders of missing keys
  Duration look_pause_ = kAskAgain;
  Instant want_at_;
  Instant sync_at_;          // when the next sync for a post-quantum key may start
  unsigned vain_wants_ = 0;  // since the ring last changed
  unsigned key_syncs_ = 0;   // wished as the asker, since the ring last changed
};

}  // namespace quorumor
