find_package(Python3 REQUIRED COMPONENTS Interpreter)

# A program in C99 that uses only the shared library.
function(quorumor_c_program name source)
  add_executable(${name} ${source})
  set_target_properties(${name} PROPERTIES C_STANDARD 99 C_STANDARD_REQUIRED ON C_EXTENSIONS OFF QUORUMOR_UNFUZZED ON)
  target_compile_options(${name} PRIVATE -Wpedantic)
  target_link_libraries(${name} PRIVATE quorumor_c quorumor_flags Threads::Threads)
  if(QUORUMOR_SANITIZE)  # the library needs the C++ parts of the sanitizers' runtime
    set_target_properties(${name} PROPERTIES LINKER_LANGUAGE CXX)
  endif()
endfunction()
quorumor_c_program(c_cycles cycles.c)
quorumor_c_program(c_interface interface.c)

function(quorumor_bindings_test name script)
  add_test(NAME ${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_BINARY_DIR} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS e2e TIMEOUT 600 SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e)
endfunction()
quorumor_bindings_test(c_cycles c_test.py Cycles)
quorumor_bindings_test(c_interface c_test.py Interface)
if(NOT QUORUMOR_SANITIZE)  # other programs cannot load a sanitized library
  quorumor_bindings_test(c_symbols c_test.py Symbols)
  quorumor_bindings_test(c_example c_test.py Example)
  quorumor_bindings_test(python_package python_test.py Package)
  quorumor_bindings_test(python_from_source python_test.py FromSource)
  set_tests_properties(python_from_source PROPERTIES LABELS "e2e;full" TIMEOUT 3600 PROCESSORS 4)
  quorumor_bindings_test(go_module go_test.py)
endif()

quorumor_test(node_embed_polled SOURCES polled_test.cpp LINKS quorumor_node_embed)
