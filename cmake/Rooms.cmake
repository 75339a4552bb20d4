# quorumor_room(<dir> [COLD] [NAME <target suffix>] [FOLDERS ...] [SOURCES ...] [LINKS ...] [PRIVATE_LINKS ...])
#
# A room consists of the files under <dir>, or under its FOLDERS alone, and of further SOURCES. A main.cpp is left out,
# and so is a folder with a CMakeLists.txt of its own.
#
# COLD: the room's code runs seldom. It is optimised less, and with sanitizers not at all: that takes most of the
# compiler's time.
#
# One library a room: target quorumor_<name>. Its headers are reachable as "<dir>/file.h", but only by targets
# that link it: each room is staged behind an include directory of its own, so a wrong include fails to build.
#
# The units of a room are compiled together, at most QUORUMOR_UNITY at once: most of a unit's time goes to headers.
# So a name in an anonymous namespace is unique in its room. 0 compiles each unit alone.
# With g++, which is slower on headers and is not used for quick rebuilds, a room compiles twice as many at once.
set(QUORUMOR_UNOPTIMISED "^$" CACHE STRING "Further rooms that are not optimised, as a regular expression")
set(QUORUMOR_BARELY_OPTIMISED "^$" CACHE STRING "COLD rooms that get -Og instead of -O1, as a regular expression")
set(QUORUMOR_UNITY 16 CACHE STRING "How many source files are compiled as one; 0: each alone")
function(quorumor_together target)
  if(QUORUMOR_UNITY GREATER 0)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${QUORUMOR_UNITY})
  endif()
endfunction()

# Appends the source files under <folder> to <list>.
function(quorumor_sources list folder)
  file(GLOB_RECURSE found CONFIGURE_DEPENDS RELATIVE ${folder} ${folder}/*.cpp)
  file(GLOB others RELATIVE ${folder} ${folder}/*/CMakeLists.txt)
  list(TRANSFORM others REPLACE CMakeLists.txt "")
  foreach(other IN LISTS others ITEMS main.cpp)
    list(FILTER found EXCLUDE REGEX "^${other}")
  endforeach()
  list(TRANSFORM found PREPEND ${folder}/)
  set(${list} ${${list}} ${found} PARENT_SCOPE)
endfunction()

# Adds every CMakeLists.txt under the given top-level folders, lowest layer first.
function(quorumor_layers)
  set(higher_layers ${ARGN})
  foreach(layer IN LISTS ARGN)
    list(POP_FRONT higher_layers)
    file(GLOB_RECURSE lists CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${layer}/CMakeLists.txt)
    foreach(list IN LISTS lists)
      get_filename_component(folder ${list} DIRECTORY)
      add_subdirectory(${folder})
    endforeach()
  endforeach()
endfunction()

function(quorumor_room dir)
  cmake_parse_arguments(ROOM "COLD" "NAME" "FOLDERS;SOURCES;LINKS;PRIVATE_LINKS" ${ARGN})
  if(NOT ROOM_NAME)
    string(REPLACE "/" "_" ROOM_NAME ${dir})
  endif()
  foreach(higher IN LISTS higher_layers)
    if(";${ROOM_LINKS};${ROOM_PRIVATE_LINKS};" MATCHES ";quorumor(_|::)${higher}[_;]")
      message(FATAL_ERROR "${dir} links ${higher}/, which is a higher layer; declare an interface in ${dir} instead")
    endif()
  endforeach()
  set(stage ${CMAKE_BINARY_DIR}/rooms/${ROOM_NAME})
  set(folders ${dir})
  if(ROOM_FOLDERS OR FOLDERS IN_LIST ROOM_KEYWORDS_MISSING_VALUES)
    list(TRANSFORM ROOM_FOLDERS PREPEND ${dir}/ OUTPUT_VARIABLE folders)
  endif()
  foreach(folder IN LISTS folders)
    quorumor_sources(ROOM_SOURCES ${PROJECT_SOURCE_DIR}/${folder})
  endforeach()
  get_filename_component(parent ${stage}/${dir} DIRECTORY)
  file(MAKE_DIRECTORY ${parent})
  file(CREATE_LINK ${PROJECT_SOURCE_DIR}/${dir} ${stage}/${dir} SYMBOLIC)

  set(target quorumor_${ROOM_NAME})
  set(reach PUBLIC)
  if(ROOM_SOURCES)
    add_library(${target} STATIC ${ROOM_SOURCES})
    quorumor_together(${target})
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
      math(EXPR batch "2 * ${QUORUMOR_UNITY}")
      set_target_properties(${target} PROPERTIES UNITY_BUILD_BATCH_SIZE ${batch})
    endif()
    if(NOT dir MATCHES "${QUORUMOR_FUZZED}")
      set_target_properties(${target} PROPERTIES QUORUMOR_UNFUZZED ON)
    elseif(dir MATCHES "${QUORUMOR_FUZZ_EDGES_ONLY}")
      # Operands help a fuzzer to get through a decoder. These rooms mostly compare times and counts that are in no input.
      target_compile_options(${target} PRIVATE -fno-sanitize-coverage=trace-cmp)
    endif()
    if((QUORUMOR_SANITIZE AND ROOM_COLD) OR dir MATCHES "${QUORUMOR_UNOPTIMISED}")
      quorumor_unoptimised(${target})
    elseif(ROOM_COLD AND dir MATCHES "${QUORUMOR_BARELY_OPTIMISED}")
      target_compile_options(${target} PRIVATE -Og)
    elseif(ROOM_COLD AND CMAKE_BUILD_TYPE STREQUAL Release)
      target_compile_options(${target} PRIVATE -O1)
    endif()
  else()  # headers alone
    add_library(${target} INTERFACE)
    set(reach INTERFACE)
  endif()
  add_library(quorumor::${ROOM_NAME} ALIAS ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${ROOM_NAME})
  target_include_directories(${target} ${reach} $<BUILD_INTERFACE:${stage}>)
  target_link_libraries(${target} ${reach} quorumor_flags ${ROOM_LINKS})
  if(ROOM_PRIVATE_LINKS)
    target_link_libraries(${target} PRIVATE ${ROOM_PRIVATE_LINKS})
  endif()
  set_property(GLOBAL APPEND PROPERTY QUORUMOR_ROOM_TARGETS ${target})
endfunction()

# A program of the project; links the C++ runtime statically where QUORUMOR_STATIC holds.
function(quorumor_program name)
  cmake_parse_arguments(PROGRAM "" "" "SOURCES;LINKS" ${ARGN})
  add_executable(${name} ${PROGRAM_SOURCES})
  quorumor_together(${name})
  target_link_libraries(${name} PRIVATE ${PROGRAM_LINKS})
  # spdlog's package names the shared libfmt, which the programs do not use.
  target_link_options(${name} PRIVATE LINKER:--as-needed)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(QUORUMOR_SANITIZE)  # as a COLD room
    quorumor_unoptimised(${name})
  elseif(folder AND folder MATCHES "${QUORUMOR_BARELY_OPTIMISED}")
    target_compile_options(${name} PRIVATE -Og)
  endif()
  if(QUORUMOR_STATIC)
    target_link_options(${name} PRIVATE -static-libstdc++ -static-libgcc)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
endfunction()
