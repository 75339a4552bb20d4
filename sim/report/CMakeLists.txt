# The page's text is part of the program.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/page.html.in)
file(READ page.html.in PAGE)
configure_file(page_template.cpp.in ${CMAKE_CURRENT_BINARY_DIR}/page_template.cpp)
quorumor_room(sim/report COLD SOURCES ${CMAKE_CURRENT_BINARY_DIR}/page_template.cpp LINKS quorumor_sim_measure
  PRIVATE_LINKS quorumor_json)
