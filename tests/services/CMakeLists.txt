foreach(folder admission broadcast events example joining keys messages payloads renewal revocation state sync)
  add_subdirectory(${folder})
endforeach()
