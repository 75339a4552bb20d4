# cmake -DFILES=<list> -DOUT=<file> -P EmbedPage.cmake
# Writes the definition of assets() in assets.h.
cmake_minimum_required(VERSION 3.25)
set(type.html text/html)
set(type.css text/css)
set(type.js text/javascript)
set(type.svg image/svg+xml)

set(rows "")
foreach(file IN LISTS FILES)
  cmake_path(GET file FILENAME name)
  cmake_path(GET file EXTENSION LAST_ONLY extension)
  file(READ ${file} bytes HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
  string(APPEND rows "    {\"/${name}\", \"${type${extension}}; charset=utf-8\", \"${bytes}\"sv},\n")
endforeach()

file(WRITE ${OUT} "#include \"cli/dashboard/page/assets.h\"

std::span<const quorumor::dashboard::Asset> quorumor::dashboard::assets() noexcept {
  using namespace std::string_view_literals;
  static constexpr Asset kAssets[] = {
${rows}  };
  return kAssets;
}
")
