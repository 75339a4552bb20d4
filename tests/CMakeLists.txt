# doctest, one program a room.
#
# scripts/test gives ctest two places a processor. What computes takes two of them (PROCESSORS 2); real agents mostly
# wait, and take one.
#
# Labels choose the tests for scripts/test:
#   e2e      real agents; runs against the optimised programs, and with sanitizers where it is defined for them
#   release  runs only against the optimised programs
#   slow     left out by --quick
#   full     runs only with --full
find_package(doctest REQUIRED)
add_library(quorumor_test_main STATIC support/main.cpp support/vectors.cpp)
target_include_directories(quorumor_test_main PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_compile_definitions(quorumor_test_main PRIVATE QUORUMOR_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
quorumor_unoptimised(quorumor_test_main)
target_link_libraries(quorumor_test_main PUBLIC doctest::doctest quorumor_flags quorumor_base)

# Nodes and small clusters for tests of the protocol.
add_library(quorumor_test_labs STATIC support/labs/detector_lab.cpp support/labs/fixture.cpp)
set_target_properties(quorumor_test_labs PROPERTIES QUORUMOR_UNFUZZED ON)
quorumor_together(quorumor_test_labs)
target_link_libraries(quorumor_test_labs PUBLIC quorumor_test_main quorumor_sim_world)

# quorumor_test(<name> [SOURCES ...] LINKS ... [LABELS ...] [HOT] [MEMO] [COUNTS_MEMORY])
# Without SOURCES: all source files of the folder.
# HOT: it computes for long, in its own code or in what the compiler takes from headers. Others are not optimised, which
# would take longer than they run; what they test is. It is `slow`.
# MEMO: its simulated clusters compute each signature check and key exchange once (sim/memo/memo.h). Sanitizers make the
# rest so slow that optimising pays there. It is `slow`.
# COUNTS_MEMORY: it asks support/allocations.h.
function(quorumor_test name)
  cmake_parse_arguments(TEST "HOT;MEMO;COUNTS_MEMORY" "" "SOURCES;LINKS;LABELS" ${ARGN})
  if(NOT TEST_SOURCES)
    file(GLOB TEST_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
  endif()
  if(TEST_MEMO)
    list(APPEND TEST_SOURCES ${PROJECT_SOURCE_DIR}/tests/support/memo_on.cpp)
    list(APPEND TEST_LINKS quorumor_sim_memo)
    list(APPEND TEST_LABELS slow)
  endif()
  if(TEST_HOT)
    list(APPEND TEST_LABELS slow)
  endif()
  if(TEST_COUNTS_MEMORY)
    set(counter ${PROJECT_SOURCE_DIR}/tests/support/allocations.cpp)
    set_source_files_properties(${counter} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    list(APPEND TEST_SOURCES ${counter})
  endif()
  add_executable(test_${name} ${TEST_SOURCES})
  set_target_properties(test_${name} PROPERTIES QUORUMOR_UNFUZZED ON)
  quorumor_together(test_${name})
  if(NOT TEST_HOT AND NOT (TEST_MEMO AND QUORUMOR_SANITIZE))
    quorumor_unoptimised(test_${name})
  endif()
  target_link_libraries(test_${name} PRIVATE quorumor_test_main ${TEST_LINKS})
  # What computes figures takes long, and says nothing to sanitizers that other cases do not.
  if(QUORUMOR_SANITIZE)
    set(left_out --test-suite-exclude=figures)
  endif()
  add_test(NAME ${name} COMMAND test_${name} --force-colors=false ${left_out})
  set_tests_properties(${name} PROPERTIES LABELS "${TEST_LABELS}" TIMEOUT 900 PROCESSORS 2)
endfunction()

# What the tests with the labels `e2e` and `release` run.
add_custom_target(products)

foreach(room base crypto wire membership defense services pki node bindings agent cli sim scenarios e2e compat)
  add_subdirectory(${room})
endforeach()
foreach(folder e2e compat)
  set_property(DIRECTORY ${folder} PROPERTY LABELS e2e)
endforeach()

get_property(compat_programs DIRECTORY compat PROPERTY BUILDSYSTEM_TARGETS)
add_dependencies(products quorumor_installed example_registry example_leader c_cycles c_interface ${compat_programs})

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME tidy COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${PROJECT_SOURCE_DIR})
