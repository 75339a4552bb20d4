# One file a target: name | what it links. Each is a libFuzzer program of its own where QUORUMOR_FUZZ holds (clang), so
# that a small target is not slowed down by what a large one links. The program `replay` has all of them, and runs the
# corpora as ordinary tests under every compiler.
set(fuzz_targets
  "envelope|quorumor_wire|quorumor_sim_memo"
  "links|quorumor_wire|quorumor_sim_memo"
  "ring|quorumor_wire"
  "message|quorumor_services_crashes"
  "introduction|quorumor_wire"
  "stream|quorumor_wire"
  "payloads|quorumor_services_messages"
  "records|quorumor_defense_proof|quorumor_services_events"
  "models|quorumor_defense_quota|quorumor_defense_sampling|quorumor_defense_quorum|quorumor_services_sync"
  "files|quorumor_cli_offline"
  "state|quorumor_services_state"
  "view_chain|quorumor_services_lease"
  "federation|quorumor_services_federation|quorumor_services_succession|quorumor_sim_world"
  "pending|quorumor_agent_handlers"
  "serf|quorumor_agent"
  "texts|quorumor_agent|quorumor_sim_run"
  "admin|quorumor_cli"
  "dashboard|quorumor_cli"
  "render|quorumor_cli_render"
  "arguments|quorumor_command_line"
  "decode|quorumor_cli_offline"
  "tree|quorumor_sim_check|quorumor_sim_memo"
  "views|quorumor_sim_check|quorumor_sim_memo"
  "insider|quorumor_sim_check|quorumor_sim_memo"
  "paths|quorumor_sim_check|quorumor_sim_memo"
  "core|quorumor_sim_run|quorumor_sim_memo")

set(fuzz_decoders envelope message introduction stream records files texts decode insider paths)

add_library(quorumor_fuzz STATIC support/message_mutator.cpp support/stream_mutator.cpp)
target_include_directories(quorumor_fuzz PUBLIC support ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(quorumor_fuzz PUBLIC quorumor_wire)

add_library(fuzz_replaying OBJECT support/replay_main.cpp)
add_library(fuzz_engine OBJECT EXCLUDE_FROM_ALL support/engine.cpp)
target_link_libraries(fuzz_replaying PUBLIC quorumor_fuzz)
target_link_libraries(fuzz_engine PUBLIC quorumor_fuzz)
set_target_properties(fuzz_replaying fuzz_engine PROPERTIES QUORUMOR_UNFUZZED ON)
# Without an engine the programs replay files: for coverage, where only what a target needs is built.
set(fuzz_main fuzz_engine)
if(NOT QUORUMOR_FUZZ_ENGINE)
  set(fuzz_main fuzz_replaying)
endif()

set(fuzz_objects "")
set(fuzz_links "")
foreach(target IN LISTS fuzz_targets)
  string(REPLACE "|" ";" target "${target}")
  list(POP_FRONT target name)
  add_library(fuzz_${name}_object OBJECT ${name}.cpp)  # compiled once, for both programs
  target_link_libraries(fuzz_${name}_object PUBLIC quorumor_fuzz ${target})
  if(NOT QUORUMOR_FUZZ)  # replays take less time than optimising
    quorumor_unoptimised(fuzz_${name}_object)
  endif()
  list(APPEND fuzz_objects fuzz_${name}_object)
  list(APPEND fuzz_links ${target})
  if(QUORUMOR_FUZZ)
    add_executable(fuzz_${name} EXCLUDE_FROM_ALL)
    target_link_libraries(fuzz_${name} PRIVATE fuzz_${name}_object ${fuzz_main} ${QUORUMOR_FUZZ_ENGINE})
    if(QUORUMOR_SANITIZE AND NOT CMAKE_CXX_COMPILER MATCHES afl)
      # libFuzzer reads and clears all counters after each input, also those of code that nothing calls.
      target_link_options(fuzz_${name} PRIVATE -Wl,--gc-sections,-z,start-stop-gc)
    endif()
  endif()
  if(QUORUMOR_TESTS)
    add_test(NAME fuzz_corpus_${name} COMMAND replay ${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  endif()
endforeach()

# libFuzzer notes the operands of each comparison, in order to write them into inputs. The nodes of `core` never see the
# bytes of a script, so there the notes only take time.
if(QUORUMOR_FUZZ AND QUORUMOR_FUZZ_ENGINE STREQUAL -fsanitize=fuzzer AND NOT CMAKE_CXX_COMPILER MATCHES afl)
  foreach(hook cmp1 cmp2 cmp4 cmp8 const_cmp1 const_cmp2 const_cmp4 const_cmp8 switch)
    set(hook __sanitizer_cov_trace_${hook})
    target_link_options(fuzz_core PRIVATE -Wl,--wrap=${hook},--defsym=__wrap_${hook}=quorumor_ignore_comparison)
  endforeach()
endif()

if(QUORUMOR_FUZZ)
  find_package(CLI11 REQUIRED)
  add_library(fuzz_quick_cli11 OBJECT EXCLUDE_FROM_ALL support/quick_cli11.cpp)
  set_target_properties(fuzz_quick_cli11 PROPERTIES QUORUMOR_UNFUZZED ON)
  target_link_libraries(fuzz_quick_cli11 PRIVATE quorumor_flags CLI11::CLI11)
  target_link_libraries(fuzz_arguments PRIVATE fuzz_quick_cli11)
endif()

add_executable(replay)
target_link_libraries(replay PRIVATE fuzz_replaying ${fuzz_objects})
if(QUORUMOR_TESTS)
  # Of the targets that note their decoders' reasons.
  list(TRANSFORM fuzz_decoders PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/corpus/)
  add_test(NAME fuzz_reasons COMMAND replay --reasons ${fuzz_decoders})
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME fuzz_campaign COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/campaign_test.py)
  set_tests_properties(fuzz_campaign PROPERTIES LABELS slow)
endif()

# Writes the seeds; run from the repository's root: scripts/fuzz --seeds.
quorumor_sources(seed_sources ${CMAKE_CURRENT_SOURCE_DIR}/seeds)
add_executable(make_seeds EXCLUDE_FROM_ALL ${seed_sources})
quorumor_unoptimised(make_seeds)
target_link_libraries(make_seeds PRIVATE quorumor_fuzz ${fuzz_links})
# The example of docs/FUZZING.md: the bug in an application's parser must be found, within a minute.
if(QUORUMOR_TESTS AND CMAKE_CXX_COMPILER_ID STREQUAL Clang AND QUORUMOR_SANITIZE MATCHES address)
  add_executable(fuzz_inventory ${PROJECT_SOURCE_DIR}/examples/fuzz/inventory.cpp)
  target_include_directories(fuzz_inventory PRIVATE ${PROJECT_SOURCE_DIR}/include)
  target_compile_options(fuzz_inventory PRIVATE -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all)
  target_link_options(fuzz_inventory PRIVATE -fsanitize=fuzzer,address,undefined)
  file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/grown)
  add_test(NAME fuzz_example COMMAND fuzz_inventory -max_total_time=60 -artifact_prefix=${CMAKE_CURRENT_BINARY_DIR}/
                                     ${CMAKE_CURRENT_BINARY_DIR}/grown ${PROJECT_SOURCE_DIR}/examples/fuzz/seeds)
  set_tests_properties(fuzz_example PROPERTIES PASS_REGULAR_EXPRESSION "AddressSanitizer: (heap-buffer-overflow|use-after-poison)")
endif()
