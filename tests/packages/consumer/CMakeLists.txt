# A project that uses quorumor from inside a shared object. It finds an installed quorumor, or fetches GIT_URL.
cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)

option(WITH_FUZZ "Also use quorumor::fuzz" ON)
if(WITH_FUZZ)
  enable_language(C)  # Cap'n Proto's package needs it
endif()

# This macro changes the layout of Asio's operations, and the library must not notice.
add_compile_definitions(BOOST_ASIO_ENABLE_HANDLER_TRACKING)

if(GIT_URL)
  include(FetchContent)
  FetchContent_Declare(quorumor GIT_REPOSITORY ${GIT_URL} GIT_TAG ${GIT_TAG})
  FetchContent_MakeAvailable(quorumor)
else()
  find_package(quorumor 0.1 REQUIRED)
endif()
if(WITH_FUZZ)
  find_package(CapnProto REQUIRED)  # as a project that uses it too
endif()

add_library(plugin SHARED plugin.cpp)
target_link_libraries(plugin PRIVATE quorumor::quorumor)
target_link_options(plugin PRIVATE LINKER:--no-undefined)
add_executable(host host.cpp)
target_link_libraries(host PRIVATE plugin)

if(WITH_FUZZ)
  add_executable(simulated simulated.cpp)
  target_link_libraries(simulated PRIVATE quorumor::fuzz)
  add_executable(with_asio EXCLUDE_FROM_ALL with_asio.cpp)
  target_link_libraries(with_asio PRIVATE quorumor::simulation)
endif()
