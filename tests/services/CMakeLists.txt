foreach(folder admission events example joining keys renewal revocation sync)
  add_subdirectory(${folder})
endforeach()
