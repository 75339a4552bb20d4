// Decides when the manual promises that data moves between two members without delay.
//
// Two members are in touch if both are honest and joined, each lists the other's process as alive, their clocks agree,
// and their link has had no fault for ten probe periods. A change of term, a congested uplink, a slow program and an
// attacker on the path are such faults. Liars within bounds are not. If either needs a relay, all possible relays must
// be honest, and must have been stable for that time too.
#pragma once

#include "sim/cast/watcher.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace quorumor::sim {

// Between members in touch, this covers the repeats of lost datagrams and the opening of a stream.
inline constexpr Duration kExchangeTime = std::chrono::seconds(8);
// An upper bound for the transfer of so many bytes between members in touch: one round trip for each whole chunk.
Duration transfer_time(const Stage& stage, std::size_t size);

// True if two honest members with UDP have both been linked to all honest open members since then, and there is such a
// third member. Any other open member may lie.
bool are_connected_by_relays(const Stage& stage, World::Index a, World::Index b, Instant since);

// The members that are in touch with one member at one moment.
class InTouch {
 public:
  InTouch() = default;
  InTouch(const Stage& stage, World::Index member);

  Instant since() const noexcept { return since_; }
  // The peers that have stayed in touch until now. Empty if the member has begun to leave.
  std::vector<World::Index> remaining(const Stage& stage) const;
  // The same for a member that leaves. Requires: its process still runs.
  std::vector<World::Index> staying(const Stage& stage) const;

 private:
  World::Index member_ = World::kNobody;
  Instant since_;
  std::vector<World::Index> peers_;
};

// Decides from the faults of a run whether two members in touch may still lose their connection.
//
//  * A fault can break a connection unnoticed, so it counts until TCP has given up at both ends. A pair that needs a
//    relay also depends on the relays' links, and there any loss is a fault: a tunnel ends after a few lost repeats.
//  * An order for hybrid TLS closes classical connections.
//  * A node with more peers than connections closes idle ones early, and a request may be on its way then.
class ConnectionFaults {
 public:
  void on_action(const Stage& stage, const std::string& what);
  void on_second(const Stage& stage);
  // Requires: the two have been in touch since `since`.
  bool may_have_closed(const Stage& stage, World::Index a, World::Index b, Instant since) const;

 private:
  std::map<std::pair<World::Index, World::Index>, Instant> bad_link_at_;  // the lower index is first
  std::optional<Instant> feature_ordered_at_;
};

// Follows the leaves of a run. A leaver must hand its data to a member that stays in touch with it until it ends.
class Leaves {
 public:
  void on_action(const Stage& stage, const std::string& what, World::Index node);
  // Call it at the leaver's Event::left.
  std::vector<World::Index> heirs_of(const Stage& stage, World::Index leaver) const;

 private:
  std::map<World::Index, InTouch> begun_;
};

}  // namespace quorumor::sim
