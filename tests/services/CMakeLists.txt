foreach(folder events example joining keys revocation sync)
  add_subdirectory(${folder})
endforeach()
