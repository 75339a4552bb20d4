# Finds c-ares; defines Cares::cares. Debian's own CMake package knows of the shared library alone.
include(FindPackageHandleStandardArgs)
find_path(Cares_INCLUDE_DIR ares.h)
if(QUORUMOR_STATIC)
  find_library(Cares_LIBRARY NAMES libcares.a cares)
else()
  find_library(Cares_LIBRARY NAMES cares)
endif()
find_package_handle_standard_args(Cares REQUIRED_VARS Cares_LIBRARY Cares_INCLUDE_DIR)
if(Cares_FOUND AND NOT TARGET Cares::cares)
  add_library(Cares::cares UNKNOWN IMPORTED)
  set_target_properties(Cares::cares PROPERTIES
    IMPORTED_LOCATION "${Cares_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES "${Cares_INCLUDE_DIR}"
    # c-ares 1.28 deprecates ares_search and ares_parse_srv_reply. Debian 12 has 1.18, which lacks their replacements.
    INTERFACE_COMPILE_DEFINITIONS CARES_NO_DEPRECATED)
endif()
mark_as_advanced(Cares_INCLUDE_DIR Cares_LIBRARY)
