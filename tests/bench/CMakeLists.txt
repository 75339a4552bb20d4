find_package(benchmark REQUIRED)
find_package(doctest REQUIRED)
quorumor_program(quorumor-bench SOURCES core_bench.cpp defense_bench.cpp ../support/labs/fixture.cpp main.cpp
  views_bench.cpp wire_bench.cpp
  LINKS quorumor_sim_world benchmark::benchmark)
target_include_directories(quorumor-bench PRIVATE ${PROJECT_SOURCE_DIR}/tests)
quorumor_program(quorumor-datagrams SOURCES datagrams/main.cpp datagrams/worst.cpp ../support/labs/fixture.cpp LINKS quorumor_sim_world)
target_include_directories(quorumor-datagrams PRIVATE ${PROJECT_SOURCE_DIR}/tests ${CMAKE_CURRENT_SOURCE_DIR})
quorumor_program(quorumor-scale SOURCES scale/main.cpp LINKS quorumor_sim_world quorumor_sim_memo)
quorumor_program(quorumor-insider SOURCES insider/main.cpp LINKS quorumor_sim_world quorumor_node_io)
quorumor_program(quorumor-syncs SOURCES syncs/main.cpp LINKS quorumor_sim_world doctest::doctest)
target_include_directories(quorumor-syncs PRIVATE ${PROJECT_SOURCE_DIR}/tests)
quorumor_program(quorumor-crowd SOURCES crowd/crowd.cpp crowd/datagrams.cpp crowd/main.cpp crowd/session.cpp crowd/sockets.cpp
  LINKS quorumor_node_io quorumor_pki)
target_include_directories(quorumor-crowd PRIVATE ${PROJECT_SOURCE_DIR}/tests)
set_source_files_properties(crowd/sockets.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(TARGET products)
  add_dependencies(products quorumor-crowd)
endif()
