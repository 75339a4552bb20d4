# Against an installed quorumor: cmake -S . -B build -DCMAKE_PREFIX_PATH=PREFIX
cmake_minimum_required(VERSION 4.4)
# C as well as CXX: Cap'n Proto's package looks for libatomic with the C compiler.
project(cache LANGUAGES C CXX)

find_package(quorumor REQUIRED COMPONENTS simulation)
find_package(Boost 1.81 REQUIRED)

add_executable(cache main.cpp)
target_link_libraries(cache PRIVATE quorumor::quorumor Boost::headers)

add_executable(cache_test test.cpp)
target_link_libraries(cache_test PRIVATE quorumor::simulation Boost::headers)
