#include "cli/build_info.h"

#include <CLI/Version.hpp>
#include <boost/version.hpp>

#include <ares.h>
#include <capnp/common.h>
#include <fmt/core.h>
#include <openssl/crypto.h>
#include <sodium/version.h>
#include <spdlog/version.h>
#if __has_include(<toml++/impl/version.hpp>)
#include <toml++/impl/version.hpp>
#else
#include <toml++/impl/version.h>
#endif
#ifdef QUORUMOR_HAS_MAXMINDDB
#include <maxminddb.h>
#endif

namespace quorumor {
namespace {

std::string dotted(int major, int minor, int patch) {
  return std::to_string(major) + "." + std::to_string(minor) + "." + std::to_string(patch);
}

}  // namespace

std::vector<LibraryVersion> library_versions() {
  std::vector<LibraryVersion> versions{
      {"openssl", OpenSSL_version(OPENSSL_VERSION_STRING)},
      {"libsodium", sodium_version_string()},
      {"c-ares", ares_version(nullptr)},
      {"capnproto", dotted(CAPNP_VERSION_MAJOR, CAPNP_VERSION_MINOR, CAPNP_VERSION_MICRO)},
      {"boost", dotted(BOOST_VERSION / 100000, BOOST_VERSION / 100 % 1000, BOOST_VERSION % 100)},
      {"cli11", CLI11_VERSION},
      {"spdlog", dotted(SPDLOG_VER_MAJOR, SPDLOG_VER_MINOR, SPDLOG_VER_PATCH)},
      {"fmt", dotted(FMT_VERSION / 10000, FMT_VERSION / 100 % 100, FMT_VERSION % 100)},
      {"toml++", dotted(TOML_LIB_MAJOR, TOML_LIB_MINOR, TOML_LIB_PATCH)}};
#ifdef QUORUMOR_HAS_MAXMINDDB
  versions.push_back({"libmaxminddb", MMDB_lib_version()});
#endif
  return versions;
}

}  // namespace quorumor
