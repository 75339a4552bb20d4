set(CAPNPC_SRC_PREFIX ${CMAKE_CURRENT_SOURCE_DIR})
set(CAPNPC_OUTPUT_DIR ${CMAKE_CURRENT_BINARY_DIR}/schema)
file(MAKE_DIRECTORY ${CAPNPC_OUTPUT_DIR})
capnp_generate_cpp(schema_sources schema_headers quorumor.capnp)
# The generated code is a library of its own: our warnings do not apply to it.
add_library(quorumor_schema STATIC ${schema_sources})
set_target_properties(quorumor_schema PROPERTIES EXPORT_NAME schema)
target_compile_features(quorumor_schema PUBLIC cxx_std_20)
target_include_directories(quorumor_schema SYSTEM PUBLIC $<BUILD_INTERFACE:${CAPNPC_OUTPUT_DIR}>)
target_link_libraries(quorumor_schema PUBLIC CapnProto::capnp)
set_property(GLOBAL APPEND PROPERTY QUORUMOR_ROOM_TARGETS quorumor_schema)

quorumor_room(wire LINKS quorumor_crypto PRIVATE_LINKS quorumor_schema)
