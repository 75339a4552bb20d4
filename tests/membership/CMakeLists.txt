quorumor_test(membership HOT COUNTS_MEMORY LINKS quorumor_membership_state)
foreach(folder detect intake paths spread state streams)
  add_subdirectory(${folder})
endforeach()
