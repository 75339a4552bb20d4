quorumor_test(sim SOURCES faults_test.cpp formed_test.cpp liar_test.cpp network_model_test.cpp trace_test.cpp
  world_test.cpp LINKS quorumor_sim_world)
quorumor_test(sim_nat SOURCES nat_test.cpp LINKS quorumor_sim_world)
quorumor_test(sim_falls SOURCES falls_test.cpp LINKS quorumor_sim_world)
quorumor_test(sim_rounds SOURCES rounds_test.cpp LINKS quorumor_sim_rounds)
quorumor_test(sim_sampling SOURCES peer_views_test.cpp LINKS quorumor_sim_sampling LABELS slow)
quorumor_test(sim_scenario SOURCES scenario_file_test.cpp LINKS quorumor_sim_scenario)
quorumor_test(sim_watch MEMO SOURCES block_test.cpp broken_claims_test.cpp broken_test.cpp honest_test.cpp measure_test.cpp LINKS quorumor_sim_measure)
quorumor_test(sim_adversary MEMO
  SOURCES adversary_test.cpp claims_adversary_test.cpp flood_adversary_test.cpp
    keymaster_adversary_test.cpp lying_seed_test.cpp outsider_test.cpp quiet_adversary_test.cpp
  LINKS quorumor_sim_adversary)
quorumor_test(sim_networks MEMO SOURCES networks_test.cpp LINKS quorumor_sim_run)
quorumor_test(sim_data MEMO SOURCES data_promises_test.cpp data_test.cpp LINKS quorumor_sim_run)
quorumor_test(sim_views_zones MEMO SOURCES views_test.cpp zones_test.cpp LINKS quorumor_sim_run)
quorumor_test(sim_operations MEMO SOURCES operations_test.cpp LINKS quorumor_sim_run)
quorumor_test(sim_memo SOURCES memo_test.cpp LINKS quorumor_sim_world quorumor_sim_memo LABELS slow)

# The program itself, as people call it. What runs for long under a sanitizer carries the label `release`.
function(quorumor_sim_test name timeout labels)
  add_test(NAME ${name} COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout} PROCESSORS 2)
endfunction()
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(sim $<TARGET_FILE:quorumor-sim>)
quorumor_sim_test(sim_cli 600 slow Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/cli_test.py ${sim})
quorumor_sim_test(sim_attack_book 60 "" Python3::Interpreter ${PROJECT_SOURCE_DIR}/scripts/lib/attacks.py check ${sim})
quorumor_sim_test(sim_swarm_small 300 slow ${sim} swarm --seeds 6)
quorumor_sim_test(sim_scenarios 900 "full;release" Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/scenarios.py ${sim}
  ${PROJECT_SOURCE_DIR}/sim/scenarios)
quorumor_sim_test(sim_attacks 1800 "slow;release" Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/scenarios.py ${sim}
  ${PROJECT_SOURCE_DIR}/sim/scenarios --defended-attacks)
# A sample of scripts/siege; without the defense it must find members that are wrongly declared dead.
foreach(protocol quorumor swim+lifeguard)
  quorumor_sim_test(sim_siege_${protocol} 300 "slow;release" Python3::Interpreter ${PROJECT_SOURCE_DIR}/scripts/lib/siege.py ${sim}
    --members 30 --periods 2600 --seconds 20 --protocol ${protocol}
    --anew --results ${CMAKE_CURRENT_BINARY_DIR}/siege-${protocol}.json victim-accuser)
endforeach()
set_tests_properties(sim_siege_swim+lifeguard PROPERTIES PASS_REGULAR_EXPRESSION "members, [1-9][0-9]* declared dead")
quorumor_sim_test(sim_swarm 900 "slow;release" ${sim} swarm --seeds 200 --fast-crypto)
quorumor_sim_test(sim_swarm_views 900 "slow;release" ${sim} swarm --views --nodes-most 8 --seeds 60 --fast-crypto)
quorumor_sim_test(sim_swarm_operations 900 "slow;release" ${sim} swarm --operations --seeds 60 --fast-crypto)
# Gateways that join after a succession have events to forward before they have its orders.
quorumor_sim_test(sim_swarm_new_gateways 900 "slow;release" ${sim} swarm --operations --first-seed 521566726 --seeds 1)
set_tests_properties(sim_scenarios PROPERTIES COST 100)  # seconds: ctest begins with the longest
set_tests_properties(sim_swarm PROPERTIES COST 45)
quorumor_test(sim_embed SOURCES embed_test.cpp LINKS quorumor_sim_embed)
