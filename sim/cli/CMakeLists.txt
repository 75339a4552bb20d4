# The scenarios that come with the program are part of it: sim/scenarios/*.toml as raw strings.
file(GLOB_RECURSE scenarios RELATIVE ${PROJECT_SOURCE_DIR}/sim/scenarios CONFIGURE_DEPENDS
  ${PROJECT_SOURCE_DIR}/sim/scenarios/*.toml)
list(SORT scenarios)
set(BUILT_INS "")
foreach(file ${scenarios})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/sim/scenarios/${file})
  file(READ ${PROJECT_SOURCE_DIR}/sim/scenarios/${file} text)
  string(REGEX REPLACE "\\.toml$" "" name ${file})
  string(APPEND BUILT_INS "    {\"${name}\", R\"__toml__(${text})__toml__\"},\n")
endforeach()
configure_file(built_in.cpp.in ${CMAKE_CURRENT_BINARY_DIR}/built_in.cpp @ONLY)

quorumor_room(sim/cli COLD SOURCES ${CMAKE_CURRENT_BINARY_DIR}/built_in.cpp LINKS quorumor_sim_run quorumor_sim_report
  quorumor_cli quorumor_sim_memo quorumor_sim_rounds quorumor_sim_sampling Threads::Threads)
quorumor_program(quorumor-sim SOURCES main.cpp LINKS quorumor_sim_cli)
