foreach(folder admission broadcast events example joining keys renewal revocation state sync)
  add_subdirectory(${folder})
endforeach()
