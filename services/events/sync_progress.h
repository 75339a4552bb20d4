// Tells whether this node is catching up: it has been absent, so its syncs may still bring events that are older than
// those that it has. One sync is not enough, because that peer may lack some too.
//
// The state begins at a start, a change of term or a resume. It ends after syncs with three different peers, or with
// all, or one wait after the first sync. A resumed node may need no sync, so it waits for the first one only that long.
//
// One *wait* is EventSequencer::wait_max. A node *resumes* when its process runs again after a long pause.
//
// "All" is judged at each use. A first peer that has just started may know no other member, so the state returns if
// more members appear within the wait.
#pragma once

#include "base/assert.h"
#include "membership/parts/service.h"
#include "membership/state/transitions.h"
#include "services/events/event_sequencer.h"

#include <algorithm>
#include <cstddef>

namespace quorumor {

class SyncProgress final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit SyncProgress(const ServiceHost& host) : s_(host), transitions_(host.transitions) {}

  // Syncs run in a later layer, which reports them here. One begins when this node dials, or a peer has authenticated.
  void on_begun() noexcept { ++under_way_; }
  void on_ended() {
    QUORUMOR_ASSERT(under_way_ > 0);
    --under_way_;
  }
  void on_synced(const NodeId& peer) {
    if (s_.now >= until_ || std::ranges::count(peers_, peer) > 0) return;
    if (peers_.empty()) until_ = s_.now + EventSequencer::wait_max(s_.config.gossip_interval);
    peers_.push_back(peer);
    if (peers_.size() == kSyncsToDeclare) skip();
  }
  // Ends the state. The simulator calls it for a node that starts with all that its syncs would bring.
  void skip() noexcept { until_ = s_.now; }

  void on_term(const Succession& /*succession*/) override { begin(Instant::max()); }
  // The sockets keep what arrives during a short stall.
  void on_stall(Duration length) {
    if (length >= EventSequencer::wait_max(s_.config.gossip_interval)) on_resume();
  }
  void on_resume() { begin(std::max(until_, s_.now + EventSequencer::wait_max(s_.config.gossip_interval))); }

  bool is_under_way() const noexcept { return under_way_ > 0; }
  bool is_catching_up() const noexcept { return s_.now < catches_up_until(); }
  Instant catches_up_until() const noexcept { return has_synced_with_all() ? s_.now : until_; }  // at the latest

 private:
  // `syncs_to_declare` is the number of other members, up to kSyncsToDeclare (three). The failure detector needs as
  // many syncs before it declares a death.
  bool has_synced_with_all() const noexcept {
    return !peers_.empty() && peers_.size() >= transitions_.syncs_to_declare();
  }
  void begin(Instant until) {
    peers_.clear();
    until_ = until;
  }

  Needs<ReadsClock, ReadsConfig> s_;
  const Transitions& transitions_;
  std::size_t under_way_ = 0;  // the number of running syncs
  UsesSyncs::List peers_;      // synced with since the state began
  Instant until_ = Instant::max();
};

inline constexpr ServiceDeclaration SyncProgress::kDeclaration{.name = "sync-progress",
                                                               .make = make_service<SyncProgress>};

}  // namespace quorumor
