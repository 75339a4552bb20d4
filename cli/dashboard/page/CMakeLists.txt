# The page's files become one generated source, so a change to them recompiles nothing else.
file(GLOB page_files CONFIGURE_DEPENDS *.html *.css *.js *.svg)
set(page_source ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp)
add_custom_command(OUTPUT ${page_source} DEPENDS ${page_files} embed.cmake VERBATIM
  COMMAND ${CMAKE_COMMAND} "-DFILES=${page_files}" -DOUT=${page_source} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake)
quorumor_room(cli/dashboard/page COLD SOURCES ${page_source})
set_target_properties(quorumor_cli_dashboard_page PROPERTIES UNITY_BUILD OFF)
