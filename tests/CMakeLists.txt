# The unit tests, and the tests of the simulator. cmake/Tests.cmake explains the functions and labels.
include(Tests)

quorumor_library(test_main COLD SOURCES support/main.cpp support/vectors.cpp
  LINKS doctest::doctest quorumor_memo)
target_include_directories(quorumor_test_main PUBLIC .)
target_compile_definitions(quorumor_test_main PUBLIC QUORUMOR_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
# Assertions compile faster without a try block each. An exception in one still fails its test case, and ends it.
target_compile_definitions(quorumor_test_main PUBLIC DOCTEST_CONFIG_SUPER_FAST_ASSERTS)
# With clang, doctest 2.4.9 includes <ciso646>, which has a #warning.
target_compile_options(quorumor_test_main PUBLIC $<$<CXX_COMPILER_ID:Clang>:-Wno-cpp>)
quorumor_library(test_labs HOT SOURCES support/labs
  LINKS quorumor_test_main quorumor_world)

quorumor_unit_test(base base/*.cpp)
quorumor_unit_test(crypto crypto/*.cpp crypto/*/*.cpp)
quorumor_unit_test(defense defense/*_test.cpp LABELS slow)
quorumor_test_program(basic LINKS quorumor_core FIRST quorumor_wire quorumor_membership)

quorumor_unit_test(pki pki/*.cpp LABELS slow)
quorumor_test_program(pki LINKS quorumor_cli FIRST quorumor_wire)

# These count allocations, with an operator new that is not thread-safe.
quorumor_unit_test(wire_frames wire/frames/*.cpp LABELS slow)
quorumor_unit_test(wire_messages wire/messages/*.cpp)
quorumor_unit_test(membership membership/*.cpp LABELS slow)
quorumor_unit_test(membership_streams membership/streams/*.cpp FAST_CRYPTO)
quorumor_unit_test(node_core node/core/*.cpp FAST_CRYPTO)
quorumor_test_program(counting APART support/allocations.cpp LINKS quorumor_test_labs FIRST ${cluster_libraries})

foreach(folder detect intake load paths spread state)
  quorumor_unit_test(membership_${folder} membership/${folder}/*.cpp FAST_CRYPTO)
endforeach()
quorumor_unit_test(defense_sampling defense/sampling/*.cpp FAST_CRYPTO)
quorumor_unit_test(scenarios scenarios/*.cpp)
quorumor_test_program(membership LINKS quorumor_test_labs FIRST ${cluster_libraries})

quorumor_unit_test(services_view_agreement services/view_agreement/*.cpp)
quorumor_unit_test(services_view_chain services/view_chain/*.cpp)
# Each other folder is a test.
file(GLOB folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/services services/*)
list(REMOVE_ITEM folders example view_agreement view_chain)
foreach(folder IN LISTS folders)
  quorumor_unit_test(services_${folder} services/${folder}/*.cpp FAST_CRYPTO)
endforeach()
quorumor_test_program(services LINKS quorumor_test_labs quorumor_sim FIRST ${cluster_libraries})

quorumor_unit_test(node_api node/api/*.cpp)
quorumor_unit_test(node_io node/io/*.cpp)
quorumor_unit_test(node_io_store node/io/store/*.cpp LABELS slow)
quorumor_unit_test(node_embed node/embed/errors_test.cpp node/embed/events_test.cpp node/embed/node_facade_test.cpp)
quorumor_unit_test(node_embed_admin node/embed/admin_socket_test.cpp)
quorumor_unit_test(node_embed_asio node/embed/asio_test.cpp node/embed/io_object_test.cpp)
quorumor_unit_test(node_embed_exit node/embed/exit_test.cpp)
quorumor_unit_test(node_embed_tasks node/embed/guest_test.cpp node/embed/tasks_test.cpp)
quorumor_unit_test(node_embed_busy_caller node/embed/busy_caller_test.cpp LABELS slow)
quorumor_unit_test(node_embed_data node/embed/data_test.cpp node/embed/untaken_test.cpp)
quorumor_unit_test(node_embed_polled bindings/polled_test.cpp)
quorumor_unit_test(agent agent/*.cpp)
foreach(folder handlers health serf)
  quorumor_unit_test(agent_${folder} agent/${folder}/*.cpp)
endforeach()
quorumor_unit_test(cli cli/*.cpp)
quorumor_test_program(node LINKS quorumor_test_labs quorumor_embed quorumor_cli)

quorumor_unit_test(sim sim/clock_test.cpp sim/faults_test.cpp sim/formed_test.cpp sim/liar_test.cpp
  sim/network_model_test.cpp sim/trace_test.cpp sim/world_test.cpp)
quorumor_unit_test(sim_nat sim/nat_test.cpp)
quorumor_unit_test(sim_falls sim/falls_test.cpp)
quorumor_unit_test(sim_rounds sim/rounds_test.cpp)
quorumor_unit_test(sim_sampling sim/peer_views_test.cpp LABELS slow)
quorumor_unit_test(sim_scenario sim/scenario_file_test.cpp)
quorumor_unit_test(sim_watch sim/block_test.cpp sim/broken*_test.cpp sim/honest_test.cpp sim/measure_test.cpp FAST_CRYPTO)
quorumor_unit_test(sim_adversary sim/*adversary_test.cpp sim/lying_seed_test.cpp sim/outsider_test.cpp FAST_CRYPTO)
quorumor_unit_test(sim_networks sim/networks_test.cpp FAST_CRYPTO)
quorumor_unit_test(sim_data sim/data*_test.cpp FAST_CRYPTO)
quorumor_unit_test(sim_views_zones sim/views_test.cpp sim/zones_test.cpp FAST_CRYPTO)
quorumor_unit_test(sim_operations sim/operations_test.cpp FAST_CRYPTO)
quorumor_unit_test(sim_memo sim/memo_test.cpp LABELS slow)
quorumor_unit_test(sim_embed sim/embed_test.cpp)
quorumor_unit_test(sim_simulation sim/simulation_test.cpp sim/real_and_simulated_test.cpp LABELS slow)
quorumor_test_program(sim LINKS quorumor_fuzz FIRST ${cluster_libraries} quorumor_sim quorumor_adversary)

# For scripts/armv7-test: the tests of what a node sends and stores.
if(CMAKE_CROSSCOMPILING)
  file(GLOB format_tests CONFIGURE_DEPENDS wire/*/*.cpp node/io/store/*.cpp)
  quorumor_program(format_tests COLD SOURCES ${format_tests} APART support/allocations.cpp
    LINKS quorumor_test_main quorumor_node)
endif()

# The longest start first.
set_tests_properties(services_keys services_joining services_events membership_detect PROPERTIES COST 30)

# Values that another program computes again.
quorumor_program(committee_table COLD SOURCES defense/committee_table.cpp LINKS quorumor_membership)
quorumor_command_test(committees LABELS slow COMMAND defense/committee_check.py $<TARGET_FILE:committee_table>)
quorumor_command_test(docs_odds COMMAND ${PROJECT_SOURCE_DIR}/scripts/lib/odds.py check $<TARGET_FILE:committee_table>)
quorumor_command_test(crypto_vectors COMMAND vectors/generate_crypto.py --check)
quorumor_command_test(first_frame_vector COMMAND vectors/generate_first_frame.py --check)

quorumor_command_test(tidy COMMAND tidy.py ${PROJECT_SOURCE_DIR})
quorumor_command_test(audit_guide COMMAND audit_guide_test.py)
quorumor_command_test(prepare COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packages/unsupported)
quorumor_command_test(stages COMMAND stages_test.py)

# The simulator as people call it.
set(sim $<TARGET_FILE:quorumor-sim>)
set(scripts ${PROJECT_SOURCE_DIR}/scripts/lib)
add_dependencies(unit_tests committee_table quorumor-sim)
quorumor_command_test(sim_cli COMPUTES LABELS slow COMMAND sim/cli_test.py ${sim})
quorumor_command_test(sim_swarm_small COMPUTES LABELS slow COMMAND ${sim} swarm --seeds 6)

function(quorumor_sim_test name)
  quorumor_command_test(sim_${name} COMPUTES TIMEOUT 1800 LABELS simulator ${ARGN})
endfunction()
quorumor_sim_test(scenarios LABELS full COST 100 TIMEOUT 3600 COMMAND sim/scenarios.py ${sim} ${PROJECT_SOURCE_DIR}/sim/scenarios)
quorumor_sim_test(attacks COST 40 COMMAND sim/scenarios.py ${sim} ${PROJECT_SOURCE_DIR}/sim/scenarios --defended-attacks)
foreach(scenario stalls growth starved mass-loss)
  quorumor_sim_test(overload_${scenario} COMMAND ${sim} run overload/${scenario} --fast-crypto --quiet)
endforeach()
quorumor_program(example_cache_test COLD SOURCES ${PROJECT_SOURCE_DIR}/examples/cache/test.cpp LINKS quorumor_simulation
  FIRST ${cluster_libraries})
add_dependencies(products example_cache_test)
quorumor_sim_test(cache_example COMMAND sim/cache_example.py $<TARGET_FILE:example_cache_test>)
# A sample of scripts/siege, which also fails if a behaviour has no scenario in sim/scenarios/attacks.
# Without the defense, it must find members that are wrongly declared dead.
foreach(protocol quorumor swim+lifeguard)
  quorumor_sim_test(siege_${protocol} COMMAND ${scripts}/siege.py ${sim} --members 30 --periods 2600 --seconds 20
    --protocol ${protocol} --anew --results ${CMAKE_CURRENT_BINARY_DIR}/siege-${protocol}.json victim-accuser)
endforeach()
set_tests_properties(sim_siege_swim+lifeguard PROPERTIES PASS_REGULAR_EXPRESSION "members, [1-9][0-9]* declared dead")
# Runs the seeds from `first` to `last`. The other arguments go to the swarm, except LABELS.
function(quorumor_swarm_test name first last)
  cmake_parse_arguments(PARSE_ARGV 3 arg "" "LABELS" "")
  math(EXPR count "${last} - ${first} + 1")
  quorumor_sim_test(${name} COST ${count} LABELS ${arg_LABELS}
    COMMAND ${sim} swarm ${arg_UNPARSED_ARGUMENTS} --fast-crypto --first-seed ${first} --seeds ${count})
endfunction()
quorumor_swarm_test(swarm 1 100)
quorumor_swarm_test(swarm_views 1 24 --views --nodes-most 8)
quorumor_swarm_test(swarm_operations 1 60 --operations)
quorumor_swarm_test(swarm_more 101 200 LABELS full)
quorumor_swarm_test(swarm_more_views 25 200 LABELS full --views --nodes-most 8)
quorumor_swarm_test(swarm_more_operations 61 200 LABELS full --operations)
# Each of these scenarios shows a real or planted bug. sim/regressions/NAME.toml is the test sim_regression_NAME.
file(GLOB regressions CONFIGURE_DEPENDS sim/regressions/*.toml)
foreach(file IN LISTS regressions)
  cmake_path(GET file STEM name)
  quorumor_sim_test(regression_${name} COMMAND ${sim} run ${file} --fast-crypto --quiet)
  add_custom_target(test_sim_regression_${name})  # for scripts/planted
  add_dependencies(test_sim_regression_${name} quorumor-sim)
endforeach()

foreach(folder services/example bindings e2e compat)
  add_subdirectory(${folder})
endforeach()

file(GLOB_RECURSE forgotten CONFIGURE_DEPENDS *_test.cpp)
get_property(compiled GLOBAL PROPERTY QUORUMOR_COMPILED)
list(REMOVE_ITEM forgotten ${compiled})
if(forgotten)
  message(FATAL_ERROR "No test runs ${forgotten}. Add a quorumor_unit_test() to tests/CMakeLists.txt")
endif()
