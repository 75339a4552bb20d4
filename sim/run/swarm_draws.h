// Parts of the swarm's draw of a scenario (swarm.h). Each draws from the seed alone, with a generator of its own, so
// that a change of one part moves nothing in the others.
#pragma once

#include "sim/run/draws.h"
#include "sim/run/swarm.h"
#include "sim/scenario/scenario.h"

namespace quorumor::sim {

Picks one_member(std::size_t member);
Picks random_members(std::size_t count);
LinkProfile draw_network(Draws& draw);
// A whole scenario: a cluster of at most `nodes_most` members, operations, successions, and passing faults. With the
// default limit or more, every 250th seed has enough members for drawn voters instead.
void draw_operations(std::uint64_t seed, std::size_t nodes_most, Scenario& scenario);
// In a third of the small scenarios of operations: outages that must not leave the cluster without a leader for long.
void draw_outages(std::uint64_t seed, Scenario& scenario);
// In 12 % of the scenarios: some or all members are short of CPU for a while, whatever else happens.
void draw_starvation(std::uint64_t seed, Scenario& scenario);
// True for 6 % of the seeds. Their whole cluster shares one small host, without other faults or operations, as the
// checker overload-ends requires. It either starves, recovers and grows, or loses most of its members.
bool has_small_host(std::uint64_t seed);
void draw_small_host(std::uint64_t seed, std::size_t nodes_most, Scenario& scenario);
// Each process gets its own monotonic clock. In half of the scenarios they drift as much as the lease allows.
void draw_clock_drift(std::uint64_t seed, Scenario& scenario);
// True for 6 % of the small clusters, in which one member keeps stalling after a crash, without other faults.
bool draw_short_stalls(std::uint64_t seed, Scenario& scenario);
// Several keymasters, some of which lie.
void draw_keymasters(std::uint64_t seed, Scenario& scenario);
// In a tenth of the scenarios one keymaster, the only liar, begins an epoch by a draw that is not due.
void draw_chooser(std::uint64_t seed, Scenario& scenario);
// Some or all members may accept any protection. In a tenth of the clusters of five or more, a stolen keymaster is the
// only liar: it changes the parameters while members restart and join, until it is revoked. Call it after the other
// liars are drawn.
void draw_stolen_keymaster(std::uint64_t seed, Scenario& scenario);
// In 25 % of the small clusters with NAT and without liars: after all other faults, one member is cut off for more
// rotations than the others remember.
void draw_missed_rotations(std::uint64_t seed, Scenario& scenario);
// Clocks of all or of some members jump ahead and back again, with a rotation meanwhile and one afterwards.
void draw_clock_jumps(std::uint64_t seed, Scenario& scenario);
// Crashes in the middle of a call, and failing disks, in half of the scenarios. Mostly of the keymaster; then epochs
// follow one another too, so that there is something to lose.
void draw_disk_faults(std::uint64_t seed, Scenario& scenario);
// In half of the scenarios: NAT, closed ports, a small MTU, and changes of addresses.
void draw_networks(std::uint64_t seed, Scenario& scenario);
// With NAT: some members may be designated relays. With three seeds, which are open, a liar also lies as a relay.
void draw_relays(std::uint64_t seed, Scenario& scenario);
// In half of the scenarios with NAT: the members behind routers advertise an address that some or all cannot reach.
void draw_advertise(std::uint64_t seed, Scenario& scenario);
// In half of the scenarios: large events, direct messages, member state, and liars that attack them.
void draw_application_data(std::uint64_t seed, Scenario& scenario);
// In a quarter of the small scenarios: a member is absent for longer than a sender's TTL. Meanwhile the sender may
// restart, and either may have a wrong clock. One member may have a slow program. Call it after the rules and calls.
void draw_absences(std::uint64_t seed, Scenario& scenario);
// Brief events and a quorum event. In 15 % of the scenarios each, all members send a burst of events at once, and two
// send each other a burst of messages.
void draw_bursts(std::uint64_t seed, Scenario& scenario);
// In a third of the scenarios: calls, mostly with limits that their floods reach.
void draw_calls(std::uint64_t seed, Scenario& scenario);
// In half of the scenarios with calls: uplinks with a rate and a queue. Some of those with NAT or closed ports also
// lose large TCP segments.
void draw_links(std::uint64_t seed, Scenario& scenario);
// A workload for a scenario of operations. A few small clusters also get a cut of more than five minutes.
void draw_workload(std::uint64_t seed, Scenario& scenario);
// In half of the scenarios with several zones: signed zones, distances between them, a lost zone, and a zone blocker.
void draw_zones(std::uint64_t seed, Scenario& scenario);
// Agreed views, with joins and leaves, and with twins, lying voters, split votes or crashes of voters.
void draw_views(std::uint64_t seed, Scenario& scenario);

}  // namespace quorumor::sim
