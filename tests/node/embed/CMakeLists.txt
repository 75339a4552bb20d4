quorumor_test(node_embed SOURCES events_test.cpp node_facade_test.cpp LINKS quorumor_node_embed)
target_compile_definitions(test_node_embed PRIVATE QUORUMOR_NODE_HEADER="${PROJECT_SOURCE_DIR}/include/quorumor/node.h")
quorumor_test(node_embed_admin SOURCES admin_socket_test.cpp LINKS quorumor_node_embed quorumor_cli)
quorumor_test(node_embed_data SOURCES data_test.cpp LINKS quorumor_node_embed)

add_executable(example_registry ${PROJECT_SOURCE_DIR}/examples/registry/main.cpp)
quorumor_unoptimised(example_registry)
target_link_libraries(example_registry PRIVATE quorumor_node_embed)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME e2e_registry COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tests/e2e/registry.py
                                   $<TARGET_FILE:quorumor> $<TARGET_FILE:example_registry>)
set_tests_properties(e2e_registry PROPERTIES LABELS e2e TIMEOUT 600)

add_executable(example_leader ${PROJECT_SOURCE_DIR}/examples/leader/main.cpp)
quorumor_unoptimised(example_leader)
target_link_libraries(example_leader PRIVATE quorumor_node_embed)
add_test(NAME e2e_leader COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tests/e2e/leader.py
                                 $<TARGET_FILE:quorumor> $<TARGET_FILE:example_leader>)
set_tests_properties(e2e_leader PROPERTIES LABELS e2e TIMEOUT 600)
