file(GLOB frames CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/frames/*.cpp)
quorumor_test(wire_frames COUNTS_MEMORY SOURCES ${frames} LINKS quorumor_wire LABELS slow)
file(GLOB messages CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/messages/*.cpp)
quorumor_test(wire_messages COUNTS_MEMORY SOURCES ${messages} LINKS quorumor_wire)

# The golden vector of a sealed first frame is what its generator writes today.
find_package(Python3 COMPONENTS Interpreter QUIET)
if(Python3_Interpreter_FOUND)
  add_test(NAME first_frame_vector
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/tests/vectors/generate_first_frame.py --check)
endif()
