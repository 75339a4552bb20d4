# One file a target: name | what it links. Each is a libFuzzer program of its own where QUORUMOR_FUZZ holds (clang), so
# that a small target is not slowed down by what a large one links. The program `replay` has all of them, and runs the
# corpora as ordinary tests under every compiler.
set(fuzz_targets
  "envelope|quorumor_memo"
  "links|quorumor_memo"
  "ring|quorumor_wire"
  "message|quorumor_wire"
  "introduction|quorumor_wire"
  "stream|quorumor_wire"
  "packs|quorumor_core"
  "payloads|quorumor_core"
  "calls|quorumor_core"
  "records|quorumor_core"
  "models|quorumor_core"
  "files|quorumor_cli"
  "exported|quorumor_cli"
  "state|quorumor_core"
  "view_chain|quorumor_core"
  "federation|quorumor_world"
  "pending|quorumor_agent"
  "serf|quorumor_agent"
  "texts|quorumor_agent|quorumor_sim"
  "admin|quorumor_cli"
  "dashboard|quorumor_cli"
  "render|quorumor_cli"
  "arguments|quorumor_cli"
  "decode|quorumor_cli"
  "http_answer|quorumor_agent"
  "check_address|quorumor_agent"
  "token_uri|quorumor_cli"
  "rules|quorumor_core"
  "orders|quorumor_cli|quorumor_memo"
  "tunnel|quorumor_core"
  "enrolment|quorumor_world|quorumor_memo"
  "visit|quorumor_world|quorumor_memo"
  "stored|quorumor_fuzz_conversation"
  "liar|quorumor_fuzz_conversation"
  "tree|quorumor_sim|quorumor_memo"
  "views|quorumor_sim|quorumor_memo"
  "insider|quorumor_sim|quorumor_memo"
  "paths|quorumor_sim|quorumor_memo"
  "core|quorumor_sim|quorumor_memo")

set(fuzz_decoders envelope message introduction stream records files texts decode insider paths)

quorumor_library(fuzz_support HOT SOURCES support/message_mutator.cpp support/stream_mutator.cpp support/schema_fields.cpp
  LINKS quorumor_wire)
target_link_libraries(quorumor_fuzz_support PRIVATE quorumor_schema)
target_include_directories(quorumor_fuzz_support PUBLIC support ${PROJECT_SOURCE_DIR}/tests)
quorumor_library(fuzz_conversation HOT SOURCES conversation LINKS quorumor_fuzz_support quorumor_sim quorumor_memo)

# These have no coverage counters.
add_library(fuzz_replaying OBJECT support/replay_main.cpp)
add_library(fuzz_engine OBJECT EXCLUDE_FROM_ALL support/engine.cpp)
target_link_libraries(fuzz_replaying PRIVATE quorumor_fuzz_support quorumor_flags)
target_link_libraries(fuzz_engine PRIVATE quorumor_fuzz_support quorumor_flags)
# Without an engine the programs replay files: for coverage, where only what a target needs is built.
set(fuzz_main fuzz_engine)
if(NOT QUORUMOR_FUZZ_ENGINE)
  set(fuzz_main fuzz_replaying)
endif()

set(fuzz_sources "")
set(fuzz_links quorumor_fuzz_support)
foreach(links IN LISTS fuzz_targets)
  string(REPLACE "|" ";" links "${links}")
  list(POP_FRONT links name)
  list(APPEND fuzz_sources ${name}.cpp)
  list(APPEND fuzz_links ${links})
  if(QUORUMOR_FUZZ)
    add_executable(fuzz_${name} EXCLUDE_FROM_ALL)
    quorumor_compile(fuzz_${name} HOT SOURCES ${name}.cpp
      LINKS ${fuzz_main} quorumor_fuzz_support ${links} ${QUORUMOR_FUZZ_ENGINE})
    if(QUORUMOR_SANITIZE AND NOT CMAKE_CXX_COMPILER MATCHES afl)
      # libFuzzer reads and clears all counters after each input, also those of code that nothing calls.
      target_link_options(fuzz_${name} PRIVATE -Wl,--gc-sections,-z,start-stop-gc)
    endif()
  endif()
  if(QUORUMOR_TESTS)
    quorumor_command_test(fuzz_corpus_${name} COMMAND replay ${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  endif()
endforeach()

# libFuzzer notes the operands of each comparison, in order to write them into inputs. The nodes of `core` never see the
# bytes of a script, and a run of `liar` overwrites the few notes thousands of times. There they only take time.
if(QUORUMOR_FUZZ AND QUORUMOR_FUZZ_ENGINE STREQUAL -fsanitize=fuzzer AND NOT CMAKE_CXX_COMPILER MATCHES afl)
  foreach(hook cmp1 cmp2 cmp4 cmp8 const_cmp1 const_cmp2 const_cmp4 const_cmp8 switch)
    set(hook __sanitizer_cov_trace_${hook})
    foreach(program fuzz_core fuzz_liar)
      target_link_options(${program} PRIVATE -Wl,--wrap=${hook},--defsym=__wrap_${hook}=quorumor_ignore_comparison)
    endforeach()
  endforeach()
endif()

if(QUORUMOR_FUZZ)
  add_library(fuzz_quick_cli11 OBJECT EXCLUDE_FROM_ALL support/quick_cli11.cpp)
  target_link_libraries(fuzz_quick_cli11 PRIVATE quorumor_flags CLI11::CLI11)
  target_link_libraries(fuzz_arguments PRIVATE fuzz_quick_cli11)
endif()

quorumor_program(replay COLD SOURCES ${fuzz_sources} LINKS fuzz_replaying ${fuzz_links} FIRST ${cluster_libraries})
if(QUORUMOR_TESTS)
  add_dependencies(unit_tests replay)
  # Of the targets that note their decoders' reasons.
  list(TRANSFORM fuzz_decoders PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/corpus/)
  quorumor_command_test(fuzz_reasons COMMAND replay --reasons ${fuzz_decoders})
  quorumor_command_test(fuzz_declared
    COMMAND replay --declared ${CMAKE_CURRENT_SOURCE_DIR}/corpus/liar ${CMAKE_CURRENT_SOURCE_DIR}/corpus/stored)
  quorumor_command_test(fuzz_campaign LABELS slow COMMAND campaign_test.py)
endif()

# The targets that need only the wire library. CI can afford to build these with sanitizers (the stage wire-sanitized).
quorumor_program(replay_wire COLD SOURCES envelope.cpp links.cpp ring.cpp message.cpp introduction.cpp stream.cpp
  LINKS fuzz_replaying quorumor_fuzz_support quorumor_memo)
set_target_properties(replay_wire PROPERTIES EXCLUDE_FROM_ALL ON)

# Writes the seeds; run from the repository's root: scripts/fuzz --seeds.
quorumor_program(make_seeds COLD SOURCES seeds LINKS ${fuzz_links})
set_target_properties(make_seeds PROPERTIES EXCLUDE_FROM_ALL ON)

# The example of docs/development/fuzzing.md: the bug in an application's parser must be found, within a minute.
if(QUORUMOR_TESTS AND CMAKE_CXX_COMPILER_ID STREQUAL Clang AND QUORUMOR_SANITIZE MATCHES address)
  add_executable(fuzz_inventory ${PROJECT_SOURCE_DIR}/examples/fuzz/inventory.cpp)
  target_include_directories(fuzz_inventory PRIVATE ${PROJECT_SOURCE_DIR}/include)
  target_compile_options(fuzz_inventory PRIVATE -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all)
  target_link_options(fuzz_inventory PRIVATE -fsanitize=fuzzer,address,undefined)
  add_dependencies(unit_tests fuzz_inventory)
  file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/grown)
  add_test(NAME fuzz_example COMMAND fuzz_inventory -max_total_time=60 -artifact_prefix=${CMAKE_CURRENT_BINARY_DIR}/
                                     ${CMAKE_CURRENT_BINARY_DIR}/grown ${PROJECT_SOURCE_DIR}/examples/fuzz/seeds)
  set_tests_properties(fuzz_example PROPERTIES PASS_REGULAR_EXPRESSION "AddressSanitizer: (heap-buffer-overflow|use-after-poison)")
endif()
