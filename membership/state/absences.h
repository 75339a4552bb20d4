// Counts the members that were live at this node within the last hour and are not live now. Together with the live
// members they are an upper bound for n, the size that (m, k) is computed for (defense/quorum/quorum_policy.h).
//
// Rules:
//  * A member that falls silent is absent for kSilent: an attacker that cuts this node off must not lower k.
//  * A member whose process this node heard, and which then signed a leave, is absent for kLeft only. Liars can replay
//    old leaves to a newcomer, but cannot make it hear those processes.
//  * After kLeft such a member is *released*: it no longer counts towards n, but is remembered for kSilent.
//  * An absence ends when the member is live again.
//  * Absences are stored with the time they have left, and without ids. So a restart neither prolongs nor shortens the
//    hour, and time in which this node does not run does not count.
//
// Bound: kMembersMax members, and as many stored absences. Pure; time is an argument.
#pragma once

#include "base/time.h"
#include "crypto/identity/cluster.h"
#include "membership/table/snapshot.h"

#include <map>
#include <vector>

namespace quorumor {

class Absences {
 public:
  // The quorum follows the peak number of live members in the last hour. That is counted in steps of five minutes, so a
  // peak lasts up to this long (defense/quorum/live_peak.h).
  static constexpr Duration kSilent = 65min;
  static constexpr Duration kLeft = 2min;  // a rolling restart changes no quorum
  static constexpr std::size_t kMembersMax = kSnapshotMembersMax;

  // After a restart every member that was live is absent until it is met. `n` is the stored cluster size. If `stored`
  // is empty, the n - 1 other members are absent.
  void restore(Instant now, std::size_t n, const StoredAbsences& stored);
  // What `restore` takes. `live`: other members that are live now. Empty if nobody is absent or released.
  StoredAbsences save(Instant now, std::size_t live) const;

  void on_gone(Instant now, const NodeId& id);
  void on_left(Instant now, const NodeId& id);  // after on_gone
  // `expected`: the member is from the stored list, and is met for the first time since the restart.
  void on_live(const NodeId& id, bool expected);
  void expire(Instant now);

  std::size_t count() const noexcept { return absent_.size() - released_ + restored_.size(); }
  // Members whose leave has lowered n within the last hour, and that have not returned.
  std::size_t released() const noexcept { return released_; }

 private:
  using Kind = StoredAbsence::Kind;
  struct Absence {
    Instant until;
    Kind kind = Kind::silent;  // released: no longer absent, and kept only for `released`
  };
  using Map = std::map<NodeId, Absence>;
  Map::iterator erase(Map::iterator at);

  Map absent_;
  std::vector<Instant> restored_;  // when each stored absence of a silent member ends, ascending
  std::size_t released_ = 0;
  Instant next_end_ = Instant::max();  // no absence in absent_ ends earlier
};

}  // namespace quorumor
