# Against an installed quorumor: cmake -S . -B build -DCMAKE_CXX_COMPILER=clang++-22 -DCMAKE_PREFIX_PATH=PREFIX
cmake_minimum_required(VERSION 4.4)
# C as well as CXX: Cap'n Proto's package looks for libatomic with the C compiler.
project(balancer LANGUAGES C CXX)

find_package(quorumor 0.1 REQUIRED)

add_executable(fuzz_balancer balancer.cpp)
target_link_libraries(fuzz_balancer PRIVATE quorumor::fuzz)
target_compile_options(fuzz_balancer PRIVATE -g -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all)
target_link_options(fuzz_balancer PRIVATE -fsanitize=fuzzer,address,undefined)
