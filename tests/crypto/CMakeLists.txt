quorumor_sources(sources ${CMAKE_CURRENT_SOURCE_DIR})
quorumor_test(crypto SOURCES ${sources} LINKS quorumor_crypto Sodium::sodium)

# The golden vectors are what their generator writes today.
find_package(Python3 COMPONENTS Interpreter QUIET)
if(Python3_Interpreter_FOUND)
  add_test(NAME crypto_vectors
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/tests/vectors/generate_crypto.py --check)
endif()
