// Writes this node's own announcements to disk before they take effect. Why: at first only the keymaster that begins an
// epoch has its key. If others heard of the epoch and the keymaster then lost the key, the whole cluster would lose it.
// Steps:
//
//  * Prepared: the announcement is signed and put into a copy of the ring, and the copy is written (before_sending).
//    The ring itself does not contain it yet, so no machine can send anything about it.
//  * Written: the ring takes the announcement, and it is announced.
//  * Write failed: the copy is dropped, with the key. Nothing has changed. The caller gets the error; automatic
//    rotations and retirements are tried again kRetry later.
//
// A number that this generation has signed is signed once: two announcements under one number convict their signer
// (defense/proof/equivocation.h). It could be signed again after a failed write, or when this node has changed to
// another chain (`could_repeat`). Then this process takes a later generation first (keymaster.cpp).
//
// A crash between the write and the announcement leaves a ring on disk whose newest epoch no other member knows. The
// next boot holds that epoch like any other, and announces it (`begin`).
#pragma once

#include "services/keys/epochs.h"

namespace quorumor {

class OwnAnnouncements {
 public:
  static constexpr Duration kRetry = 10s;
  enum class Outcome : std::uint8_t { nothing, began, retired };

  using Needs =
      quorumor::Needs<ReadsClock, ReadsCluster, ReadsGeneration, ReadsSelf, ReadsRing, ReadsVerdicts, UsesOutputs>;

  OwnAnnouncements(const Needs& needs, Epochs& epochs) : s_(needs), epochs_(epochs) {}

  // Requires: signed by this node. On error (the ring refuses the announcement, or another one is pending) nothing has
  // changed.
  std::optional<KeysError> prepare(SignedAnnouncement announcement, EpochKey key);
  std::optional<KeysError> prepare_retirement(SignedAnnouncement announcement);
  bool is_pending() const noexcept { return pending_.has_value(); }
  // True if the next announcement could have a number that this generation has signed already.
  bool could_repeat() const noexcept;
  void withdraw(Epoch from) { epochs_.withdraw_own(from); }
  // Signatures of different terms do not contradict each other.
  void on_term() noexcept {
    pending_.reset();
    signed_ = {};
  }
  // The result of the write. Does nothing if no announcement is pending.
  Outcome on_written(bool on_disk);
  // The earliest time to try again after a failed write.
  Instant retry_at() const noexcept { return retry_at_; }
  // True if this version of the ring is the one last written here.
  bool is_on_disk(std::uint64_t version) const noexcept { return on_disk_ == version; }
  // True if the ring has gained an announcement of this node since the last call. A peer may return one that this node
  // has abandoned or lost.
  bool take_news();

 private:
  struct Pending {
    SignedAnnouncement announcement;
    EpochKey key;               // if an epoch begins
    std::uint64_t version = 0;  // of the ring that was copied
  };
  Keyring copy() const;
  void write(const Keyring& ring);

  Needs s_;
  Epochs& epochs_;
  struct Signed {
    Generation under;
    Epoch begun, retired;  // the greatest numbers
  };
  void note_signed(const Announcement& announcement) noexcept;

  std::optional<Pending> pending_;
  Signed signed_;
  boost::container::static_vector<Digest, kLiveEpochsMax + 1> in_ring_;  // as of the last take_news
  std::optional<std::uint64_t> on_disk_;
  Instant retry_at_;
};

}  // namespace quorumor
