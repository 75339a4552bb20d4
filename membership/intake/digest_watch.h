// Notices when other members' digests differ from this node's for a while, which a sync then settles
// (services/joining/joiner.h). A member that shows another digest may have news, lack some, or lie; the partner of the
// sync is drawn at random, so nobody gets syncs by showing differences.
//
// After the sync the member that showed the difference first starts no further one here for a sync_interval. Why: a
// member that always shows another digest would cause syncs with everybody, although they find nothing. If its
// difference is real, others show it as well, or it syncs itself: it sees the difference too.
//
// A liar can also show a member that member's own digest, and so hide what it has left out: as long as somebody agrees,
// there is no lasting difference. So only members that this node itself has chosen to probe can agree, and only once a
// probe: a liar cannot agree more often than its share of the members. And members that this node has asked for a
// second look (services/joining/second_look.h) count for themselves. Each of them causes one sync in a sync_interval at
// most.
#pragma once

#include "membership/table/per_member.h"

#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <optional>

namespace quorumor {

class DigestWatch {
 public:
  explicit DigestWatch(const MemberTable& table) : ignored_until_(table) {}

  // `was_probed`: the frame answers a probe of this node. True if the sender was asked for a second look, and disagrees
  // although others agree.
  bool note(Instant now, const Member& sender, bool agrees, bool was_probed) {
    const auto asked = std::find(asked_.begin(), asked_.end(), sender.id());
    const bool contradicts = asked != asked_.end() && !agrees && !since_ && now >= ignored_until_[sender];
    if (asked != asked_.end()) asked_.erase(asked);
    if (contradicts) ignored_until_.own(sender) = asked_ignored_until_;
    if (agrees) {
      if (was_probed) since_.reset();
    } else if (!since_ && now >= ignored_until_[sender]) {
      since_ = now;
      shown_by_ = sender.id();
    }
    return contradicts;
  }
  // The next frame of each of these members is its second look; those asked before are no longer waited for. Once a
  // member has disagreed, its differences do not count before `ignored_until`.
  using Asked = boost::container::static_vector<NodeId, 2>;
  void ask(const Asked& whom, Instant ignored_until) {
    asked_ = whom;
    asked_ignored_until_ = ignored_until;
  }

  // This node has synced with a member of its own choice. `shower`: the member of shown_by, if it is still held.
  void on_synced(Instant until, const Member* shower) {
    if (since_ && shower != nullptr) ignored_until_.own(*shower) = until;
    since_.reset();
  }

  std::optional<Instant> differs_since() const noexcept { return since_; }  // nullopt: the last digest agreed
  const NodeId& shown_by() const noexcept { return shown_by_; }

 private:
  PerMember<Instant> ignored_until_;
  std::optional<Instant> since_;
  NodeId shown_by_{};
  Asked asked_;
  Instant asked_ignored_until_;
};

}  // namespace quorumor
