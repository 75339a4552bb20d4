# Against an installed quorumor: cmake -S . -B build -DCMAKE_PREFIX_PATH=PREFIX
cmake_minimum_required(VERSION 4.4)
project(roster LANGUAGES C)

find_package(quorumor 0.1 REQUIRED COMPONENTS c)

add_executable(roster main.c)
target_link_libraries(roster PRIVATE quorumor::c)
