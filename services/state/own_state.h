// This node's own state: changes it, stores it, and signs its heads. member_state.h defines the terms.
//
//  * A change takes effect when it is on disk. If the write fails, nothing has changed and nothing is signed.
//  * The driver writes in the background, one image at a time. Changes during a write share the next write. They build
//    on the image being written, so they fail with it.
//  * Versions only rise within a process, and each process has its own generation. So no version is signed twice.
//  * Above the rate limit, changes wait and share the next head. A leaving node signs at once.
//  * A new generation or serial needs a new head, even if no key has changed.
//  * The results of health checks are never stored: they end with the process, and a full disk cannot hold them back.
//    Every head has the newest results. Heads for results alone have a lower rate limit.
#pragma once

#include "services/state/state_store.h"

namespace quorumor {

class OwnState {
 public:
  static constexpr StoredFile kFile{"state", kStateFileMax, [](const ClusterId& cluster, Bytes content) {
                                      return decode_state_file(cluster, content).has_value();
                                    }};

  OwnState(const ServiceHost& host, StateStore& store);

  // The image that is on disk.
  const StateImage& image() const noexcept { return image_; }
  // The image with all accepted changes, including those that still wait for the disk.
  const StateImage& accepted() const noexcept { return waiting_ ? *waiting_ : writing_ ? *writing_ : image_; }
  // The highest version in use. A head that changes no key takes a version too, so this may exceed the image's.
  std::uint64_t version() const noexcept { return std::max(image_.last(), store_.rank(s_.id()).version); }

  // The image after the changes, or why they are refused.
  Fallible<StateImage> plan(std::span<const StateChange> changes) const;
  Fallible<void> change(std::span<const StateChange> changes);
  void on_written(bool on_disk);
  // Members hold a head of this node. If this node has lost its file, an empty state must replace that head.
  void on_own_head() noexcept { has_state_ = true; }

  void set_checks(const CheckResults& results);
  bool has_checks() const noexcept { return checks_ != nullptr; }

  bool needs_head() const noexcept { return due() != Due::nothing; }
  // Signs a head and puts it into the store, if one is needed and the rate limits allow it. Returns true if it did.
  bool sign_if_due();
  std::optional<Instant> next_deadline() const;

 private:
  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsIdentity, ReadsGeneration, ReadsSelf, ReadsRing,
                      ReadsVerdicts, ReadsLive, ReadsJoined, ReadsLeaving, ReadsSilent, UsesOutputs>;

  // What the next head would publish: only new results of checks, or a new image, generation or serial.
  enum class Due : std::uint8_t { nothing, checks, state };

  Due due() const noexcept;
  void write(StateImage image);
  void sign_head();
  // The argument is a Crowd. These rates use only its member count, and ignore its probe interval.
  Rate check_rate() const noexcept { return budgets::own_check_heads({1s, s_.live}); }
  Rate rate() const noexcept { return budgets::own_state_heads({1s, s_.live}); }

  Needs s_;
  Persist::What file_slot_;
  StateCounters counters_;
  const SelfClaim& claim_;
  StateStore& store_;
  StateImage image_;                   // as on disk
  std::optional<StateImage> writing_;  // while its write has no result
  std::optional<StateImage> waiting_;  // for the end of that write
  bool has_state_ = false;             // a node that has never had a state or checks signs no head
  std::uint32_t next_head_cost_ = 1;   // in units of the rate limit (budgets::state_head_cost)
  Payload checks_;                     // the newest results of the health checks, encoded; null if there are none
  Gcra heads_, check_heads_;
};

}  // namespace quorumor
