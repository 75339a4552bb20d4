quorumor_room(node/api COLD LINKS quorumor_node_io quorumor_json)
target_include_directories(quorumor_node_api PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
