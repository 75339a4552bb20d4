# Programs in C99 that use only the shared library.
foreach(name cycles interface operations)
  add_executable(c_${name} ${name}.c)
  set_target_properties(c_${name} PROPERTIES C_STANDARD 99 C_STANDARD_REQUIRED ON C_EXTENSIONS OFF)
  target_compile_options(c_${name} PRIVATE -Wpedantic)
  target_link_libraries(c_${name} PRIVATE quorumor_c quorumor_flags Threads::Threads)
  if(QUORUMOR_SANITIZE)  # the library needs the C++ parts of the sanitizers' runtime
    set_target_properties(c_${name} PROPERTIES LINKER_LANGUAGE CXX)
  endif()
  add_dependencies(products c_${name})
endforeach()

# quorumor_bindings_test(<name> <script> <its class of tests> [<option of quorumor_command_test>...])
function(quorumor_bindings_test name script class)
  quorumor_command_test(${name} LABELS e2e ${ARGN}
    COMMAND ${PROJECT_SOURCE_DIR}/tests/e2e/run ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_BINARY_DIR} ${class})
endfunction()
quorumor_bindings_test(c_cycles c_test.py Cycles)
quorumor_bindings_test(c_interface c_test.py Interface LABELS main)
if(NOT QUORUMOR_SANITIZE)  # other programs cannot load a sanitized library
  quorumor_bindings_test(c_symbols c_test.py Symbols LABELS main)
  quorumor_bindings_test(c_example c_test.py Example)
  quorumor_bindings_test(python_package python_test.py Package COST 60)
  quorumor_bindings_test(python_from_source python_test.py FromSource LABELS full TIMEOUT 3600)
  set_tests_properties(python_from_source PROPERTIES PROCESSORS 4)
  quorumor_bindings_test(go_module go_test.py "" COST 60)
endif()
