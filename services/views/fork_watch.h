// Notices a *fork*: other members hold different views under the same numbers, as they do after two nodes were
// bootstrapped. Each bootstrap also begins a key chain with a first epoch, and only one of these chains survives.
//
// Both sides raise an alarm. The side whose keys lost is *orphaned*: it stops until the authority begins a new era. It
// does not take the other side's views, because a keymaster could then replace all views by signing a first epoch.
//
//  * While both first epochs are in the keyring, the ring's order says which side has lost.
//  * Later, a node has lost if its keys have lately moved to another chain, and more than B members show other
//    views. With named voters only members with the role count.
//
// A liar can raise the alarm, which then names it. Bound: one entry for each member of the table.
#pragma once

#include "services/views/view_limits.h"
#include "services/views/view_log.h"

#include <map>

namespace quorumor {

class ForkWatch {
 public:
  static constexpr int kKeptPeriods = 60;  // probe periods for which a sign of a fork counts

  // `log` must outlive this object.
  ForkWatch(const ServiceHost& host, const ViewLog& log) : s_(host), log_(log) {}

  void on_ring();
  // The member has shown a view or a step that contradicts this node's. Requires: this node has a view.
  void on_other_view(const Member& member, bool is_orphaned);
  void on_erase(const Member& member) { others_.erase(member.id()); }
  void on_era() { others_.clear(); }
  void on_period();

  bool is_other_side(const NodeId& id) const { return others_.contains(id); }
  bool has_fork() const noexcept { return !others_.empty(); }
  bool has_lost() const;      // this node's side must become orphaned
  std::string alarm() const;  // the text for the operator; requires: has_fork()

 private:
  struct Other {
    Instant shown_at{};
    bool is_orphaned = false;
  };
  bool has_lost_first_epoch() const;
  bool descends_from_tip(const Announcement& announcement) const;

  Needs<ReadsClock, ReadsConfig, ReadsRing, ReadsTable, ReadsLive, UsesOutputs> s_;
  const ViewLog& log_;
  std::map<NodeId, Other> others_;        // the members on the other side of the fork
  std::optional<EntryName> tip_;          // the newest epoch with a key, at the last call of on_ring
  std::optional<Instant> keys_moved_at_;  // when the keyring last switched to another key chain
  Instant quiet_until_;                   // limits the rate of alarms
};

}  // namespace quorumor
