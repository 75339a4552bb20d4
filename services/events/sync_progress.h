// Tells how far this node's syncs have come, so that events can wait for earlier ones that a sync may still bring
// (event_sequencer.h). Syncs run in a later layer, which reports to this service.
#pragma once

#include "base/assert.h"
#include "membership/parts/service.h"

#include <cstddef>

namespace quorumor {

class SyncProgress final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit SyncProgress(const ServiceHost& host) : s_(host) {}

  // This node has dialled for a sync, or a peer has authenticated for one.
  void on_begun() noexcept { ++under_way_; }
  // `peers`: how many members this process has synced with, up to kSyncsToDeclare.
  void on_ended(std::size_t peers) {
    QUORUMOR_ASSERT(under_way_ > 0);
    --under_way_;
    peers_ = peers;
  }

  bool is_under_way() const noexcept { return under_way_ > 0; }
  // True until the syncs that follow a start are done (services/joining/joiner.h).
  bool needs_more_peers() const noexcept { return peers_ < kSyncsToDeclare && peers_ + 1 < s_.live; }

 private:
  Needs<ReadsLive> s_;
  std::size_t under_way_ = 0;
  std::size_t peers_ = 0;
};

inline constexpr ServiceDeclaration SyncProgress::kDeclaration{.name = "sync-progress",
                                                               .make = make_service<SyncProgress>};

}  // namespace quorumor
