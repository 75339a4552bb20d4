# A service needs its own folder, and two lines in node/core/service_list.cpp. This adds those lines to a copy of the
# list, which programs link in place of the original.
set(original ${PROJECT_SOURCE_DIR}/node/core/service_list.cpp)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${original})
file(READ ${original} list)
set(headers greeting/greeting.h recorder.h)
set(classes Greeting Recorder)
foreach(header class IN ZIP_LISTS headers classes)
  string(PREPEND list "#include \"services/example/${header}\"\n")
  string(REPLACE "  };" "      &${class}::kDeclaration,\n  };" list "${list}")
endforeach()
file(CONFIGURE OUTPUT service_list.cpp CONTENT "${list}" @ONLY)
add_library(example_services OBJECT)
quorumor_compile(example_services COLD SOURCES ${CMAKE_CURRENT_BINARY_DIR}/service_list.cpp LINKS quorumor_core)
target_include_directories(example_services PRIVATE ${PROJECT_SOURCE_DIR}/tests)

quorumor_unit_test(services_example *.cpp)
quorumor_test_program(example LINKS example_services quorumor_test_labs)

# The `quorumor` program with these services and no other change.
quorumor_program(quorumor_with_examples COLD LINKS example_services quorumor_main)
add_dependencies(unit_tests quorumor_with_examples)
quorumor_command_test(services_example_command COMMAND command_test.py $<TARGET_FILE:quorumor_with_examples>)
