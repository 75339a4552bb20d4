# Boost.JSON's own code, once: Debian has no compiled library of 1.81.
add_library(quorumor_json STATIC json_source.cpp)
target_compile_features(quorumor_json PUBLIC cxx_std_20)
target_link_libraries(quorumor_json PUBLIC Boost::headers)
set_target_properties(quorumor_json PROPERTIES EXPORT_NAME json)
if(QUORUMOR_SANITIZE)  # as a COLD room
  quorumor_unoptimised(quorumor_json)
endif()
