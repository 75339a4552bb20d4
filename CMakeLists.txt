cmake_minimum_required(VERSION 4.4)
# C as well as CXX: CapnProto's package looks for libatomic with the C compiler.
project(quorumor VERSION 0.8.0 LANGUAGES C CXX
  DESCRIPTION "Secure, Byzantine-hardened gossip membership")

if(NOT CMAKE_SYSTEM_NAME STREQUAL "Linux")
  message(FATAL_ERROR "quorumor runs only on Linux, not on ${CMAKE_SYSTEM_NAME}; use a Linux machine or container")
endif()

# Libraries are shared in a subproject, because the distribution's archives cannot be linked into a shared object.
if(PROJECT_IS_TOP_LEVEL)
  set(programs_default ON)
  set(static_default AUTO)
else()
  set(programs_default AUTO)
  set(static_default OFF)
endif()
set(QUORUMOR_PROGRAMS ${programs_default} CACHE STRING
  "The programs quorumor and quorumor-sim: ON, OFF, or AUTO for targets that exist if their dependencies are found")
if(QUORUMOR_PROGRAMS AND NOT QUORUMOR_PROGRAMS STREQUAL "AUTO")
  set(install_default ON)
else()
  set(install_default OFF)
endif()
option(QUORUMOR_INSTALL "In a subproject: build and install all targets with the parent" ${install_default})
option(QUORUMOR_TESTS "Build tests" ${PROJECT_IS_TOP_LEVEL})
option(QUORUMOR_BENCH "Build benchmarks" OFF)
option(QUORUMOR_FUZZ "Build libFuzzer targets (clang)" OFF)
set(QUORUMOR_FUZZ_ENGINE "-fsanitize=fuzzer" CACHE STRING "How fuzz targets link their engine; empty: none")
set(QUORUMOR_FUZZED "" CACHE STRING "The folders that fuzzers see, as a regular expression; empty: all")
set(QUORUMOR_FUZZ_EDGES_ONLY "" CACHE STRING "The folders that show fuzzers no operands, as a regular expression")
set(QUORUMOR_STATIC ${static_default} CACHE STRING
  "Link third-party libraries and the C++ runtime into the programs: ON, OFF, or AUTO if all archives exist")
option(QUORUMOR_SHARED "Make quorumor::quorumor a shared library; needs QUORUMOR_STATIC=OFF" OFF)
set(QUORUMOR_SANITIZE "" CACHE STRING "address,undefined | thread | empty")
option(QUORUMOR_SMALL_UNITS "Compile each folder on its own, for quick rebuilds" OFF)
option(QUORUMOR_WERROR "Warnings are errors; scripts/test switches it on" OFF)

if(QUORUMOR_TESTS OR QUORUMOR_BENCH OR QUORUMOR_FUZZ)
  set(QUORUMOR_PROGRAMS ON)
elseif(NOT PROJECT_IS_TOP_LEVEL AND NOT QUORUMOR_INSTALL)
  set_directory_properties(PROPERTIES EXCLUDE_FROM_ALL ON)  # the parent builds only what it links
elseif(QUORUMOR_PROGRAMS STREQUAL "AUTO" AND NOT PROJECT_IS_TOP_LEVEL)
  set(QUORUMOR_PROGRAMS OFF)  # the parent would build and install them unasked
endif()

list(PREPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)  # a parent may have modules with the same names
include(GNUInstallDirs)
include(Toolchain)
include(Dependencies)
include(PrivateBoost)
include(Targets)  # explains HOT, COLD and APART
include(Generated)

# The libraries, lowest first. Each takes the files of its folders that no earlier one has, so a new file or folder needs
# no change here. tests/tidy.py checks that no file includes a higher layer.
quorumor_library(json HOT SOURCES base/json
  LINKS $<BUILD_INTERFACE:Boost::headers>)  # no installed header includes Boost
quorumor_library(wire HOT SOURCES base crypto wire
  LINKS $<BUILD_INTERFACE:Boost::headers> Sodium::sodium OpenSSL::Crypto)
target_link_libraries(quorumor_wire PRIVATE quorumor_schema)
quorumor_library(membership HOT SOURCES membership defense
  LINKS quorumor_wire quorumor_json)
quorumor_library(core HOT SOURCES services node/core
  APART node/core/service_list.cpp  # a test links another list in its place
  LINKS quorumor_membership)
quorumor_library(node HOT SOURCES pki/files node/io node/api node/enrolment
  LINKS quorumor_core OpenSSL::SSL Cares::cares Threads::Threads)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  target_compile_options(quorumor_core PRIVATE -Wno-array-bounds)  # it warns falsely of std::sort on 16 elements
endif()
quorumor_library(embed HOT SOURCES node/embed
  LINKS quorumor_node)
quorumor_library(bindings HOT SOURCES bindings/c
  LINKS quorumor_embed)

quorumor_library(memo HOT SOURCES sim/memo
  LINKS quorumor_wire)
quorumor_library(world HOT SOURCES sim/net sim/disk sim/world
  LINKS quorumor_core)
quorumor_library(adversary HOT SOURCES sim/adversary sim/cast
  LINKS quorumor_world)
quorumor_library(simulation HOT SOURCES sim/embed
  LINKS quorumor_embed quorumor_adversary quorumor_memo)
quorumor_library(fuzz HOT SOURCES sim/fuzz
  LINKS quorumor_simulation)
# See sim/memo/memo.h. -u takes the wrappers in before the calls of them are seen.
foreach(function crypto_sign_verify_detached crypto_sign_detached crypto_sign_seed_keypair
                 crypto_core_ed25519_is_valid_point crypto_scalarmult_curve25519 crypto_scalarmult_curve25519_base)
  target_link_options(quorumor_memo INTERFACE -Wl,--wrap=${function} -Wl,-u,__wrap_${function})
endforeach()

if(QUORUMOR_PROGRAMS)
  quorumor_library(toml COLD SOURCES agent/toml
    LINKS quorumor_wire Toml::headers)
  quorumor_library(agent HOT SOURCES agent
    LINKS quorumor_node quorumor_toml Msgpuck::headers Re2::re2 spdlog::spdlog_header_only fmt::fmt-header-only)
  quorumor_library(cli COLD SOURCES pki cli ${generated}/dashboard_page.cpp
    APART pki/token/token_key.cpp  # pkcs11.h defines macros with common names
    LINKS quorumor_agent CLI11::CLI11 Mustache::headers ${CMAKE_DL_LIBS})
  quorumor_library(sim_main COLD SOURCES sim/cli sim/cli/main.cpp sim/report ${generated}/scenarios.cpp
      ${generated}/report_page.cpp
    LINKS quorumor_sim quorumor_memo quorumor_cli)
  quorumor_library(sim HOT SOURCES sim
    LINKS quorumor_adversary quorumor_toml)

  if(MaxMindDB_FOUND)
    target_compile_definitions(quorumor_agent PUBLIC QUORUMOR_HAS_MAXMINDDB)
    target_link_libraries(quorumor_agent PUBLIC MaxMindDB::MaxMindDB)
  endif()
  # p11-kit is opened at run time, so only its headers are needed. Without them, a token's URI is refused.
  if(QUORUMOR_P11_KIT_INCLUDE_DIR)
    target_include_directories(quorumor_cli SYSTEM PRIVATE ${QUORUMOR_P11_KIT_INCLUDE_DIR})
  endif()

  # The programs. Tests link quorumor_main into variants of the first.
  quorumor_library(main COLD SOURCES cli/main.cpp ${generated}/commit.cpp
    LINKS quorumor_cli)
  add_dependencies(quorumor_main quorumor_commit)
  quorumor_program(quorumor COLD SOURCES ${generated}/empty.cpp LINKS quorumor_main
    FIRST quorumor_wire quorumor_membership quorumor_core)
  set(cluster_libraries quorumor_wire quorumor_membership quorumor_core quorumor_world)  # what a simulated cluster runs
  quorumor_program(quorumor-sim COLD SOURCES ${generated}/empty.cpp LINKS quorumor_sim_main
    FIRST ${cluster_libraries} quorumor_sim quorumor_adversary)
  set_target_properties(quorumor quorumor-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
endif()

include(Install)
include(Portable)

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
