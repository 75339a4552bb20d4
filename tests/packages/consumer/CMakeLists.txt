# A project that uses quorumor from inside a shared object. It finds an installed quorumor, or fetches GIT_URL.
cmake_minimum_required(VERSION 3.25)
project(consumer LANGUAGES CXX)

option(WITH_FUZZ "Also use quorumor::fuzz" ON)
if(WITH_FUZZ)
  enable_language(C)  # Cap'n Proto's package needs it
endif()

if(GIT_URL)
  include(FetchContent)
  FetchContent_Declare(quorumor GIT_REPOSITORY ${GIT_URL} GIT_TAG ${GIT_TAG})
  FetchContent_MakeAvailable(quorumor)
else()
  find_package(quorumor 0.1 REQUIRED)
endif()

add_library(plugin SHARED plugin.cpp)
target_link_libraries(plugin PRIVATE quorumor::quorumor)
target_link_options(plugin PRIVATE LINKER:--no-undefined)
add_executable(host host.cpp)
target_link_libraries(host PRIVATE plugin)

if(WITH_FUZZ)
  add_executable(simulated simulated.cpp)
  target_link_libraries(simulated PRIVATE quorumor::fuzz)
endif()
