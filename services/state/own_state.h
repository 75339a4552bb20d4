// This node's own state: changes it, stores it, and signs its heads.
//
//  * A change takes effect when it is on disk. If the write fails, nothing has changed and nothing is signed.
//  * The driver writes in the background, one image at a time. Changes during a write share the next write. They build
//    on the image being written, so they fail with it.
//  * Versions only rise within a process, and each process has its own generation. So no version is signed twice.
//  * Above the rate limit, changes wait and share the next head. A leaving node signs at once.
//  * A new generation or serial needs a new head, whose delta is empty.
//  * The results of health checks are never stored: they end with the process, and a full disk cannot hold them back.
//    Every head has the newest results. Heads for results alone have a lower rate limit. Results wait for protocol-3,
//    because older releases refuse their entry.
#pragma once

#include "services/state/state_store.h"

namespace quorumor {

class OwnState {
 public:
  static constexpr StoredFile kFile{"state", kStateFileMax, [](const ClusterId& cluster, Bytes content) {
                                      return decode_state_file(cluster, content).has_value();
                                    }};

  OwnState(const ServiceHost& host, StateStore& store);

  const StateImage& image() const noexcept { return image_; }
  // With the changes that still wait for the disk.
  const StateImage& accepted() const noexcept { return waiting_ ? *waiting_ : writing_ ? *writing_ : image_; }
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
  // Signs a head and puts it into the store, if one is due.
  bool sign_if_due();
  std::optional<Instant> next_deadline() const;

 private:
  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsIdentity, ReadsGeneration, ReadsSelf, ReadsRing,
                      ReadsVerdicts, ReadsLive, ReadsJoined, ReadsLeaving, ReadsSilent, UsesOutputs>;

  enum class Due : std::uint8_t { nothing, checks, state };

  Due due() const noexcept;
  Payload checks_to_publish() const noexcept;
  void write(StateImage image);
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
  bool has_state_ = false;
  std::uint32_t cost_ = 1;  // of the next head
  Payload checks_;          // encoded
  Gcra heads_, check_heads_;
};

}  // namespace quorumor
