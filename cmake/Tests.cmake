# How tests are declared.
#
# scripts/test gives ctest two places for each processor. A test that computes takes two of them. Real agents mostly
# wait, and take one.
#
# Labels select the tests for the stages of scripts/test. A test without a label is a unit test.
#   slow       a unit test that --quick leaves out
#   simulator  runs only with the optimised simulator
#   e2e        real agents
#   main       with e2e: one of the product's main jobs, which the default depth runs
#   full       runs only with --full
find_package(Python3 REQUIRED COMPONENTS Interpreter GLOBAL)

# What the stages build: the first for the labels e2e and simulator, the second for unit tests.
add_custom_target(products)
add_custom_target(unit_tests)
add_dependencies(products quorumor_installed)

# quorumor_command_test(<name> [COMPUTES] [LABELS <label>...] [COST <seconds>] [TIMEOUT <seconds>] COMMAND <word>...)
#
# A first word that ends in .py is a script, relative to the current folder. Exit code 77 means skipped. ctest starts
# the tests with the highest COST first.
function(quorumor_command_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "COMPUTES" "COST;TIMEOUT" "LABELS;COMMAND")
  list(POP_FRONT arg_COMMAND program)
  if(program MATCHES "\\.py$")
    cmake_path(ABSOLUTE_PATH program NORMALIZE)
    list(PREPEND program Python3::Interpreter)
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 1200)
  endif()
  add_test(NAME ${name} COMMAND ${program} ${arg_COMMAND})
  set_tests_properties(${name} PROPERTIES LABELS "${arg_LABELS}" TIMEOUT ${arg_TIMEOUT} SKIP_RETURN_CODE 77)
  if(arg_COST)
    set_tests_properties(${name} PROPERTIES COST ${arg_COST})
  endif()
  if(arg_COMPUTES)
    set_tests_properties(${name} PROPERTIES PROCESSORS 2)
  endif()
endfunction()

# quorumor_unit_test(<name> <file pattern>... [FAST_CRYPTO] [LABELS <label>...])
#
# A test of the doctest cases in these files. The next quorumor_test_program() compiles them, and the target
# test_<name> builds that program.
#
# FAST_CRYPTO: its simulated clusters compute each signature check and key exchange once (sim/memo/memo.h). It is slow.
function(quorumor_unit_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "FAST_CRYPTO" "" "LABELS")
  file(GLOB files CONFIGURE_DEPENDS ${arg_UNPARSED_ARGUMENTS})
  if(NOT files)
    message(FATAL_ERROR "The test ${name} has no files")
  endif()
  list(TRANSFORM files REPLACE "^.*/tests/" "*tests/" OUTPUT_VARIABLE filter)
  list(JOIN filter , filter)
  set(options --force-colors=false --source-file=${filter})
  if(QUORUMOR_SANITIZE)  # Figures take long, and show sanitizers nothing that other cases do not.
    list(APPEND options --test-suite-exclude=figures)
  endif()
  if(arg_FAST_CRYPTO)
    list(APPEND options --fast-crypto)
    list(APPEND arg_LABELS slow)
  endif()

  add_custom_target(test_${name})
  quorumor_command_test(${name} COMPUTES LABELS ${arg_LABELS}
    COMMAND $<TARGET_PROPERTY:test_${name},PROGRAM> ${options})
  set_tests_properties(${name} PROPERTIES FAIL_REGULAR_EXPRESSION "test cases: +0 \\|")
  set(pending_tests ${pending_tests} ${name} PARENT_SCOPE)
  set(pending_files ${pending_files} ${files} PARENT_SCOPE)
endfunction()

# quorumor_test_program(<name> ...): the program <name>_tests, with the unit tests since the last such program. It takes
# APART, LINKS and FIRST as quorumor_program() does.
function(quorumor_test_program name)
  quorumor_program(${name}_tests COLD SOURCES ${pending_files} ${ARGN})
  target_link_libraries(${name}_tests PRIVATE quorumor_test_main)
  # Optimising the tests' own code takes longer than running it.
  target_compile_options(${name}_tests PRIVATE "SHELL:-O0 -U_FORTIFY_SOURCE")
  add_dependencies(unit_tests ${name}_tests)
  foreach(test IN LISTS pending_tests)
    set_target_properties(test_${test} PROPERTIES PROGRAM ${CMAKE_CURRENT_BINARY_DIR}/${name}_tests)
    add_dependencies(test_${test} ${name}_tests)
  endforeach()
  set(pending_tests "" PARENT_SCOPE)
  set(pending_files "" PARENT_SCOPE)
endfunction()
