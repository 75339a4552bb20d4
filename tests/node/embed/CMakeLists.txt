quorumor_test(node_embed SOURCES events_test.cpp node_facade_test.cpp LINKS quorumor_node_embed)
target_compile_definitions(test_node_embed PRIVATE QUORUMOR_NODE_HEADER="${PROJECT_SOURCE_DIR}/include/quorumor/node.h")
quorumor_test(node_embed_admin SOURCES admin_socket_test.cpp LINKS quorumor_node_embed quorumor_cli)
