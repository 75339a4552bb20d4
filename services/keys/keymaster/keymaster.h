// The keymaster role: begins and retires epochs, by command or by itself. It follows the rules that other members
// enforce (epochs.h).
//
// Automatic rotation (config rotate_interval): when the newest key reaches that age, plus a jitter per keymaster.
// Several keymasters stand in for one another: alive keymasters are ranked by a hash under the newest epoch's seed, and
// the keymaster with rank r waits r steps longer. So it finds the new epoch already announced, unless those before it
// have failed. Two keymasters may still rotate at once: a fork, which heals. After its own rotation a keymaster retires
// the replaced epochs once every alive member holds the newer key, or after a time; if it has failed, a stand-in does
// so.
//
// A keymaster signs no number twice in one generation, or its two announcements would convict it
// (own_announcements.h).
//
// Each announcement states a census, by which newcomers notice that liars hide most of the cluster from them
// (membership/parts/peers/census.h). A cluster that has outgrown its census rotates early, after kOutgrownAfter. A
// process states a lower census only when it has held a key for kShrunkAfter: a new keymaster cannot tell a small
// cluster from an eclipse. Leaves that it has heard first-hand lower the census at once (membership/state/absences.h);
// when they lower it by a quarter, the keymaster rotates early, so that newcomers can declare deaths in the smaller
// cluster. It also rotates early after the order for post-quantum, until the newest epoch is a post-quantum one.
//
// The rotation after a revocation is the operator's, and an automatic one would make that command fail as too soon. But
// a key that the revoked node holds can arrive later, when a partition heals, and displace the operator's. A keymaster
// replaces such an *exposed* key early: one that arrives after its signer's eviction, or one whose chain lacks a
// revocation that a losing branch has named. The new epoch names that revocation, so each further early rotation needs
// another announcement, which only a keymaster can sign.
//
// A rotation never goes below this node's minimum protection, and undoes what revoked keymasters have done to the
// parameters and the census (services/keys/protection/restoration.h).
//
// A key is overdue at twice the interval, for example after a long stop or a corrected clock. The keymaster then tries
// as soon as for an early rotation. Each automatic attempt that fails leaves its reason for rotation_watch.h.
#pragma once

#include "membership/state/self_claim.h"
#include "membership/state/transitions.h"
#include "services/keys/holders.h"
#include "services/keys/keymaster/holder_poll.h"
#include "services/keys/own_announcements.h"

namespace quorumor {

class Keymaster {
 public:
  static constexpr unsigned kSteps = 10;      // steps per interval
  static constexpr Duration kStepLeast = 1s;  // the minimum length of a step
  static constexpr Duration kStepMost = 10min;
  static constexpr Duration kRetireAfterMost = 1h;  // and at most half an interval
  static constexpr Duration kOutgrownAfter = 1h;
  static constexpr Duration kShrunkAfter = 1h;
  static constexpr Duration kLeftStep = 10s;  // of an early rotation: between two tries, and for each rank
  static constexpr Duration kStrandedAfter = 30s;

  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsIdentity, ReadsDraws, ReadsGeneration, ReadsSelf,
                      UsesSecretRng, ReadsRing, ReadsTable, ReadsContacts, ReadsVerdicts, ReadsJoined, ReadsLeaving,
                      ReadsSilent, ReadsPace, UsesPolicy, ReadsLive, ReadsCensus, ReadsServices>;

  Keymaster(const Needs& needs, SelfClaim& self, OwnAnnouncements& own, HolderPoll& poll, Transitions& transitions)
      : s_(needs), self_(self), own_(own), poll_(poll), absences_(transitions.standing().absences()) {}

  std::optional<KeysError> check() const;  // what both commands check first
  std::optional<KeysError> rotate(const RotateOptions& options);
  std::optional<KeysError> retire(Epoch through);
  // The result of writing the ring for either command.
  void on_written(bool on_disk);
  void on_ring();
  void on_timer();
  std::optional<Instant> next_deadline() const;
  // When this node will rotate by itself, as of now.
  std::optional<Instant> rotates_at() const;
  bool is_keymaster() const;
  // How long the cluster's minimum interval still forbids a rotation, by this node's clock.
  Duration forbidden_for() const;
  // The newest key's age by its signed time, or the time for which this process has held it, whichever is longer.
  Duration key_age() const noexcept;
  bool is_overdue() const;
  // Why the last automatic attempt to replace the newest key has failed; empty if none has. The text is static.
  std::string_view obstacle() const noexcept { return obstacle_; }

 private:
  unsigned rank() const;
  WallTime signing_time(const Announcement& before) const;
  std::uint32_t census() const noexcept;
  std::size_t known_members() const noexcept;
  std::size_t census_after_leaves() const noexcept;
  void rotate_early();
  Duration step() const noexcept;
  bool rotates_by_itself() const;
  void plan();
  void outlive_signed();
  std::optional<Epoch> stranded() const;
  bool is_shared(const Keyring::Entry& entry) const;
  void try_rotation();
  void retire_if_due();

  Needs s_;
  SelfClaim& self_;
  OwnAnnouncements& own_;
  HolderPoll& poll_;
  const Absences& absences_;
  std::optional<Instant> early_at_;   // when to rotate after leaves, or after that order
  std::optional<Instant> rotate_at_;  // without the steps for the rank
  std::optional<Instant> look_at_;
  Instant strands_at_;  // when to look for epochs that nobody else takes
  Instant newest_since_;
  std::optional<Instant> keyed_at_;  // when this process first held a key
  Instant taken_at_;                 // when this process took the newest key, by its own clock
  std::uint64_t newest_ = 0;         // the newest epoch's commitment
  bool is_key_exposed_ = false;      // the newest key has won against a revocation; see above
  std::string_view obstacle_;
};

}  // namespace quorumor
