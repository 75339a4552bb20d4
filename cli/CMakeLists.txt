find_package(CLI11 REQUIRED)
quorumor_room(cli COLD FOLDERS agent authority client cluster data keys manual dashboard
  LINKS quorumor_cli_offline quorumor_agent CLI11::CLI11 PRIVATE_LINKS quorumor_cli_dashboard_page)

# Only the program links the commit, so a new commit recompiles one line and relinks no test.
set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/commit.cpp)
add_custom_target(quorumor_commit BYPRODUCTS ${commit_source} VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUT=${commit_source} -P ${PROJECT_SOURCE_DIR}/cmake/Commit.cmake)
quorumor_room(cli COLD NAME build_info FOLDERS
  SOURCES build_info.cpp ${commit_source}
  PRIVATE_LINKS Boost::headers CapnProto::capnp Cares::cares CLI11::CLI11 fmt::fmt-header-only OpenSSL::Crypto
    Sodium::sodium spdlog::spdlog_header_only Toml::headers)
set_target_properties(quorumor_build_info PROPERTIES UNITY_BUILD OFF)
add_dependencies(quorumor_build_info quorumor_commit)
if(MaxMindDB_FOUND)
  target_compile_definitions(quorumor_build_info PRIVATE QUORUMOR_HAS_MAXMINDDB)
  target_link_libraries(quorumor_build_info PRIVATE MaxMindDB::MaxMindDB)
endif()

quorumor_room(cli COLD NAME command_line FOLDERS SOURCES command_line.cpp LINKS quorumor_cli)
quorumor_program(quorumor SOURCES main.cpp LINKS quorumor_command_line quorumor_build_info)
