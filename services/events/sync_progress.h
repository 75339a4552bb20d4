// Tells whether this node is catching up: it has been absent, so its syncs may still bring events that are older than
// those that it has. One sync is not enough, because that peer may lack some too.
//
// The state begins at a start, a change of term or a return. It ends after syncs with three different peers, or with
// all, or one wait after the first sync. A node that returns may need no sync, so it waits for the first one only that
// long.
//
// One *wait* is `wait_max`. A node *returns* when its process runs again after a long pause, or when it hears a member
// again after it has heard none for kSilencePeriods.
//
// "All" is judged at each use. A first peer that has just started may know no other member, so the state begins again
// if more members appear within the wait.
#pragma once

#include "base/assert.h"
#include "membership/parts/service.h"
#include "membership/state/transitions.h"
#include "services/events/event_gaps.h"

#include <algorithm>
#include <cstddef>
#include <optional>

namespace quorumor {

class SyncProgress final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr Duration kInTransit = 2s;  // the tree brings an event within this time, and a Want its answer
  static constexpr int kSilencePeriods = 5;
  static constexpr Duration kAloneAfter = 45s;
  static Duration wait_max(Duration gossip_interval) noexcept {
    return EventGaps::kGrace * gossip_interval + kInTransit;
  }

  explicit SyncProgress(const ServiceHost& host) : s_(host), transitions_(host.transitions) {}

  // Syncs run in a later layer, which reports them here. One begins when this node dials, or a peer has authenticated.
  void on_begun() noexcept { ++under_way_; }
  void on_ended() {
    QUORUMOR_ASSERT(under_way_ > 0);
    --under_way_;
  }
  void on_synced(const NodeId& peer) {
    note_contact();
    if (s_.now >= until_ || std::ranges::count(peers_, peer) > 0) return;
    if (peers_.empty()) until_ = s_.now + wait_max(s_.config.gossip_interval);
    peers_.push_back(peer);
    if (peers_.size() == kSyncsToDeclare) skip();
  }
  // Ends the state. The simulator calls it for a node that starts with all that its syncs would bring.
  void skip() noexcept { heard_at_ = until_ = s_.now; }

  void on_frame(Member& /*sender*/, const std::optional<Endpoint>& /*from*/, const Message& /*message*/) override {
    note_contact();
  }
  void on_term(const Succession& /*succession*/) override { begin(Instant::max()); }
  // The sockets keep what arrives during a short stall.
  void on_stall(Duration length) {
    if (length >= wait_max(s_.config.gossip_interval)) on_resume();
  }
  void on_resume() {
    returned_at_ = s_.now;
    begin(std::max(until_, s_.now + wait_max(s_.config.gossip_interval)));
  }

  bool is_under_way() const noexcept { return under_way_ > 0; }
  bool is_catching_up() const noexcept { return has_lost_touch() || (s_.now < until_ && !has_synced_with_all()); }
  bool awaits_first_sync() const noexcept { return has_lost_touch() || (s_.now < until_ && peers_.empty()); }
  // True if this process has heard members, but none lately. No event ends sooner than EventStore::kSkew.
  bool has_lost_touch() const noexcept {
    const Duration silence = std::max<Duration>(kSilencePeriods * s_.config.probe_interval, EventStore::kSkew);
    return heard_at_ && s_.now > *heard_at_ + silence;
  }
  bool is_cut_off() const noexcept { return !heard_at_ || has_lost_touch(); }
  // True if the other members may be gone for good, so the application must not wait for their return.
  bool is_alone() const noexcept {
    return has_lost_touch() && s_.now > std::max(*heard_at_, returned_at_) + kAloneAfter;
  }
  Instant returned_at() const noexcept { return returned_at_; }  // zero if it has never returned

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
  void note_contact() {
    if (has_lost_touch()) on_resume();
    heard_at_ = s_.now;
  }

  Needs<ReadsClock, ReadsConfig> s_;
  const Transitions& transitions_;
  std::size_t under_way_ = 0;  // the number of running syncs
  UsesSyncs::List peers_;      // synced with since the state began
  Instant until_ = Instant::max();
  std::optional<Instant> heard_at_;  // the last frame or sync
  Instant returned_at_;
};

inline constexpr ServiceDeclaration SyncProgress::kDeclaration{.name = "sync-progress",
                                                               .make = make_service<SyncProgress>};

}  // namespace quorumor
