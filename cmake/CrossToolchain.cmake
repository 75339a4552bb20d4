# A toolchain file for Debian's cross compilers.
#   QUORUMOR_TRIPLET  the target, such as aarch64-linux-gnu
#   QUORUMOR_SYSROOT  the folder into which scripts/lib/sysroot.sh unpacked the target's libraries
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES QUORUMOR_TRIPLET QUORUMOR_SYSROOT)
set(CMAKE_SYSTEM_NAME Linux)
string(REGEX MATCH "^[^-]+" CMAKE_SYSTEM_PROCESSOR ${QUORUMOR_TRIPLET})
set(CMAKE_C_COMPILER ${QUORUMOR_TRIPLET}-gcc)
set(CMAKE_CXX_COMPILER ${QUORUMOR_TRIPLET}-g++)
set(CMAKE_PREFIX_PATH ${QUORUMOR_SYSROOT}/usr)
set(ENV{PKG_CONFIG_LIBDIR} ${QUORUMOR_SYSROOT}/usr/lib/${QUORUMOR_TRIPLET}/pkgconfig)
# -Wno-psabi: g++ otherwise notes each argument that its old releases passed differently.
set(CMAKE_CXX_FLAGS_INIT "-Wno-psabi -isystem ${QUORUMOR_SYSROOT}/usr/include/${QUORUMOR_TRIPLET}")

# The schema compiler runs on this machine.
find_program(CAPNP_EXECUTABLE capnp REQUIRED)
find_program(CAPNPC_CXX_EXECUTABLE capnpc-c++ REQUIRED)
