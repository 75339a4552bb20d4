find_package(CLI11 REQUIRED)
quorumor_room(cli COLD FOLDERS agent authority client cluster data keys manual dashboard root
  LINKS quorumor_cli_offline quorumor_agent CLI11::CLI11 PRIVATE_LINKS quorumor_cli_dashboard_page)
quorumor_room(cli COLD NAME lead FOLDERS lead LINKS quorumor_cli)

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

quorumor_room(cli COLD NAME command_line FOLDERS SOURCES command_line.cpp
  LINKS quorumor_cli quorumor_lead quorumor_cli_render)
quorumor_program(quorumor SOURCES main.cpp LINKS quorumor_command_line quorumor_build_info)

# For tests: the same program with the shared OpenSSL, so that LD_LIBRARY_PATH can select another version. The shared
# libraries come first on the linker's command line, so the archives add nothing.
if(QUORUMOR_TESTS AND QUORUMOR_STATIC)
  find_library(QUORUMOR_SHARED_SSL NAMES libssl.so)
  find_library(QUORUMOR_SHARED_CRYPTO NAMES libcrypto.so)
  mark_as_advanced(QUORUMOR_SHARED_SSL QUORUMOR_SHARED_CRYPTO)
  if(QUORUMOR_SHARED_SSL AND QUORUMOR_SHARED_CRYPTO)
    quorumor_program(quorumor_shared_tls SOURCES main.cpp LINKS quorumor_command_line quorumor_build_info)
    target_link_options(quorumor_shared_tls PRIVATE
      LINKER:--push-state,--no-as-needed,${QUORUMOR_SHARED_SSL},${QUORUMOR_SHARED_CRYPTO},--pop-state)
    set_target_properties(quorumor_shared_tls PROPERTIES OUTPUT_NAME quorumor
      RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/shared-tls)
  endif()
endif()
