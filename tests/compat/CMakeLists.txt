# Released means kept: see README.md in this folder.
if(QUORUMOR_SANITIZE)  # these tests need the programs as users run them
  return()
endif()

function(quorumor_compat_program name library)
  quorumor_program(${name} COLD SOURCES ${ARGN} LINKS ${library})
  add_dependencies(products ${name})
endfunction()

quorumor_compat_program(compat_library_user quorumor::quorumor library_user.cpp)
set(embed_examples "")
set(digests "")
set(seed_of_balancer scripts/two_backends)
set(seed_of_inventory seeds/two_packages)
foreach(release ca616dc f2065456 16136ea5 102bc171 7d0dea34)
  quorumor_command_test(compat_stored_${release} LABELS e2e main COMMAND stored_test.py ${release} $<TARGET_FILE:quorumor>)
  set(examples ${CMAKE_CURRENT_SOURCE_DIR}/${release}/examples)
  file(GLOB sources ${examples}/*/*.cxx)
  foreach(source IN LISTS sources)
    file(READ ${source} code)
    string(REGEX REPLACE "\n//[^\n]*" "" code "\n${code}")
    string(SHA256 digest "${code}")
    if(digest IN_LIST digests)  # an earlier release has the same example
      continue()
    endif()
    list(APPEND digests ${digest})
    if(source MATCHES "/fuzz/([a-z_]+)\\.cxx$")
      set(program compat_fuzz_${CMAKE_MATCH_1}_${release})
      set(seed ${examples}/fuzz/${seed_of_${CMAKE_MATCH_1}})
      quorumor_compat_program(${program} quorumor::fuzz ${source} replay_seed.cpp)
      quorumor_command_test(${program} LABELS e2e main COMMAND ${program} ${seed})
    else()
      string(REGEX REPLACE ".*/([a-z_]+)/main\\.cxx$" "\\1" name ${source})
      quorumor_compat_program(compat_${name}_${release} quorumor::quorumor ${source})
      if(name STREQUAL "embed")  # the others must only compile and link
        list(APPEND embed_examples $<TARGET_FILE:compat_embed_${release}>)
      endif()
    endif()
  endforeach()
endforeach()
quorumor_command_test(compat_surface LABELS e2e main COST 20
  COMMAND surface_test.py $<TARGET_FILE:quorumor> $<TARGET_FILE:quorumor-sim> ${CMAKE_CXX_COMPILER}
    $<TARGET_FILE:compat_library_user> ${embed_examples})
