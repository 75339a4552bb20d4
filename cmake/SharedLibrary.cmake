# libquorumor.so: the library behind quorumor/node.h, linked from the same objects as the programs. It exports only the
# public API, so its Boost and Cap'n Proto code cannot collide with a program's own.
if(QUORUMOR_STATIC)
  message(FATAL_ERROR "QUORUMOR_SHARED needs -DQUORUMOR_STATIC=OFF: the distribution's archives are not position-independent")
endif()

# Raise this when a struct or the virtual functions of quorumor/node.h differ from the last released library, and
# rename the package in packaging/debian.
set(quorumor_abi 5)

add_library(quorumor_quorumor SHARED ${generated}/empty.cpp)
target_link_libraries(quorumor_quorumor PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,quorumor_embed>)
target_link_options(quorumor_quorumor PRIVATE
  LINKER:--no-undefined,--as-needed,--version-script=${CMAKE_CURRENT_LIST_DIR}/exports.map)
target_compile_features(quorumor_quorumor INTERFACE cxx_std_20)
target_include_directories(quorumor_quorumor INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>)
set_target_properties(quorumor_quorumor PROPERTIES
  OUTPUT_NAME quorumor SOVERSION ${quorumor_abi} VERSION ${quorumor_abi}.${PROJECT_VERSION}
  LINK_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/exports.map)

install(TARGETS quorumor_quorumor EXPORT quorumorSharedTargets
  LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT runtime NAMELINK_COMPONENT development
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(EXPORT quorumorSharedTargets NAMESPACE quorumor:: DESTINATION ${package_dir} COMPONENT development)

# Paths are relative to the file, so that the tarball works wherever it is unpacked.
file(RELATIVE_PATH pc_to_headers ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_FULL_INCLUDEDIR})
configure_file(${CMAKE_CURRENT_LIST_DIR}/quorumor.pc.in ${PROJECT_BINARY_DIR}/quorumor.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/quorumor.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)
