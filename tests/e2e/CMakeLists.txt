find_package(Python3 REQUIRED COMPONENTS Interpreter)
# Agents on loopback, at ports of their own: several tests may run at a time, and beside other work.
function(quorumor_e2e name)
  add_test(NAME e2e_${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${ARGN})
  set_tests_properties(e2e_${name} PROPERTIES LABELS e2e TIMEOUT 1200)
endfunction()

# These two run most commands in little time, so they run under sanitizers too.
quorumor_e2e(cli_offline $<TARGET_FILE:quorumor>)
quorumor_e2e(from_serf $<TARGET_FILE:quorumor>)

# The others need the program as users run it: optimised and without sanitizers.
if(NOT QUORUMOR_SANITIZE)
  quorumor_e2e(keys_offline $<TARGET_FILE:quorumor>)
  quorumor_e2e(mistakes $<TARGET_FILE:quorumor>)
  quorumor_e2e(keys $<TARGET_FILE:quorumor>)
  quorumor_e2e(rotation $<TARGET_FILE:quorumor> 6 --rotations 4 --kills 2)
  quorumor_e2e(runbook $<TARGET_FILE:quorumor>)
  quorumor_e2e(documents $<TARGET_FILE:quorumor>)
  add_test(NAME docs_reference COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/scripts/lib/reference.py check
                                       $<TARGET_FILE_DIR:quorumor>)
  add_test(NAME docs_results COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/scripts/lib/figures.py check)
  quorumor_e2e(three_hosts $<TARGET_FILE:quorumor>)
  quorumor_e2e(cluster $<TARGET_FILE:quorumor>)
  quorumor_e2e(supervised $<TARGET_FILE:quorumor>)
  quorumor_e2e(events $<TARGET_FILE:quorumor>)
  quorumor_e2e(handlers $<TARGET_FILE:quorumor>)
  quorumor_e2e(serf_differential $<TARGET_FILE:quorumor>)
  set_tests_properties(e2e_serf_differential PROPERTIES SKIP_RETURN_CODE 77 COST 45)
  quorumor_e2e(joins $<TARGET_FILE:quorumor>)
  quorumor_e2e(mass_restart $<TARGET_FILE:quorumor> 24 20)
  quorumor_e2e(queries $<TARGET_FILE:quorumor>)
  quorumor_e2e(replaced $<TARGET_FILE:quorumor>)
  quorumor_e2e(strangers $<TARGET_FILE:quorumor>)
  quorumor_e2e(views $<TARGET_FILE:quorumor>)
  quorumor_e2e(full_disk $<TARGET_FILE:quorumor>)
  quorumor_e2e(slow_disk $<TARGET_FILE:quorumor>)
  set_tests_properties(e2e_slow_disk PROPERTIES SKIP_RETURN_CODE 77)
  quorumor_e2e(reflection $<TARGET_FILE:quorumor>)
  quorumor_e2e(install_test ${CMAKE_BINARY_DIR})
  set_tests_properties(e2e_keys PROPERTIES COST 65)  # seconds: ctest begins with the longest
  set_tests_properties(e2e_strangers PROPERTIES COST 50)

  # These measure what a machine gives: nothing runs beside them.
  if(QUORUMOR_BENCH)
    quorumor_e2e(floods $<TARGET_FILE:quorumor> $<TARGET_FILE:quorumor-insider>)
    set_tests_properties(e2e_floods PROPERTIES RUN_SERIAL ON)
  endif()
  if(QUORUMOR_STATIC AND CMAKE_BUILD_TYPE STREQUAL Release)
    quorumor_e2e(footprint $<TARGET_FILE:quorumor> 20)
    set_tests_properties(e2e_footprint PROPERTIES RUN_SERIAL ON)
  endif()

  # Mostly waiting, each in network namespaces of its own where that is allowed: several may run at a time. SECONDS is
  # what it takes on an idle machine: ctest begins with the longest. The long forms are in scripts/detector.
  function(quorumor_e2e_detector name seconds)
    add_test(NAME e2e_detector_${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/detector.py
                                               $<TARGET_FILE:quorumor> ${ARGN} --again 2)
    math(EXPR timeout "${seconds} * 4 + 300")
    set_tests_properties(e2e_detector_${name} PROPERTIES LABELS e2e TIMEOUT ${timeout} COST ${seconds})
  endfunction()
  add_test(NAME e2e_networks COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/networks_test.py)
  set_tests_properties(e2e_networks PROPERTIES LABELS e2e TIMEOUT 60)
  add_test(NAME e2e_renewal COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/renewal.py
                                    $<TARGET_FILE:quorumor>)
  set_tests_properties(e2e_renewal PROPERTIES LABELS e2e TIMEOUT 900 COST 80)
  quorumor_e2e_detector(loss 62 loss)
  quorumor_e2e_detector(partition 35 partition)
  quorumor_e2e_detector(proxy 30 partition crash-in-loss --network proxy --seconds 15)
  quorumor_e2e_detector(sleep 30 pause oversleep hiccup)
  quorumor_e2e_detector(crash_in_loss 12 crash-in-loss)
  quorumor_e2e_detector(crash 9 crash)
  quorumor_e2e_detector(crash_local 4 crash --preset local)
endif()
