# Switches QUORUMOR_STATIC off unless every third-party library has an archive, and these archives link by themselves.
#
# Some distributions ship no archives, or archives that need further libraries. A mixture would not do: a shared C++
# library beside our static C++ runtime would give the program two runtimes.
function(quorumor_check_archives)
  set(archives "")
  foreach(name capnp kj ssl crypto sodium cares re2 maxminddb)
    unset(library)
    # An archive in a later folder would not match the headers of the first.
    find_library(library NAMES lib${name}.a ${name} NAMES_PER_DIR NO_CACHE
      HINTS ${OPENSSL_ROOT_DIR} PATH_SUFFIXES lib lib64)
    if(library MATCHES "\\.a$")
      list(APPEND archives ${library})
    elseif(library)
      set(obstacle "there is no lib${name}.a")
    endif()
  endforeach()
  if(NOT obstacle)
    try_compile(links SOURCE_FROM_CONTENT main.cpp "int main() {}" NO_CACHE
      LINK_OPTIONS -static-libstdc++ -static-libgcc
      LINK_LIBRARIES -Wl,--whole-archive ${archives} -Wl,--no-whole-archive -pthread ${CMAKE_DL_LIBS})
    if(NOT links)
      set(obstacle "the archives do not link by themselves")
    endif()
  endif()
  if(obstacle)
    message(STATUS "quorumor links shared libraries, because ${obstacle}")
    set(QUORUMOR_STATIC OFF PARENT_SCOPE)
  endif()
endfunction()
