foreach(folder admission broadcast events example joining keys renewal revocation sync)
  add_subdirectory(${folder})
endforeach()
