# How the project's libraries and programs are compiled.
#
# There are two classes of code:
#   HOT   runs for each datagram or simulated step. It gets the optimisation of the build type.
#   COLD  runs seldom, so compiling it takes longer than running it. It gets QUORUMOR_COLD_FLAGS.
#
# A unit is one run of the compiler. Parsing headers and instantiating their templates takes most of a file's time, so
# all files of a target form one unit, and a file-local name must be unique in its target. With QUORUMOR_SMALL_UNITS,
# each folder is a unit: the whole build is slower, and the build after a change is faster.

# quorumor_glob(<result> <path>...): the given files, and the .cpp files under the given folders. Of a folder it leaves
# out main.cpp, and the files of an earlier target.
function(quorumor_glob result)
  get_property(taken GLOBAL PROPERTY QUORUMOR_COMPILED)
  set(files "")
  foreach(path IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH path NORMALIZE)
    if(IS_DIRECTORY ${path})
      file(GLOB_RECURSE found CONFIGURE_DEPENDS ${path}/*.cpp)
      list(FILTER found EXCLUDE REGEX "/main\\.cpp$")
      list(REMOVE_ITEM found ${taken})
      list(APPEND files ${found})
    else()
      list(APPEND files ${path})
    endif()
  endforeach()
  set(${result} ${files} PARENT_SCOPE)
endfunction()

# Sets <result> to what fuzzers see of a file: nothing, its edges, or its edges and the operands of its comparisons.
# Operands help a fuzzer to get through a decoder. Elsewhere they only take time.
function(quorumor_fuzzers_see result file)
  if(NOT (QUORUMOR_FUZZ AND QUORUMOR_SANITIZE) OR file MATCHES "^tests/" OR NOT file MATCHES "^(fuzz/|${QUORUMOR_FUZZED})")
    set(${result} "" PARENT_SCOPE)
  elseif(QUORUMOR_FUZZ_EDGES_ONLY AND file MATCHES "^(${QUORUMOR_FUZZ_EDGES_ONLY})")
    set(${result} _edges PARENT_SCOPE)
  else()
    set(${result} _operands PARENT_SCOPE)
  endif()
endfunction()

# quorumor_compile(<target> HOT|COLD SOURCES <file or folder>... [APART <file>...] [LINKS <library>...])
#
# Each APART file is a unit of its own. It may also be under a folder of SOURCES.
function(quorumor_compile target class)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "SOURCES;APART;LINKS")
  if(class STREQUAL COLD)
    target_compile_options(${target} PRIVATE ${QUORUMOR_COLD_FLAGS})
  elseif(NOT class STREQUAL HOT)
    message(FATAL_ERROR "${target}: say HOT or COLD, not ${class}")
  endif()
  target_link_libraries(${target} PUBLIC ${arg_LINKS} PRIVATE quorumor_flags)

  quorumor_glob(files ${arg_SOURCES} ${arg_APART})
  quorumor_glob(apart ${arg_APART})
  list(REMOVE_DUPLICATES files)
  set_property(GLOBAL APPEND PROPERTY QUORUMOR_COMPILED ${files})
  set(units "")
  foreach(file IN LISTS files)
    cmake_path(IS_PREFIX PROJECT_BINARY_DIR ${file} is_generated)
    if(is_generated)
      target_sources(${target} PRIVATE ${file})
      continue()
    endif()
    # Relative paths let checkouts share the compiler cache.
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${file})
    set(unit all)
    if(file IN_LIST apart)
      cmake_path(REMOVE_EXTENSION path OUTPUT_VARIABLE unit)
    elseif(QUORUMOR_SMALL_UNITS)
      cmake_path(GET path PARENT_PATH unit)
    endif()
    quorumor_fuzzers_see(seen ${path})
    string(MAKE_C_IDENTIFIER ${unit}${seen} unit)
    list(APPEND units ${unit})
    string(APPEND text_${unit} "#include \"${path}\"\n")
    set(seen_${unit} ${seen})
    if(CMAKE_SIZEOF_VOID_P EQUAL 4 AND path MATCHES "^(sim|tests|fuzz)/")
      set(warnings_${unit} -Wno-conversion -Wno-narrowing)  # this code draws small sizes as 64-bit random numbers
    endif()
  endforeach()

  file(RELATIVE_PATH uncounted ${CMAKE_BINARY_DIR} ${PROJECT_SOURCE_DIR}/cmake/uncounted_edges.txt)
  set(options_operands -fsanitize=fuzzer-no-link -fsanitize-coverage-ignorelist=${uncounted})
  set(options_edges ${options_operands} -fno-sanitize-coverage=trace-cmp)
  list(REMOVE_DUPLICATES units)
  foreach(unit IN LISTS units)
    set(file ${PROJECT_BINARY_DIR}/units/${target}/${unit}.cpp)
    file(CONFIGURE OUTPUT ${file} CONTENT "${text_${unit}}" @ONLY)
    target_sources(${target} PRIVATE ${file})
    set_property(SOURCE ${file} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS
      ${options${seen_${unit}}} ${warnings_${unit}})
  endforeach()
endfunction()

# quorumor_library(<name> ...): the static library quorumor_<name>, with the arguments of quorumor_compile.
function(quorumor_library name)
  add_library(quorumor_${name} STATIC)
  set_target_properties(quorumor_${name} PROPERTIES EXPORT_NAME ${name})
  quorumor_compile(quorumor_${name} ${ARGN})
endfunction()

# quorumor_link_first(<name> <library>...): links the libraries whole, before the target's own code.
function(quorumor_link_first name)
  foreach(library IN LISTS ARGN)
    target_link_options(${name} PRIVATE -Wl,--whole-archive,$<TARGET_FILE:${library}>,--no-whole-archive)
  endforeach()
endfunction()

# quorumor_program(<name> ... [FIRST <library>...]): a program in the current binary folder, with the arguments of
# quorumor_compile.
#
# Of the copies of an inline function, the linker keeps the first. FIRST links HOT libraries whole, before the program's
# own code, so that they do not call its COLD copies.
function(quorumor_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" FIRST)
  add_executable(${name})
  quorumor_compile(${name} ${arg_UNPARSED_ARGUMENTS} LINKS ${arg_FIRST})
  quorumor_link_first(${name} ${arg_FIRST})
  # spdlog's package names the shared libfmt, which the programs do not use.
  target_link_options(${name} PRIVATE LINKER:--as-needed)
  if(QUORUMOR_STATIC)
    target_link_options(${name} PRIVATE -static-libstdc++ -static-libgcc)
  endif()
endfunction()
