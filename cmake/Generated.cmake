# Sources that the build writes. CMakeLists.txt adds each to its library.
set(generated ${PROJECT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})

# The wire schema. It is a library of its own, because our warnings do not apply to it.
set(CAPNPC_SRC_PREFIX ${PROJECT_SOURCE_DIR}/wire)
set(CAPNPC_OUTPUT_DIR ${generated})
capnp_generate_cpp(schema_sources schema_headers wire/quorumor.capnp)
add_library(quorumor_schema STATIC ${schema_sources})
set_target_properties(quorumor_schema PROPERTIES EXPORT_NAME schema)
target_include_directories(quorumor_schema SYSTEM PUBLIC $<BUILD_INTERFACE:${generated}>)
target_compile_options(quorumor_schema PRIVATE -include ${PROJECT_SOURCE_DIR}/wire/old_capnp.h)
target_link_libraries(quorumor_schema PUBLIC CapnProto::capnp)

# CMake wants a source file also for a target whose code all comes from archives.
file(CONFIGURE OUTPUT ${generated}/empty.cpp CONTENT "")

if(NOT QUORUMOR_PROGRAMS)
  return()
endif()

# The commit. Only the program links it, so a new commit recompiles one line and relinks no test.
add_custom_target(quorumor_commit BYPRODUCTS ${generated}/commit.cpp VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUT=${generated}/commit.cpp
    -P ${CMAKE_CURRENT_LIST_DIR}/Commit.cmake)

include(EmbedPage)

# The simulator's scenarios, as raw strings.
file(GLOB_RECURSE scenarios RELATIVE ${PROJECT_SOURCE_DIR}/sim/scenarios CONFIGURE_DEPENDS sim/scenarios/*.toml)
set(BUILT_INS "")
foreach(file IN LISTS scenarios)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS sim/scenarios/${file})
  file(READ sim/scenarios/${file} text)
  string(REGEX REPLACE "\\.toml$" "" name ${file})
  string(APPEND BUILT_INS "    {\"${name}\", R\"__toml__(${text})__toml__\"},\n")
endforeach()
configure_file(sim/cli/built_in.cpp.in ${generated}/scenarios.cpp @ONLY)

# The page of the simulator's report.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS sim/report/page.html.in)
file(READ sim/report/page.html.in PAGE)
configure_file(sim/report/page_template.cpp.in ${generated}/report_page.cpp)
