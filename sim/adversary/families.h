// The behaviours by family, for the table in behaviours.cpp. Private to this room.
#pragma once

#include "sim/adversary/scheme.h"
#include "sim/world/process.h"

namespace quorumor::sim {

using Maker = std::unique_ptr<Adversary>(const AdversaryPart& part, AdversaryContext context);

Maker make_false_accuser, make_victim_accuser, make_observer_accuser;          // accusers.cpp
Maker make_silent, make_selective, make_delayer, make_sybils;                  // quiet.cpp
Maker make_sync_omitter, make_sync_hider, make_sync_stale, make_sync_flooder;  // sync_liars.cpp
Maker make_equivocator, make_incarnation_inflator, make_generation_inflator;   // claims.cpp
Maker make_proof_forger;                                                       // proofs.cpp
Maker make_frame_flooder, make_rumor_flooder, make_accusation_flooder;         // flooders.cpp
Maker make_hint_flooder, make_relay_flooder, make_event_flooder;
Maker make_silent_parent, make_slow_parent, make_id_flooder, make_graft_flooder;  // tree_liars.cpp
Maker make_chunk_staller, make_chunk_forger, make_chunk_withholder;               // payload_liars.cpp
Maker make_state_equivocator;                                                     // state_liars.cpp
Maker make_zone_blocker;                                                          // zone_liars.cpp
Maker make_lying_gateway;                                                         // gateway_liars.cpp
Maker make_silent_proposer, make_equivocating_proposer, make_join_censor;         // view_liars.cpp
Maker make_removal_forger, make_vote_withholder, make_vote_splitter;
Maker make_icmp_forger, make_reset_forger, make_lying_watcher;                     // crash_liars.cpp
Maker make_twins;                                                                  // twins.cpp
Maker make_coordinate_liar, make_coordinate_drifter;                               // coordinate_liars.cpp
Maker make_eclipser;                                                               // eclipse.cpp
Maker make_testimony_forger;                                                       // testimony_forger.cpp
Maker make_zombie;                                                                 // zombie.cpp
Maker make_hoarder, make_insider_replayer;                                         // hoarders.cpp
Maker make_keymaster_withholder, make_keymaster_thrasher, make_keymaster_phantom;  // keymasters.cpp
Maker make_keymaster_weakener;
Maker make_keymaster_extremist, make_keymaster_forker, make_keymaster_equivocator, make_keymaster_chooser;
Maker make_relay_dropper, make_relay_cheater, make_relay_delayer, make_carry_flooder;  // relays.cpp
Maker make_address_liar, make_address_namer;                                           // addresses.cpp
Maker make_path_dropper, make_path_delayer, make_path_reflector, make_path_racer;      // path.cpp
Maker make_replayer, make_spoofer;                                                     // replayers.cpp
Maker make_epoch_thief;                                                                // thief.cpp
Maker make_handshake_flooder, make_stream_flooder;                                     // streams.cpp
Maker make_garbage;                                                                    // garbage.cpp

}  // namespace quorumor::sim
