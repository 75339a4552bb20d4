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
foreach(release ca616dc f2065456 16136ea5)
  quorumor_compat_program(compat_embed_${release} quorumor::quorumor ${release}/examples/embed/main.cxx)
  list(APPEND embed_examples $<TARGET_FILE:compat_embed_${release}>)
  quorumor_command_test(compat_stored_${release} LABELS e2e main COMMAND stored_test.py ${release} $<TARGET_FILE:quorumor>)
endforeach()
foreach(example leader registry)  # they must still compile and link
  quorumor_compat_program(compat_${example}_16136ea5 quorumor::quorumor 16136ea5/examples/${example}/main.cxx)
endforeach()
quorumor_command_test(compat_surface LABELS e2e main COST 20
  COMMAND surface_test.py $<TARGET_FILE:quorumor> $<TARGET_FILE:quorumor-sim> ${CMAKE_CXX_COMPILER}
    $<TARGET_FILE:compat_library_user> ${embed_examples})

foreach(release f2065456 16136ea5)
  set(fuzz_examples ${CMAKE_CURRENT_SOURCE_DIR}/${release}/examples/fuzz)
  foreach(example "balancer;scripts/two_backends" "inventory;seeds/two_packages")
    list(POP_FRONT example name seed)
    set(program compat_fuzz_${name}_${release})
    quorumor_compat_program(${program} quorumor::fuzz ${fuzz_examples}/${name}.cxx replay_seed.cpp)
    quorumor_command_test(${program} LABELS e2e main COMMAND ${program} ${fuzz_examples}/${seed})
  endforeach()
endforeach()
