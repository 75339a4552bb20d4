// A cluster that has formed already: every member holds every other's records as verified, at a proven endpoint, as
// after a join, its gossip and a round of pings. Why: a thousand members that join by streams would first verify three
// million signatures (over a minute). Here nothing is verified, because nothing was received: all tables share the
// records of the cores that made them and, until two members exchange messages, also their link data (base/shared.h).
// Cost: n * n members at about a quarter of a microsecond and 120 bytes each (tests/sim/formed_test.cpp), and n nodes.
#pragma once

#include "sim/world/world.h"

namespace quorumor::sim {

// Adds n machines n0, n1, ... and starts them as one formed cluster of their own epoch; the first bootstraps.
// When they start again they join by the first three. Returns the index of the first.
// Requires: the caller needs no events from before (a start emits only `joined`). `zones`: how many zones the machines
// are assigned to in turn, from zone 0; 0: none (NodeSpec::zone). `keymasters`, `voters`: how many machines have that
// role, from the first on.
World::Index start_formed(World& world, std::size_t n, const Config& config = {}, std::uint32_t zones = 0,
                          std::size_t keymasters = 1, std::size_t voters = 0);

// Gives each running node its own copy of every record, as real nodes have. A shared record outlives its replacement at
// one node, and so hides a use after free from sanitizers. Changes no trace.
void unshare_records(World& world);

}  // namespace quorumor::sim
