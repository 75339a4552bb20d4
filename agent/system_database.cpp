#include "agent/system_database.h"

#ifdef QUORUMOR_HAS_MAXMINDDB

#include <maxminddb.h>
#include <netinet/in.h>

#include <cstring>
#include <memory>

namespace quorumor {
namespace {

constexpr const char* kSystemField = "autonomous_system_number";

MMDB_lookup_result_s look_up(const MMDB_s& database, const Endpoint& at) {
  int error = MMDB_SUCCESS;
  if (at.family == Endpoint::Family::v4) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    std::memcpy(&address.sin_addr, at.address.data(), sizeof address.sin_addr);
    return MMDB_lookup_sockaddr(&database, reinterpret_cast<const sockaddr*>(&address), &error);
  }
  sockaddr_in6 address{};
  address.sin6_family = AF_INET6;
  std::memcpy(&address.sin6_addr, at.address.data(), sizeof address.sin6_addr);
  return MMDB_lookup_sockaddr(&database, reinterpret_cast<const sockaddr*>(&address), &error);
}

std::uint32_t system_of(const MMDB_s& database, const Endpoint& at) {
  MMDB_lookup_result_s found = look_up(database, at);
  if (!found.found_entry) return 0;
  MMDB_entry_data_s data{};
  const int error = MMDB_get_value(&found.entry, &data, kSystemField, nullptr);
  return error == MMDB_SUCCESS && data.has_data && data.type == MMDB_DATA_TYPE_UINT32 ? data.uint32 : 0;
}

}  // namespace

Fallible<Groups::SystemOf> open_system_database(const std::string& path) {
  auto opened = std::make_unique<MMDB_s>();
  if (const int error = MMDB_open(path.c_str(), MMDB_MODE_MMAP, opened.get()); error != MMDB_SUCCESS) {
    const bool is_unread = error == MMDB_FILE_OPEN_ERROR || error == MMDB_IO_ERROR;
    return fail("asn_database: cannot " + std::string(is_unread ? "read " : "use ") + path + ": " +
                (is_unread ? std::strerror(errno) : MMDB_strerror(error)));
  }
  const std::shared_ptr<const MMDB_s> database(opened.release(), [](const MMDB_s* held) {
    MMDB_close(const_cast<MMDB_s*>(held));
    delete held;
  });
  if (std::strstr(database->metadata.database_type, "ASN") == nullptr) {
    return fail("asn_database: " + path + " is a database of type " + database->metadata.database_type +
                "; one of autonomous systems is needed, such as GeoLite2-ASN");
  }
  return Groups::SystemOf([database](const Endpoint& at) { return system_of(*database, at); });
}

}  // namespace quorumor

#else

namespace quorumor {

Fallible<Groups::SystemOf> open_system_database(const std::string&) {
  return fail("asn_database: this build cannot read it; build quorumor where libmaxminddb-dev is installed");
}

}  // namespace quorumor

#endif
