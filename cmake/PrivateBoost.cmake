# Keeps our copy of Boost apart from that of a program that links the static library.
#
# Boost's functions are inline, and the linker keeps one copy of each. A copy from another version, or one that was
# compiled with other macros, has another layout. So our targets compile Boost in the namespace quorumor_boost.
target_compile_definitions(quorumor_flags INTERFACE $<BUILD_INTERFACE:boost=quorumor_boost>)
# This function has C linkage, and its name depends on the version.
foreach(name boost_asio_detail_posix_thread_function asio_detail_posix_thread_function)
  target_compile_definitions(quorumor_flags INTERFACE $<BUILD_INTERFACE:${name}=quorumor_${name}>)
endforeach()

# The macro also changes the folder in Boost's computed includes, such as `#include BOOST_USER_CONFIG`.
find_path(boost_folder boost/version.hpp HINTS ${Boost_INCLUDE_DIRS} NO_CACHE REQUIRED)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/private-boost)
file(CREATE_LINK ${boost_folder}/boost ${PROJECT_BINARY_DIR}/private-boost/quorumor_boost SYMBOLIC)
target_include_directories(quorumor_flags SYSTEM INTERFACE $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/private-boost>)

# A parent project's macros configure its own copy. With BOOST_ASIO_SEPARATE_COMPILATION, ours would not even link.
if(NOT PROJECT_IS_TOP_LEVEL)
  foreach(property COMPILE_DEFINITIONS COMPILE_OPTIONS)
    get_directory_property(inherited ${property})
    list(FILTER inherited EXCLUDE REGEX "^(\\$<.*:)?(-D)?BOOST_[^$]*$")
    set_directory_properties(PROPERTIES ${property} "${inherited}")
  endforeach()
  string(TOUPPER "${CMAKE_BUILD_TYPE}" configuration)
  foreach(flags CMAKE_CXX_FLAGS CMAKE_CXX_FLAGS_${configuration})
    string(REGEX REPLACE "-D ?BOOST_[^ ]*" "" ${flags} "${${flags}}")
  endforeach()
endif()
