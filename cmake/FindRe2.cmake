# Finds libre2; defines Re2::re2. Debian 12 ships no CMake package for it.
include(FindPackageHandleStandardArgs)
find_path(Re2_INCLUDE_DIR re2/re2.h)
if(QUORUMOR_STATIC)
  find_library(Re2_LIBRARY NAMES libre2.a re2)
else()
  find_library(Re2_LIBRARY NAMES re2)
endif()
find_package_handle_standard_args(Re2 REQUIRED_VARS Re2_LIBRARY Re2_INCLUDE_DIR)
if(Re2_FOUND AND NOT TARGET Re2::re2)
  add_library(Re2::re2 UNKNOWN IMPORTED)
  set_target_properties(Re2::re2 PROPERTIES
    IMPORTED_LOCATION "${Re2_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES "${Re2_INCLUDE_DIR}")
endif()
mark_as_advanced(Re2_INCLUDE_DIR Re2_LIBRARY)
