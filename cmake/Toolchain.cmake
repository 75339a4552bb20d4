# Language, warnings, sanitizers: the same for every target of the project.
if((CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
   (CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR " quorumor needs g++ 16 or clang 22, not version ${CMAKE_CXX_COMPILER_VERSION}. Install one, and set CXX")
endif()
set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)  # the public headers need only C++20 and C99, so that users' programs keep their standard
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
endif()

if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  if(PROJECT_IS_TOP_LEVEL)
    set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
  elseif(NOT CMAKE_CXX_FLAGS MATCHES "(^| )-O")
    add_compile_options(-O2)  # only for our own targets; the build type belongs to the parent
  endif()
endif()

find_program(QUORUMOR_CCACHE ccache)
if(QUORUMOR_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Paths below the source directory are hashed as relative paths, so checkouts share one cache.
  # So do builds with and without -Werror: scripts/test also fails for a warning that the cache repeats.
  # Huge pages make the compiler faster.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_IGNOREOPTIONS=-Werror
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864 ${QUORUMOR_CCACHE})
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # g++ collects its garbage at twice this size (KiB). The generated code is the same.
  add_compile_options(--param=ggc-min-heapsize=524288)
endif()
add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}=.)
if(CMAKE_SIZEOF_VOID_P EQUAL 4)
  # Otherwise stat and readdir fail on file systems with 64-bit inode numbers.
  add_compile_definitions(_FILE_OFFSET_BITS=64)
endif()

include(Hardening)

if(CMAKE_BUILD_TYPE STREQUAL Release)
  set(cold_flags -Og)
elseif(QUORUMOR_SANITIZE)
  set(cold_flags -O0)
endif()
set(QUORUMOR_COLD_FLAGS "${cold_flags}" CACHE STRING "The optimisation of code that runs seldom")

add_library(quorumor_flags INTERFACE)
target_compile_features(quorumor_flags INTERFACE $<BUILD_INTERFACE:cxx_std_23>)
target_include_directories(quorumor_flags INTERFACE
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}> $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>)
# No fused multiply-add: thresholds must agree between nodes of different builds.
target_compile_options(quorumor_flags INTERFACE
  $<BUILD_INTERFACE:-Wall;-Wextra;-Wconversion;-Wshadow;-ffp-contract=off>)
if(QUORUMOR_WERROR)
  target_compile_options(quorumor_flags INTERFACE $<BUILD_INTERFACE:-Werror>)
endif()

if(QUORUMOR_SANITIZE)
  set(QUORUMOR_STATIC OFF)
  target_compile_options(quorumor_flags INTERFACE
    $<BUILD_INTERFACE:-fsanitize=${QUORUMOR_SANITIZE};-fno-omit-frame-pointer;-fno-sanitize-recover=all>)
  target_link_options(quorumor_flags INTERFACE $<BUILD_INTERFACE:-fsanitize=${QUORUMOR_SANITIZE}>)
  if(QUORUMOR_SANITIZE MATCHES thread AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # Asio uses fences, which g++'s TSan does not model; it warns in every unit.
    target_compile_options(quorumor_flags INTERFACE $<BUILD_INTERFACE:-Wno-tsan>)
  endif()
else()
  string(REPLACE "-O3" "-O2" CMAKE_CXX_FLAGS_RELEASE "${CMAKE_CXX_FLAGS_RELEASE}")
  string(APPEND CMAKE_CXX_FLAGS_RELEASE " -ffunction-sections -fdata-sections")
  add_link_options($<$<CONFIG:Release>:-Wl,--gc-sections>)
endif()
