# Writes the files of the dashboard as the definition of assets() in assets.h. A build step would wait for all libraries
# of its target, and hold back that target's other sources.
set(page ${PROJECT_SOURCE_DIR}/cli/dashboard/page)
file(GLOB page_files CONFIGURE_DEPENDS ${page}/*.html ${page}/*.css ${page}/*.js ${page}/*.svg)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${page_files})
set(type.html text/html)
set(type.css text/css)
set(type.js text/javascript)
set(type.svg image/svg+xml)

set(rows "")
foreach(file IN LISTS page_files)
  cmake_path(GET file FILENAME name)
  cmake_path(GET file EXTENSION LAST_ONLY extension)
  file(READ ${file} bytes HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
  string(APPEND rows "    {\"/${name}\", \"${type${extension}}; charset=utf-8\", \"${bytes}\"sv},\n")
endforeach()

file(CONFIGURE OUTPUT ${generated}/dashboard_page.cpp @ONLY CONTENT "#include \"cli/dashboard/page/assets.h\"

std::span<const quorumor::dashboard::Asset> quorumor::dashboard::assets() noexcept {
  using namespace std::string_view_literals;
  static constexpr Asset kAssets[] = {
${rows}  };
  return kAssets;
}
")
