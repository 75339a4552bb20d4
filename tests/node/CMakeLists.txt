foreach(folder api core embed io)
  add_subdirectory(${folder})
endforeach()
