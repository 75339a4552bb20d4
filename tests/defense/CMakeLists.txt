file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
quorumor_test(defense HOT SOURCES ${sources} LINKS quorumor_node_core)

# The bounds of all committees, computed again by another program.
add_executable(committee_table committee_table.cpp)
target_link_libraries(committee_table PRIVATE quorumor_defense_quorum)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME committees COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/committee_check.py
                                 $<TARGET_FILE:committee_table>)
set_tests_properties(committees PROPERTIES LABELS slow)

add_subdirectory(sampling)
