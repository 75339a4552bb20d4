# Exploit mitigations for every target of this project. They are directory options, so they do not reach a program
# that embeds the library.
include(CheckPIESupported)
check_pie_supported(LANGUAGES CXX)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

# Without -fno-semantic-interposition, g++ does not inline a library's own functions in position-independent code.
add_compile_options(-fno-semantic-interposition -fstack-protector-strong)
if(NOT (CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_SYSTEM_PROCESSOR MATCHES "^arm"))  # clang lacks it on 32-bit ARM
  add_compile_options(-fstack-clash-protection)
endif()
add_compile_definitions(_GLIBCXX_ASSERTIONS)
add_link_options(LINKER:-z,relro,-z,now,-z,noexecstack)

# _FORTIFY_SOURCE needs optimisation, and hides calls from the sanitizers. Some compilers define it by default.
if(NOT QUORUMOR_SANITIZE)
  add_compile_options("$<$<NOT:$<CONFIG:Debug>>:SHELL:-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3>")
endif()
