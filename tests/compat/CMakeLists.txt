# The compatibility tests: see README.md in this folder.
if(QUORUMOR_SANITIZE)  # these tests need the programs as users run them
  return()
endif()

function(quorumor_compat_program name library)
  quorumor_program(${name} COLD SOURCES ${ARGN} LINKS ${library})
  add_dependencies(products ${name})
endfunction()

# Sets <result> to a digest of the files, without their unindented comments.
function(quorumor_compat_digest result)
  set(all "")
  foreach(file IN LISTS ARGN)
    file(READ ${file} code)
    string(REGEX REPLACE "\n//[^\n]*" "" code "\n${code}")
    string(APPEND all "${code}")
  endforeach()
  string(SHA256 digest "${all}")
  set(${result} ${digest} PARENT_SCOPE)
endfunction()

foreach(release ca616dc f2065456 16136ea5 102bc171 7d0dea34 eced51f6 565752de)
  quorumor_command_test(compat_stored_${release} LABELS e2e main COMMAND stored_test.py ${release} $<TARGET_FILE:quorumor>)
endforeach()

set(examples ${CMAKE_CURRENT_SOURCE_DIR}/565752de/examples)
quorumor_compat_program(compat_library_user quorumor::quorumor library_user.cpp)
# surface_test.py runs the first. The others must only compile and link.
foreach(name embed leader registry)
  quorumor_compat_program(compat_${name} quorumor::quorumor ${examples}/${name}/main.cxx)
endforeach()

set(seed_of_balancer scripts/two_backends)
set(seed_of_inventory seeds/two_packages)
foreach(name balancer inventory)
  quorumor_compat_program(compat_fuzz_${name} quorumor::fuzz ${examples}/fuzz/${name}.cxx replay_seed.cpp)
  quorumor_command_test(compat_fuzz_${name} LABELS e2e main COMMAND compat_fuzz_${name} ${examples}/fuzz/${seed_of_${name}})
endforeach()

# The cache is slow to compile. Other tests build and run today's, so an equal copy is left out.
set(cache ${PROJECT_SOURCE_DIR}/examples/cache)
set(library_of_main quorumor::quorumor)
set(library_of_test quorumor::simulation)
configure_file(${examples}/cache/cache.h.txt cache/cache.h COPYONLY)
foreach(name main test)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${cache}/${name}.cpp ${cache}/cache.h)
  quorumor_compat_digest(present ${cache}/${name}.cpp ${cache}/cache.h)
  quorumor_compat_digest(released ${examples}/cache/${name}.cxx ${examples}/cache/cache.h.txt)
  if(NOT present STREQUAL released)
    quorumor_compat_program(compat_cache_${name} ${library_of_${name}} ${examples}/cache/${name}.cxx)
    target_include_directories(compat_cache_${name} PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/cache)
  endif()
endforeach()

quorumor_command_test(compat_surface LABELS e2e main COST 20
  COMMAND surface_test.py $<TARGET_FILE:quorumor> $<TARGET_FILE:quorumor-sim> ${CMAKE_CXX_COMPILER}
    $<TARGET_FILE:compat_library_user> $<TARGET_FILE:compat_embed>)
foreach(language C Python Go)
  string(TOLOWER compat_examples_${language} name)
  quorumor_command_test(${name} LABELS e2e COST 20
    COMMAND ${PROJECT_SOURCE_DIR}/tests/e2e/run ${CMAKE_CURRENT_SOURCE_DIR}/examples_test.py ${CMAKE_BINARY_DIR} ${language})
endforeach()
