# A toolchain file for clang 22, with the linker, glibc and libgcc of Debian's cross compilers, which are too old.
#   QUORUMOR_TRIPLET    the target, such as aarch64-linux-gnu
#   QUORUMOR_SYSROOT    the folder into which scripts/lib/sysroot.sh unpacked the target's libraries
#   QUORUMOR_LIBSTDCXX  the folder of conda-forge's libstdc++.a for the target; empty: Debian's libstdc++
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES QUORUMOR_TRIPLET QUORUMOR_SYSROOT QUORUMOR_LIBSTDCXX)
set(CMAKE_SYSTEM_NAME Linux)
string(REGEX MATCH "^[^-]+" CMAKE_SYSTEM_PROCESSOR ${QUORUMOR_TRIPLET})
set(CMAKE_LIBRARY_ARCHITECTURE ${QUORUMOR_TRIPLET})
set(CMAKE_C_COMPILER clang-22)
set(CMAKE_CXX_COMPILER clang++-22)
foreach(language C CXX)
  set(CMAKE_${language}_COMPILER_TARGET ${QUORUMOR_TRIPLET})
  set(CMAKE_${language}_COMPILER_EXTERNAL_TOOLCHAIN /usr)  # also where a link has its own --sysroot
endforeach()
set(CMAKE_PREFIX_PATH ${QUORUMOR_SYSROOT}/usr)
set(ENV{PKG_CONFIG_LIBDIR} ${QUORUMOR_SYSROOT}/usr/lib/${QUORUMOR_TRIPLET}/pkgconfig)
set(CMAKE_CXX_FLAGS_INIT "-isystem ${QUORUMOR_SYSROOT}/usr/include/${QUORUMOR_TRIPLET}")
if(QUORUMOR_LIBSTDCXX)
  set(headers ${QUORUMOR_LIBSTDCXX}/include/c++)
  string(APPEND CMAKE_CXX_FLAGS_INIT
    " -stdlib++-isystem ${headers} -stdlib++-isystem ${headers}/${CMAKE_SYSTEM_PROCESSOR}-conda-linux-gnu")
  set(CMAKE_EXE_LINKER_FLAGS_INIT -L${QUORUMOR_LIBSTDCXX})
else()
  string(APPEND CMAKE_CXX_FLAGS_INIT " -Wno-deprecated-declarations")  # clang 22 warns about libstdc++ 12's own code
endif()

# The schema compiler runs on this machine.
find_program(CAPNP_EXECUTABLE capnp REQUIRED)
find_program(CAPNPC_CXX_EXECUTABLE capnpc-c++ REQUIRED)
