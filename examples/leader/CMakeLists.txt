# Against an installed quorumor: cmake -S . -B build -DCMAKE_PREFIX_PATH=PREFIX
cmake_minimum_required(VERSION 4.4)
# C as well as CXX: Cap'n Proto's package looks for libatomic with the C compiler.
project(leader LANGUAGES C CXX)

find_package(quorumor 0.1 REQUIRED)

add_executable(leader main.cpp)
target_link_libraries(leader PRIVATE quorumor::quorumor)
