find_package(CLI11 REQUIRED)
quorumor_room(node/cli COLD
  SOURCES admin_client.cpp admin_views.cpp agent_command.cpp asking.cpp audit_command.cpp check_view.cpp client_commands.cpp
    config_command.cpp debug_command.cpp dev_cluster.cpp dev_command.cpp doctor_command.cpp embedded_node.cpp
    http_response.cpp join_command.cpp json_fields.cpp key_commands.cpp members_command.cpp members_view.cpp order_commands.cpp
    peers_view.cpp query_command.cpp rotation.cpp sync_command.cpp watch_commands.cpp why_view.cpp
    command_tree.cpp completion.cpp man_page.cpp manual_commands.cpp
  LINKS quorumor_node_tool quorumor_node_agent CLI11::CLI11)

# Only the program links the commit, so a new commit recompiles one line and relinks no test.
set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/commit.cpp)
add_custom_target(quorumor_commit BYPRODUCTS ${commit_source} VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUT=${commit_source} -P ${PROJECT_SOURCE_DIR}/cmake/Commit.cmake)
quorumor_room(node/cli COLD NAME node_build_info
  SOURCES build_info.cpp ${commit_source}
  PRIVATE_LINKS Boost::headers CapnProto::capnp Cares::cares CLI11::CLI11 fmt::fmt-header-only OpenSSL::Crypto
    Sodium::sodium spdlog::spdlog_header_only Toml::headers)
set_target_properties(quorumor_node_build_info PROPERTIES UNITY_BUILD OFF)
add_dependencies(quorumor_node_build_info quorumor_commit)
if(MaxMindDB_FOUND)
  target_compile_definitions(quorumor_node_build_info PRIVATE QUORUMOR_HAS_MAXMINDDB)
  target_link_libraries(quorumor_node_build_info PRIVATE MaxMindDB::MaxMindDB)
endif()

quorumor_program(quorumor SOURCES main.cpp LINKS quorumor_node_cli quorumor_node_build_info)
