// Takes in announcements of epochs that begin or retire (docs/protocol/keys.md). A keymaster decides when; this machine
// enforces the rules, so a keymaster that lies, hurries or forks costs this node only counters:
//
//  * Checks run cheapest first: would the announcement change anything; does it extend the chain that is held (no
//    skipped epoch, not within its predecessor's minimum interval, parameters within their bounds); is its signer a
//    keymaster by the credential that is held; and only then the signature. Only announcements that are taken are
//    passed on.
//  * An epoch is taken only on top of an epoch whose key is held. For each signer, only one epoch without a key is
//    held, so a signer that withholds keys occupies one place, separate from epochs with keys (keyring.h). Another
//    epoch of the same signer replaces that one if it was signed later (for the same epoch number: a minimum interval
//    later). A replaced epoch does not come back.
//  * An epoch is taken only when every revocation that it names is held, and no faster, by this node's clock, than
//    epoch_pace.h allows.
//  * An announcement that is too early (signed more than kSignedAheadMost ahead of this node's clock, or by the rules
//    above) waits in a pen after verification: at most kHeldMax, kHeldOfSigner per signer (a signer without a place
//    takes one from a signer with several), for kPatience each, or kRevocationsPatience for missing revocations. What
//    finds no place is not verified. If this node's clock is the wrong one, three members that hold the epoch prove
//    that (grafts.h).
//  * Announcements by a signer whose credential is revoked do not count: its epochs rank below other signers' epochs
//    of the same number, and are dropped if no member gave their key (Keyring::judge_signers).
//
// A second announcement that contradicts one that is held proves that its signer lies (defense/proof/equivocation.h).
// The signer's generation belongs to the coordinate, so a liar could name a generation that never was. Therefore an
// announcement of an earlier generation than the signer's present one counts only if it was signed before the present
// one began, by the time that generations contain. A liar that says it restarts between two announcements remains
// unconvicted; each member that holds both tells its operator, and the rules above hold for that signer as for others.
//
// A retirement is held and passed on at once, whenever it was signed. It is applied when a newer key is held *and*
// min(half of the alive members, 32) distinct members have acked this node's own probes under a newer key; only this
// node chooses whom it probes. Retired epochs stay readable for twice the longest suspicion window, then they are
// wiped.
#pragma once

#include "membership/parts/results/intake_result.h"
#include "membership/state/transitions.h"
#include "membership/table/per_member.h"
#include "services/keys/epoch_rules.h"
#include "services/keys/keys.h"

namespace quorumor {

class Epochs {
 public:
  static constexpr std::size_t kHeldMax = 8;
  static constexpr std::size_t kHeldOfSigner = 2;
  static constexpr std::chrono::minutes kPatience{15};
  static constexpr std::chrono::minutes kRevocationsPatience{10};
  static constexpr std::size_t kAckersMost = 32;

  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsSelf, UsesRing, ReadsTable, ReadsVerdicts, UsesQueue,
                      UsesCounters, ReadsJoined, UsesGrafts, UsesPace, UsesOutputs, UsesOldKey, UsesEffects>;

  Epochs(const Needs& needs, Transitions& transitions) : s_(needs), transitions_(transitions) {}

  // Takes an announcement from gossip or a stream. If the result is `orphaned`, `missing()` names the record to ask the
  // sender for.
  IntakeResult take(const Rumor& rumor);
  const WantItem& missing() const noexcept { return missing_; }
  // Takes this node's own signed announcement, with its key, once it is on disk (own_announcements.h). On error nothing
  // has changed, except that an own entry without a key is dropped.
  std::optional<KeysError> announce(const SignedAnnouncement& announcement, EpochKey key);
  std::optional<KeysError> announce_retirement(const SignedAnnouncement& announcement);
  // Does the same to a copy of the ring, without announcing anything.
  std::optional<KeysError> put_own(Keyring& ring, const SignedAnnouncement& announcement, EpochKey key) const;

  // Gives up the epochs that this node has begun, from this number on: nobody else can take them.
  void withdraw_own(Epoch from);

  // A member acked a probe of this node, in a frame under this epoch.
  void on_probe_acked(const Member& from, Epoch under);
  // The member has a new process: acks of the previous process no longer count.
  void on_restart(const Member& member);
  // Called at boot, after the ring was read from disk.
  void begin();
  // A new revocation is held: it may concern the signer of an epoch, or be one that an announcement waited for.
  void on_revocation();
  // The ring has changed, for any reason: announcements that waited for a key are tried again, and retired epochs are
  // scheduled to be wiped.
  void on_ring();
  void on_term();  // epochs count from 1 again
  void on_timer();
  std::optional<Instant> next_deadline() const;

  // The newest epoch under which a member's present process has acked a probe of this node; Epoch{}: none.
  Epoch acked_by(const Member& member) const noexcept { return acked_[member]; }
  // The retirement that is held and not applied yet.
  std::optional<RetirementView> retirement() const;

 private:
  struct Held {
    ByteVector record;  // content || signature; verified
    Digest digest{};
    NodeId signer{};
    Instant retry_at;
    Instant until;
    bool awaits_revocations = false;
  };
  struct Wipe {
    Commitment commitment{};
    Instant at;
  };
  IntakeResult refuse(AnnouncementRefusal reason) noexcept;
  IntakeResult refuse(RingError error) noexcept;
  IntakeResult check_signature(const HeldCredential& signer, const Announcement& announcement, const Rumor& rumor);
  // The held announcement that this one contradicts, as a record; empty if there is none.
  ByteVector contradicted_by(const Announcement& announcement, const Digest& digest) const;
  IntakeResult meet_second(const Rumor& rumor, const Announcement& announcement, ByteVector first);
  void find_contradictions();
  void tell_of_restored(const SignedAnnouncement& one);
  // Requires: it has a place in the pen.
  IntakeResult put_off(const Rumor& rumor, const Announcement& announcement, const Digest& digest, Duration wait);
  std::size_t waiting_of(const NodeId& signer) const noexcept;
  std::vector<Held>::const_iterator displaced() const noexcept;  // by a signer without a place, if none is free
  bool has_place_in_pen(const NodeId& signer) const noexcept;
  bool is_waiting(const Digest& digest) const noexcept;
  static const Keyring::Entry* withheld_by(const Keyring& ring, const NodeId& signer) noexcept;
  void judge_signers();
  void warn_of_future();
  std::optional<Duration> wait_of(const Announcement& announcement, const Digest& digest) const;
  IntakeResult hold(const HeldCredential& signer, const Rumor& rumor, Announcement announcement);
  void retry(const std::function<bool(const Held&)>& is_due);
  void step_retirement();
  void plan_wipes();
  void tell_of_newest();

  Needs s_;
  Transitions& transitions_;
  PerMember<Epoch> acked_{s_.table};
  WantItem missing_;
  std::vector<Held> held_;
  std::vector<Wipe> wipes_;
  Instant judge_at_;     // when a held retirement is checked again
  Epoch told_restored_;  // the greatest number that two processes of one signer have begun, as an event has reported
  Epoch told_;           // the newest epoch that an event has reported
  std::uint64_t told_commitment_ = 0;
  Commitment warned_of_{};  // commitment of the last epoch for which a clock warning was given
};

}  // namespace quorumor
