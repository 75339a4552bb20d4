# What `cmake --install` puts where: the programs with their man pages and completions, the public headers, the
# libraries, and a CMake package with four targets for users: quorumor::quorumor, quorumor::c for the C interface,
# quorumor::simulation for their tests, and quorumor::fuzz for their fuzz targets.
include(CMakePackageConfigHelpers)

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/quorumor)

# What a target links of ours, itself included. Tools (the agent, the command line, quorumor-sim) stay out: they would
# make an embedding program's package need their libraries too.
function(quorumor_closure target result)
  set(found ${${result}})
  if(NOT target IN_LIST found)
    list(APPEND found ${target})
    get_target_property(links ${target} LINK_LIBRARIES)
    get_target_property(type ${target} TYPE)
    if(type STREQUAL INTERFACE_LIBRARY)
      get_target_property(links ${target} INTERFACE_LINK_LIBRARIES)
    endif()
    foreach(link IN LISTS links)
      if(link MATCHES "^quorumor_" AND TARGET ${link})
        quorumor_closure(${link} found)
      endif()
    endforeach()
  endif()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# The files of our static libraries that a target links, itself included.
function(quorumor_archives root result)
  set(targets "")
  quorumor_closure(${root} targets)
  set(archives "")
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    if(type STREQUAL STATIC_LIBRARY)
      list(APPEND archives $<TARGET_FILE:${target}>)
    endif()
  endforeach()
  set(${result} ${archives} PARENT_SCOPE)
endfunction()

include(CLibrary)

# What the C++ targets pass on to a program.
target_compile_features(quorumor_embed INTERFACE cxx_std_20)
target_include_directories(quorumor_embed INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>)

set(quorumor_targets "")
if(QUORUMOR_SHARED)
  include(SharedLibrary)
else()
  add_library(quorumor_quorumor INTERFACE)
  target_link_libraries(quorumor_quorumor INTERFACE quorumor_embed)
  quorumor_closure(quorumor_quorumor quorumor_targets)
endif()
add_library(quorumor::quorumor ALIAS quorumor_quorumor)
set_target_properties(quorumor_quorumor PROPERTIES EXPORT_NAME quorumor)
set_target_properties(quorumor_flags PROPERTIES EXPORT_NAME flags)
add_library(quorumor::simulation ALIAS quorumor_simulation)
add_library(quorumor::fuzz ALIAS quorumor_fuzz)

quorumor_closure(quorumor_fuzz quorumor_targets)

install(TARGETS ${quorumor_targets} EXPORT quorumorTargets
  ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT development
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(DIRECTORY include/quorumor DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT development
  FILES_MATCHING PATTERN "*.h")
install(EXPORT quorumorTargets NAMESPACE quorumor:: DESTINATION ${package_dir} COMPONENT development)

configure_package_config_file(${CMAKE_CURRENT_LIST_DIR}/quorumorConfig.cmake.in
  ${PROJECT_BINARY_DIR}/quorumorConfig.cmake INSTALL_DESTINATION ${package_dir})
# A release only adds, so it satisfies a request for any earlier one.
write_basic_package_version_file(${PROJECT_BINARY_DIR}/quorumorConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES
  ${PROJECT_BINARY_DIR}/quorumorConfig.cmake
  ${PROJECT_BINARY_DIR}/quorumorConfigVersion.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindSodium.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindCares.cmake
  DESTINATION ${package_dir} COMPONENT development)

if(NOT QUORUMOR_PROGRAMS)
  return()
endif()

install(FILES examples/agent.toml DESTINATION ${CMAKE_INSTALL_DATADIR}/quorumor/examples COMPONENT runtime)
install(FILES packaging/systemd/agent.toml DESTINATION ${CMAKE_INSTALL_DATADIR}/quorumor COMPONENT runtime)
install(TARGETS quorumor RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT runtime)
# OPTIONAL, here and below: a build of only the agent and the libraries can still be installed.
install(TARGETS quorumor-sim RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT runtime OPTIONAL)

# Everything that `cmake --install` needs, without the tests.
add_custom_target(quorumor_installed)
add_dependencies(quorumor_installed quorumor quorumor-sim quorumor_quorumor quorumor_c quorumor_embed quorumor_fuzz)

# Each program writes its own man pages and completions, so a cross build has none.
if(NOT CMAKE_CROSSCOMPILING)
  set(manual ${PROJECT_BINARY_DIR}/manual)
  add_custom_command(OUTPUT ${manual}.stamp VERBATIM
    DEPENDS quorumor quorumor-sim ${CMAKE_CURRENT_LIST_DIR}/Manual.cmake
    COMMAND ${CMAKE_COMMAND} -DOUT=${manual} "-DPROGRAMS=$<TARGET_FILE:quorumor>;$<TARGET_FILE:quorumor-sim>"
      -P ${CMAKE_CURRENT_LIST_DIR}/Manual.cmake)
  add_custom_target(quorumor_manual ALL DEPENDS ${manual}.stamp)
  add_dependencies(quorumor_installed quorumor_manual)
  install(DIRECTORY ${manual}/man/ DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT runtime OPTIONAL)
  install(DIRECTORY ${manual}/share/ DESTINATION ${CMAKE_INSTALL_DATADIR} COMPONENT runtime OPTIONAL)
endif()
