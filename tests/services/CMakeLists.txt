foreach(folder events joining keys revocation sync)
  add_subdirectory(${folder})
endforeach()
