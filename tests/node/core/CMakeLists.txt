quorumor_test(node_core MEMO COUNTS_MEMORY
  SOURCES ../../bench/fixture.cpp accuser_test.cpp address_conflict_test.cpp allocation_test.cpp alone_test.cpp
    amplification_test.cpp answers_test.cpp audit_test.cpp bait_test.cpp cluster_test.cpp config_test.cpp detector_lab.cpp determinism_test.cpp digest_watch_test.cpp effects_test.cpp
    duration_text_test.cpp event_gaps_test.cpp event_intake_test.cpp event_sequencer_test.cpp events_test.cpp explanation_test.cpp
    force_leave_test.cpp foreign_chain_test.cpp gossip_test.cpp handshake_test.cpp held_back_test.cpp hostile_test.cpp intake_test.cpp
    join_test.cpp last_probe_length_test.cpp last_probe_test.cpp late_claims_test.cpp probes_test.cpp proof_test.cpp queries_test.cpp quorum_events_test.cpp nack_test.cpp passed_on_test.cpp pause_test.cpp pen_keeper_test.cpp rankings_test.cpp
    refutation_test.cpp relay_budget_test.cpp relay_test.cpp renewal_met_test.cpp renewal_test.cpp restart_test.cpp
    return_path_test.cpp revocation_kept_test.cpp revocation_test.cpp sessions_test.cpp standby_test.cpp standing_test.cpp turns_test.cpp
    undefended_test.cpp watch_test.cpp way_back_test.cpp wiped_test.cpp wire_privacy_test.cpp
  LINKS quorumor_sim_world)
quorumor_test(node_rotation MEMO
  SOURCES eclipsed_test.cpp provisional_test.cpp remembered_test.cpp rotation_brick_test.cpp rotation_clock_test.cpp rotation_heal_test.cpp rotation_hostile_test.cpp rotation_pairs_test.cpp rotation_test.cpp
    small_halves_test.cpp two_epochs_test.cpp
  LINKS quorumor_sim_world)
quorumor_test(node_erasure SOURCES ../../bench/fixture.cpp detector_lab.cpp erasure_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_flooded SOURCES ../../bench/fixture.cpp detector_lab.cpp flooded_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_meeting MEMO SOURCES meeting_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_forgetting HOT MEMO SOURCES forgetting_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_on_disk SOURCES member_writer_test.cpp on_disk_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_addresses MEMO SOURCES addresses_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_sampler SOURCES sampler_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_views SOURCES ../../bench/fixture.cpp detector_lab.cpp full_table_test.cpp partial_view_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_long_life MEMO SOURCES long_life_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_events_once MEMO SOURCES events_once_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_failed MEMO SOURCES failed_test.cpp shrink_test.cpp LINKS quorumor_sim_world)
quorumor_test(node_features MEMO SOURCES ../../bench/fixture.cpp detector_lab.cpp features_test.cpp LINKS quorumor_sim_world)
