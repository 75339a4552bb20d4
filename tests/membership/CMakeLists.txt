quorumor_test(membership HOT COUNTS_MEMORY LINKS quorumor_membership_state)
foreach(folder detect intake spread state streams)
  add_subdirectory(${folder})
endforeach()
