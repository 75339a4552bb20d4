// Derives Serf's member events from the member table. The roster remembers, for each member name, what handlers were
// last told, and reports only differences. So the events of a name always follow this sequence, whichever notices the
// core emits and however many ids share the name:
//
//   join, update*, (failed | leave), then join again or reap
//
//  * A name is up if this process has met one of its ids, and that id has not failed, left or been evicted. A claim
//    from a sync or from the stored member list is not enough: that member may be long dead.
//  * The holder stands for the name (membership/parts/names.h). A superseded member counts only if handlers were last
//    told of it: they learn of its end, unless the holder is up by then.
//  * Of several holders, the newest process stands for the name. If it is down, an older one that is up and was heard
//    after it takes over.
//  * This node's own join comes before all others, as in Serf, so that a script can reset its state on it.
//  * An update is a change of tags. A new address is a leave and a join, because Serf never updates an address and its
//    scripts do not expect that. So once a member has answered at an address, it keeps that one while it claims it.
//  * A name is reaped when the table has no id with that name.
//
// The roster holds at most one entry for each name in the table. An update costs O(n log n).
#pragma once

#include "agent/handlers/occasion.h"
#include "node/io/runtime/member_presence.h"

#include <functional>
#include <map>

namespace quorumor {

class MemberRoster {
 public:
  struct Change {
    Event::Kind kind;  // member_alive, _updated, _failed, _left or _forgotten; see serf_word
    HandlerMember member;
    std::string reason = {};
  };
  using Visit = std::function<void(const MemberView&)>;
  using Table = std::function<void(const Visit&)>;  // visits every member

  // Takes from a notice what the table may not show at the next update.
  void on_notice(const Event& notice);
  // The changes since the last update. Departures come first, so a new member can take over an address.
  std::vector<Change> update(const Table& table);
  // A join for each member that was up at the last update, beginning with this node.
  std::vector<Change> joins() const;
  // The last update saw a member that may join without a further notice: it is unconfirmed or has no address yet.
  bool expects_join() const noexcept { return expects_join_; }

 private:
  using Status = Presence;
  using Present = PresentMember;
  struct Told {
    bool is_up = false;
    bool is_self = false;
    NodeId id{};
    HandlerMember member;
    ByteVector metadata;
    Endpoint endpoint;       // of `member.address`
    bool is_proven = false;  // the member has answered at `endpoint`
    bool has_left = false;   // by a notice since the last update
  };

  Status status_of(const MemberView& member) const;
  void compare(const Present& present, std::vector<Change>& out);

  std::map<std::string, Told, std::less<>> told_;
  Status own_status_ = Status::unconfirmed;  // up from its join or the first member met, until it has left
  bool expects_join_ = false;
};

}  // namespace quorumor
