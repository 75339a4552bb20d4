#include "sim/check/lease_waits.h"

#include "services/views/views.h"
#include "sim/cast/inspect.h"

namespace quorumor::sim {

void LeaseWaits::look(const World& world, World::Index member) {
  if (member == World::kNobody || !world.is_running(member)) return;
  Process& process = processes_[member];
  if (process.boot != world.boot(member)) {
    process = {};
    process.boot = world.boot(member);
    process.looked_at = world.clock(member).origin();
  }
  const Instant learnt_at = std::exchange(process.looked_at, world.now_of(member));
  const ViewPtr& view = look_into(world, member).services.get<quorumor::Views>().view();
  if (!view || view == process.view) return;

  const bool is_same_era = process.view && process.view->number.era == view->number.era;
  process.view = view;
  const ViewMember* const entry = leader_of(*view, scope_);
  const auto leader = entry != nullptr ? std::optional(entry->id) : std::nullopt;
  if (is_same_era && leader == process.leader) return;

  const Instant ends = learnt_at + Duration{view->lease} * 6 / 5;
  process.shortest_wait_ends = is_same_era ? process.full_wait_ends : ends;
  process.full_wait_ends = ends;
  process.leader = leader;
  process.has_asked = false;
}

Instant LeaseWaits::note_request(const World& world, World::Index leader) {
  look(world, leader);
  Process& process = processes_[leader];
  return std::exchange(process.has_asked, true) ? process.shortest_wait_ends : process.full_wait_ends;
}

}  // namespace quorumor::sim
