cmake_minimum_required(VERSION 3.25)
# C as well as CXX: CapnProto's package looks for libatomic with the C compiler.
project(quorumor VERSION 0.4.0 LANGUAGES C CXX
  DESCRIPTION "Secure, Byzantine-hardened gossip membership")

option(QUORUMOR_TESTS "Build tests" ${PROJECT_IS_TOP_LEVEL})
option(QUORUMOR_BENCH "Build benchmarks" OFF)
option(QUORUMOR_FUZZ "Build libFuzzer targets (clang)" OFF)
set(QUORUMOR_FUZZ_ENGINE "-fsanitize=fuzzer" CACHE STRING "How fuzz targets link their engine; empty: none")
set(QUORUMOR_FUZZED "" CACHE STRING "Which rooms fuzzers see, as a regular expression; empty: all")
set(QUORUMOR_FUZZ_EDGES_ONLY "^$" CACHE STRING "Which rooms tell fuzzers no operands of comparisons, as a regular expression")
# Off in a subproject, because the distribution's archives cannot be linked into a shared object.
option(QUORUMOR_STATIC "Link third-party libraries and the C++ runtime into the programs" ${PROJECT_IS_TOP_LEVEL})
option(QUORUMOR_SHARED "Make quorumor::quorumor a shared library; needs QUORUMOR_STATIC=OFF" OFF)
set(QUORUMOR_SANITIZE "" CACHE STRING "address,undefined | thread | empty")
option(QUORUMOR_PRECOMPILE "For development: precompile the central headers (clang), and link with mold" OFF)
option(QUORUMOR_WERROR "Warnings are errors" ${PROJECT_IS_TOP_LEVEL})

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(GNUInstallDirs)
include(Toolchain)
include(Dependencies)
include(Rooms)

# The layers, lowest first. A folder may include only its own layer and those before it.
quorumor_layers(base crypto wire membership defense services pki node bindings agent cli sim)

if(QUORUMOR_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(QUORUMOR_BENCH)
  add_subdirectory(tests/bench)
endif()
if(QUORUMOR_FUZZ OR QUORUMOR_TESTS)
  add_subdirectory(fuzz)
endif()

include(Install)
include(Precompiled)
