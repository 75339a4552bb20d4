# libquorumor-c.so: the library behind quorumor/quorumor.h. It is shared in every build, because other languages load it
# at run time, and it exports only the versioned symbols of bindings/c/exports.map.
set(c_exports ${PROJECT_SOURCE_DIR}/bindings/c/exports.map)

add_library(quorumor_c SHARED ${generated}/empty.cpp)
add_library(quorumor::c ALIAS quorumor_c)

if(QUORUMOR_STATIC)
  # Our targets would add the distribution's archives, which are not position-independent. So this names
  # their files, and the shared libraries.
  quorumor_archives(quorumor_embed c_archives)
  add_dependencies(quorumor_c quorumor_bindings)
  target_link_libraries(quorumor_c PRIVATE
    -Wl,--whole-archive $<TARGET_FILE:quorumor_bindings> -Wl,--no-whole-archive
    -Wl,--start-group ${c_archives} -Wl,--end-group -lcapnp -lkj -lssl -lcrypto -lsodium -lcares Threads::Threads)
else()
  target_link_libraries(quorumor_c PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,quorumor_bindings>)
endif()
# nodelete: a node's thread may outlive the handle, so dlclose must not unmap its code.
target_link_options(quorumor_c PRIVATE LINKER:--as-needed,-z,nodelete,--version-script=${c_exports})
if(NOT QUORUMOR_SANITIZE AND NOT QUORUMOR_FUZZ)  # otherwise the program provides the instrumentation's runtime
  target_link_options(quorumor_c PRIVATE LINKER:--no-undefined)
endif()
target_include_directories(quorumor_c INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>)
set_target_properties(quorumor_c PROPERTIES
  OUTPUT_NAME quorumor-c EXPORT_NAME c SOVERSION 0 VERSION 0.${PROJECT_VERSION_MINOR}.${PROJECT_VERSION_PATCH}
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib LINK_DEPENDS ${c_exports})

install(TARGETS quorumor_c EXPORT quorumorCTargets
  LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT runtime NAMELINK_COMPONENT development
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(EXPORT quorumorCTargets NAMESPACE quorumor:: DESTINATION ${package_dir} COMPONENT development)

# Paths are relative to the file, so that the tarball works wherever it is unpacked.
file(RELATIVE_PATH pc_to_headers ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_FULL_INCLUDEDIR})
configure_file(${CMAKE_CURRENT_LIST_DIR}/quorumor-c.pc.in ${PROJECT_BINARY_DIR}/quorumor-c.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/quorumor-c.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)
