// Switches off parts of SWIM + Lifeguard in experiments, to measure what each part contributes (Dadgar, Phillips,
// Currey 2018, table I). The daemon switches off nothing, and there is no setting for this: only code that owns the
// process can (impl.h). No switch here may skip authentication (sim/world/unauthenticated.h).
#pragma once

namespace quorumor {

struct Ablation {
  bool shrinking_windows = false;  // LHA-Suspicion: without it, a window has its minimum length from the start
  bool buddy_system = false;       // without it, a suspect learns of the suspicion only by gossip
  bool proofs = false;             // not of Lifeguard: without them, two signed stories are counted and convict nobody
  bool relay_tests = false;        // without them, a hidden node keeps the relays that first accepted it
  bool path_challenges = false;    // without them, a relay sends to the source of a client's latest request
  bool relay_shares = false;       // without them, the first senders to ask get all of a relay's bandwidth
  bool offer_limits = false;       // without them, a node challenges the address of every offer at once
  bool witnesses = false;          // without them, a node believes one member about its address, even when accused
  bool lazy_repair = false;        // without it, the broadcast tree sends no ids and no grafts
  bool chunk_timeouts = false;     // without them, a chunk stays with the first member that was asked for it
  bool state_tie_break = false;    // without it, a node keeps the first of two states with one version
  bool zone_preference = false;    // without it, traffic ignores zones
  bool zone_repair = false;        // without it, only eager links and chosen fetchers carry data between zones
  bool coordinate_bounds = false;  // without them, a node believes every coordinate, as in plain Vivaldi
  bool proposer_rotation = false;  // without it, one voter proposes in every round of a view
  bool removal_evidence = false;   // without it, a voter accepts any removal from the view
  bool own_refusals = false;       // without them, a member's hint of a crash counts as a refusal
  bool refusal_quotes = false;     // without them, an ICMP error counts whichever datagram it quotes
  bool crash_probes = false;       // without them, a refusal fails a member at once
  // LocalHealth::fix switches off LHA-Probe.
};

}  // namespace quorumor
