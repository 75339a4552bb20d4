# A service needs its own folder, two lines in node/core/service_list.cpp, and a link from node/core if it is a library.
# This adds those two lines to a copy of the list, which a program links in place of the original.
function(quorumor_service_list name)
  set(original ${PROJECT_SOURCE_DIR}/node/core/service_list.cpp)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${original})
  file(READ ${original} list)
  while(ARGN)
    list(POP_FRONT ARGN header class)
    string(PREPEND list "#include \"services/example/${header}\"\n")
    string(REPLACE "  };" "      &${class}::kDeclaration,\n  };" list "${list}")
  endwhile()
  file(CONFIGURE OUTPUT ${name}.cpp CONTENT "${list}" @ONLY)
  add_library(${name} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
  quorumor_unoptimised(${name})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  target_link_libraries(${name} PUBLIC quorumor_node_core)
endfunction()

quorumor_service_list(example_services greeting/greeting.h Greeting recorder.h Recorder)
quorumor_test(services_example LINKS example_services quorumor_test_labs)

# The `quorumor` program with these services and no other change.
add_executable(quorumor_with_examples ${PROJECT_SOURCE_DIR}/cli/main.cpp)
quorumor_unoptimised(quorumor_with_examples)
target_link_libraries(quorumor_with_examples PRIVATE example_services quorumor_command_line quorumor_build_info)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME services_example_command COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/command_test.py
                                               $<TARGET_FILE:quorumor_with_examples>)
