file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
quorumor_test(node_disk SOURCES ${sources} LINKS quorumor_node_tool LABELS slow)
