# What scripts/package adds to a build, so that its results run on other machines.
set(QUORUMOR_SYSTEM_LIBSTDCXX "" CACHE FILEPATH "The distribution's libstdc++.so.6, if it is older than the compiler's")

# quorumor_use_system_libstdcxx(<target>): links the distribution's libstdc++, and takes only the functions that it lacks
# from the compiler's archive. Linking all of the archive would give the process a second runtime: Cap'n Proto's shared
# library uses the distribution's, and an exception must be thrown and caught by the same one.
function(quorumor_use_system_libstdcxx target)
  target_sources(${target} PRIVATE packaging/portable/older_libstdcxx.cpp)
  target_link_libraries(${target} PRIVATE ${QUORUMOR_SYSTEM_LIBSTDCXX})
  target_link_options(${target} PRIVATE -static-libstdc++ LINKER:--exclude-libs,libstdc++.a)
endfunction()

if(QUORUMOR_SYSTEM_LIBSTDCXX)
  # For the bill of materials. Also with clang, the folder of libstdc++.a is named after GCC's version.
  find_file(libstdcxx_archive libstdc++.a PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} NO_DEFAULT_PATH NO_CACHE REQUIRED)
  cmake_path(GET libstdcxx_archive PARENT_PATH gcc_folder)
  cmake_path(GET gcc_folder FILENAME gcc_version)
  file(WRITE ${PROJECT_BINARY_DIR}/gcc_version.txt ${gcc_version})
endif()
if(QUORUMOR_SYSTEM_LIBSTDCXX AND QUORUMOR_SHARED)
  foreach(target quorumor quorumor-sim quorumor_quorumor quorumor_c)
    quorumor_use_system_libstdcxx(${target})
  endforeach()
endif()

# Three targets that run on other distributions. scripts/package builds them on Debian 12.
#   quorumor_static  portable/quorumor, the fully static program
#   quorumor_pkcs11  portable/quorumor-pkcs11, the same with the system's glibc, so that it can load a token's module
#   quorumor_wheel   portable/libquorumor-c.so.0, the library of the Python wheel
#
# All link the ordinary objects with a later OpenSSL than they were compiled for. OpenSSL 3 keeps its ABI, and the node
# looks for ML-KEM at run time. All other differences are in packaging/portable.
set(QUORUMOR_PORTABLE_OPENSSL "" CACHE PATH "An unpacked libssl-dev of OpenSSL 3.5 or later; enables the portable targets")
set(QUORUMOR_PORTABLE_GLIBC "" CACHE PATH "An unpacked libc6-dev for the static program; empty: the compiler's")
if(NOT QUORUMOR_PORTABLE_OPENSSL)
  return()
endif()

set(archive_folder usr/lib/${CMAKE_LIBRARY_ARCHITECTURE})
# Debian's OpenSSL refers to these two.
find_library(QUORUMOR_ZLIB_ARCHIVE libz.a REQUIRED)
find_library(QUORUMOR_ZSTD_ARCHIVE libzstd.a REQUIRED)

# quorumor_portable(<target> <our library> <source file>...): links the library's archives and the bundled OpenSSL.
function(quorumor_portable target library)
  target_sources(${target} PRIVATE packaging/portable/bundled_openssl.cpp ${ARGN})
  quorumor_archives(${library} archives)
  add_dependencies(${target} ${library})
  set(openssl ${QUORUMOR_PORTABLE_OPENSSL}/${archive_folder})
  target_link_libraries(${target} PRIVATE quorumor_flags -Wl,--start-group ${archives} -Wl,--end-group
    ${openssl}/libssl.a ${openssl}/libcrypto.a ${QUORUMOR_ZLIB_ARCHIVE} ${QUORUMOR_ZSTD_ARCHIVE})
  target_link_options(${target} PRIVATE LINKER:--wrap=CONF_modules_load_file_ex)
  set_target_properties(${target} PROPERTIES SKIP_BUILD_RPATH ON
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/portable LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/portable)
endfunction()

add_executable(quorumor_static)
quorumor_portable(quorumor_static quorumor_main packaging/portable/builtin_resolver.cpp packaging/portable/no_tokens.cpp)
quorumor_link_first(quorumor_static quorumor_wire quorumor_membership quorumor_core)
target_link_libraries(quorumor_static PRIVATE CapnProto::capnp Sodium::sodium Cares::cares Re2::re2 MaxMindDB::MaxMindDB)
set_target_properties(quorumor_static PROPERTIES OUTPUT_NAME quorumor)
# With this property, CMake would add -pie, which overrides -static-pie.
set_property(TARGET quorumor_static PROPERTY POSITION_INDEPENDENT_CODE)
target_compile_options(quorumor_static PRIVATE -fPIE)
target_link_options(quorumor_static PRIVATE -static-pie)
# conda-forge's libstdc++ is built for an old glibc, and refers to these weakly. A static link would leave them null.
foreach(function __pthread_key_create pthread_cond_broadcast pthread_cond_destroy pthread_cond_signal pthread_cond_wait
                 pthread_create pthread_detach pthread_getspecific pthread_join pthread_key_delete pthread_once
                 pthread_setspecific pthread_sigmask sched_yield __cxa_thread_atexit_impl)
  target_link_options(quorumor_static PRIVATE LINKER:--undefined=${function})
endforeach()
if(QUORUMOR_PORTABLE_GLIBC)
  set(glibc ${QUORUMOR_PORTABLE_GLIBC}/${archive_folder})
  target_link_options(quorumor_static PRIVATE --sysroot=${QUORUMOR_PORTABLE_GLIBC} -B${glibc} -L${glibc})
  set_target_properties(quorumor_static PROPERTIES LINK_DEPENDS ${glibc}/libc.a)
endif()

add_executable(quorumor_pkcs11)
quorumor_portable(quorumor_pkcs11 quorumor_main)
quorumor_link_first(quorumor_pkcs11 quorumor_wire quorumor_membership quorumor_core)
target_link_libraries(quorumor_pkcs11 PRIVATE CapnProto::capnp Sodium::sodium Cares::cares Re2::re2 MaxMindDB::MaxMindDB)
set_target_properties(quorumor_pkcs11 PROPERTIES OUTPUT_NAME quorumor-pkcs11)
# The static libgcc would need glibc 2.35. The shared one is on every system with glibc 2.34.
target_link_options(quorumor_pkcs11 PRIVATE -static-libstdc++ LINKER:--as-needed)

add_library(quorumor_wheel SHARED)
quorumor_portable(quorumor_wheel quorumor_bindings)
quorumor_use_system_libstdcxx(quorumor_wheel)
quorumor_link_first(quorumor_wheel quorumor_bindings)
target_link_libraries(quorumor_wheel PRIVATE -lcapnp -lkj -lsodium -lcares)
# The version script also hides this OpenSSL from the one that Python loads.
target_link_options(quorumor_wheel PRIVATE LINKER:--as-needed,--no-undefined,-z,nodelete,--version-script=${c_exports})
set_target_properties(quorumor_wheel PROPERTIES OUTPUT_NAME quorumor-c SOVERSION 0 LINK_DEPENDS ${c_exports})
