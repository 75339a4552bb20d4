// Adapts Debian 13's OpenSSL archives to the static program and the wheel.
#include <cstdlib>

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming): linker names
extern "C" {

// Reports success without reading openssl.cnf. That file is written for the host's own OpenSSL, and may name modules
// that this one cannot load. OPENSSL_init_crypto has a flag for this, but calling it before `main` would make it too
// late for make_openssl_wipe.
int __wrap_CONF_modules_load_file_ex(void* /*context*/, const char* /*file*/, const char* /*section*/,
                                     unsigned long /*flags*/) {
  return 1;
}

#if !__GLIBC_PREREQ(2, 38)
// The only function that the archives need from a later glibc. It differs from strtol only by accepting a prefix "0b".
long __isoc23_strtol(const char* text, char** end, int base) { return std::strtol(text, end, base); }
#endif
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)
