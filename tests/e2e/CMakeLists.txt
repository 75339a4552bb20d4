# Real agents on loopback, at ports of their own, or in network namespaces. Several tests may run at a time.
set(quorumor $<TARGET_FILE:quorumor>)
set(scripts ${PROJECT_SOURCE_DIR}/scripts/lib)
set(run ${CMAKE_CURRENT_SOURCE_DIR}/run)

# quorumor_e2e(<name> [<option of quorumor_command_test>...] [SCRIPT <name>] [WITH <argument>...])
# Runs `*/<name>.py QUORUMOR <argument>...`.
function(quorumor_e2e name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "SCRIPT" "WITH")
  if(NOT arg_SCRIPT)
    set(arg_SCRIPT ${name})
  endif()
  quorumor_command_test(e2e_${name} LABELS e2e ${arg_UNPARSED_ARGUMENTS} COMMAND ${run} ${arg_SCRIPT} ${quorumor} ${arg_WITH})
endfunction()

# These run most commands in little time, so they run under sanitizers too.
foreach(example registry leader cache)
  quorumor_program(example_${example} COLD SOURCES ${PROJECT_SOURCE_DIR}/examples/${example}/main.cpp LINKS quorumor_embed)
  add_dependencies(products example_${example})
  quorumor_e2e(${example} WITH $<TARGET_FILE:example_${example}>)
endforeach()
quorumor_e2e(from_serf)
if(QUORUMOR_SANITIZE)
  quorumor_e2e(cli_offline LABELS full)
  return()  # the others need the program as users run it
endif()

# Commands and their input
quorumor_e2e(cli_offline LABELS main)
quorumor_e2e(typed_input WITH $<TARGET_FILE:quorumor-sim>)
quorumor_e2e(mistakes COST 55)
quorumor_e2e(suggestions)
quorumor_e2e(waiting)
quorumor_e2e(outside_text)
quorumor_e2e(manual)
quorumor_e2e(dashboard)
quorumor_e2e(dashboard_page COST 90)

# Membership
quorumor_e2e(cluster LABELS main COST 60)
quorumor_e2e(joins)
quorumor_e2e(names)
quorumor_e2e(survivor)
quorumor_e2e(replaced COST 50)
quorumor_e2e(replace_machine)
quorumor_e2e(mass_restart WITH 24 20)
quorumor_e2e(early_failure COST 80)
quorumor_e2e(random_faults COST 50 WITH --seed 2 --steps 40)
quorumor_e2e(fleet COST 100 WITH --short)
quorumor_e2e(fleet_whole LABELS full SCRIPT fleet WITH --seed 2)
# The long forms are in scripts/detector.
quorumor_e2e(detector_loss COST 62 SCRIPT detector WITH loss --again 2)
quorumor_e2e(detector_partition COST 35 SCRIPT detector WITH partition --again 2)
quorumor_e2e(detector_proxy COST 30 SCRIPT detector WITH partition crash-in-loss --network proxy --seconds 15 --again 2)
quorumor_e2e(detector_sleep COST 30 SCRIPT detector WITH pause oversleep hiccup --again 2)
quorumor_e2e(detector_crash_in_loss SCRIPT detector WITH crash-in-loss --again 2)
quorumor_e2e(detector_crash LABELS main SCRIPT detector WITH crash --again 2)
quorumor_e2e(detector_crash_local SCRIPT detector WITH crash --preset local --again 2)

# Admission and keys
quorumor_e2e(invitations LABELS main)
quorumor_e2e(keys LABELS main COST 65)
quorumor_e2e(keys_offline)
quorumor_e2e(rotation WITH 6 --rotations 4 --kills 2)
quorumor_e2e(renewal COST 40)
quorumor_e2e(renew_all COST 70)
quorumor_e2e(two_files)
quorumor_e2e(strangers COST 50)
quorumor_e2e(reflection)
quorumor_e2e(succession WITH Terms Commands Token)
quorumor_e2e(succession_Theft LABELS main COST 35 SCRIPT succession WITH Theft)
quorumor_e2e(succession_Planned COST 35 SCRIPT succession WITH Planned)
quorumor_e2e(succession_PlannedAmongThirty LABELS full SCRIPT succession WITH PlannedAmongThirty)
quorumor_e2e(planned_orders COST 60)
if(QUORUMOR_P11_KIT_INCLUDE_DIR)
  quorumor_e2e(hardware_keys)
endif()

# The same program with the shared OpenSSL, so that LD_LIBRARY_PATH can select another version. The shared libraries
# come first on the linker's command line, so the archives add nothing.
find_library(QUORUMOR_SHARED_SSL NAMES libssl.so)
find_library(QUORUMOR_SHARED_CRYPTO NAMES libcrypto.so)
mark_as_advanced(QUORUMOR_SHARED_SSL QUORUMOR_SHARED_CRYPTO)
if(QUORUMOR_STATIC AND QUORUMOR_SHARED_SSL AND QUORUMOR_SHARED_CRYPTO)
  quorumor_program(quorumor_shared_tls COLD SOURCES ${generated}/empty.cpp LINKS quorumor_main)
  target_link_options(quorumor_shared_tls PRIVATE
    LINKER:--push-state,--no-as-needed,${QUORUMOR_SHARED_SSL},${QUORUMOR_SHARED_CRYPTO},--pop-state)
  set_target_properties(quorumor_shared_tls PROPERTIES OUTPUT_NAME quorumor
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/shared-tls)
  add_dependencies(products quorumor_shared_tls)
  quorumor_command_test(e2e_post_quantum LABELS e2e COMMAND ${run} post_quantum $<TARGET_FILE:quorumor_shared_tls>)
else()
  quorumor_e2e(post_quantum)
endif()

# Events, data and handlers
quorumor_e2e(events LABELS main)
quorumor_e2e(queries LABELS main)
quorumor_e2e(calls LABELS main)
quorumor_e2e(data LABELS main)
quorumor_e2e(data_handlers)
quorumor_e2e(data_recipes)
quorumor_e2e(handlers LABELS main)
quorumor_e2e(handler_restart)
quorumor_e2e(health_checks LABELS main)
quorumor_e2e(access LABELS main)
quorumor_e2e(config_directory LABELS main)
quorumor_e2e(reports LABELS main)
quorumor_e2e(ended_rights LABELS main)
quorumor_e2e(render LABELS main COST 50)
quorumor_e2e(render_readers SCRIPT render WITH -k real_readers)  # render skips this without nginx and HAProxy
quorumor_e2e(render_servers COST 50)

# Views and the leader
quorumor_e2e(views)
quorumor_e2e(agreed_views LABELS main COST 55)
foreach(part Commands Crashes)
  quorumor_e2e(one_job_${part} LABELS main COST 35 SCRIPT one_job WITH ${part})
endforeach()
foreach(part Pauses Freezes Partitions)
  quorumor_e2e(one_job_${part} COST 35 SCRIPT one_job WITH ${part})
endforeach()

# Networks and sites
quorumor_e2e(own_address)
quorumor_e2e(roaming COST 40)
quorumor_e2e(device WITH LateNetwork Addresses)
quorumor_e2e(device_two_weeks COST 100 SCRIPT device WITH TwoWeeks)
quorumor_e2e(doctor)
quorumor_e2e(search_list)
quorumor_e2e(nat LABELS main COST 40 WITH Hidden)
quorumor_e2e(punching COST 40 SCRIPT nat WITH Punching)
quorumor_e2e(closed_ports COST 40)
quorumor_e2e(pairs COST 40 WITH EveryPair)
quorumor_e2e(addresses COST 40 SCRIPT pairs WITH Addresses)
quorumor_e2e(zones)
quorumor_e2e(pools)
quorumor_e2e(federation LABELS main)

# Serf's clients, and Serf itself
quorumor_e2e(serf_port LABELS main)
quorumor_e2e(serf_command)
quorumor_e2e(serf_config)
quorumor_e2e(serf_replies)
quorumor_e2e(serf_differential COST 45)
quorumor_e2e(node_serf COST 60)

# The host
quorumor_e2e(supervised)
quorumor_e2e(children LABELS main COST 40)
quorumor_e2e(containers)
quorumor_e2e(accounts)
quorumor_e2e(read_only_socket)
quorumor_e2e(full_disk)
quorumor_e2e(slow_disk)
quorumor_e2e(memory_returns COST 70)

# Packages
quorumor_e2e(packaged)
quorumor_e2e(chart)
quorumor_e2e(hardening LABELS main WITH --build-type=$<CONFIG>)
quorumor_command_test(e2e_install_test LABELS e2e COST 90 COMMAND ${run} install_test ${CMAKE_BINARY_DIR})
set(consume ${PROJECT_SOURCE_DIR}/tests/packages/consume)
quorumor_command_test(e2e_library_installed LABELS e2e COMMAND ${consume} installed ${CMAKE_BINARY_DIR})
quorumor_command_test(e2e_library_fetched LABELS e2e full TIMEOUT 1800 COMMAND ${consume} fetched ${CMAKE_BINARY_DIR})
set_tests_properties(e2e_library_fetched PROPERTIES PROCESSORS 4)

# The manual
quorumor_e2e(documents COST 100)
quorumor_e2e(runbook COST 40)
quorumor_e2e(three_hosts)
quorumor_e2e(production LABELS main)
quorumor_e2e(stolen_member COST 80)
quorumor_e2e(year COST 150)
quorumor_command_test(docs_reference LABELS e2e main COMMAND ${scripts}/reference.py check $<TARGET_FILE_DIR:quorumor>)
quorumor_command_test(docs_results LABELS e2e main COMMAND ${scripts}/figures.py check)

# The helpers of these tests and of scripts/compare
quorumor_command_test(e2e_networks LABELS e2e COMMAND ${run} networks_test)
quorumor_command_test(e2e_compare_test LABELS e2e COMMAND ${run} compare_test)

# Size and load. Those with RUN_SERIAL measure what a machine gives.
if(QUORUMOR_BENCH)
  set(crowd ${scripts}/scale.py $<TARGET_FILE_DIR:quorumor-crowd>)
  quorumor_command_test(e2e_scale LABELS e2e COMMAND ${crowd} 100 --seconds 1)
  # A member list that takes several turns of the event loop.
  quorumor_command_test(e2e_long_list LABELS e2e COMMAND ${crowd} 2100 --only join)
  quorumor_e2e(floods LABELS full WITH $<TARGET_FILE:quorumor-insider>)
  set_tests_properties(e2e_floods PROPERTIES RUN_SERIAL ON)
endif()
if(QUORUMOR_STATIC AND CMAKE_BUILD_TYPE STREQUAL Release)
  quorumor_e2e(footprint LABELS full WITH 20)
  set_tests_properties(e2e_footprint PROPERTIES RUN_SERIAL ON)
endif()
