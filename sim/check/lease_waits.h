// How long each leader of one scope must wait for the lease (docs/protocol/views.md, "Waiting"), computed only from the
// views that its process has held. The *full wait* is the lease's length plus 20 %, on the leader's own clock.
//
//  * A leader owes the full wait from the moment at which it learnt that it leads.
//  * Once its application has asked, a release or the voters' ages may shorten that. It still owes the full wait from
//    the moment at which it learnt of its predecessor, or from its first view of the era in this process.
#pragma once

#include "services/views/chain/ownership.h"
#include "sim/cast/view_watch.h"

#include <map>
#include <optional>
#include <utility>

namespace quorumor::sim {

class LeaseWaits {
 public:
  explicit LeaseWaits(Among scope) : scope_(std::move(scope)) {}

  // Notes the member's view. A change is dated to the previous look, so more looks give a tighter bound.
  void look(const World& world, World::Index member);
  // Call it before each request. Returns the earliest permitted end of the wait, on the leader's clock.
  Instant note_request(const World& world, World::Index leader);

 private:
  struct Process {
    std::uint64_t boot = 0;
    Instant looked_at;
    ViewPtr view;
    std::optional<NodeId> leader;
    Instant full_wait_ends, shortest_wait_ends;
    bool has_asked = false;  // under that leader
  };

  Among scope_;
  std::map<World::Index, Process> processes_;
};

}  // namespace quorumor::sim
