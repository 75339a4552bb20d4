// Reads the states of this machine's IPv6 addresses (RFC 4862, RFC 8981), which getifaddrs(3) does not report.
#pragma once

#include "base/endpoint.h"

#include <map>

namespace quorumor {

struct AddressFlags {
  bool is_tentative = false;   // duplicate address detection has not passed, so the address cannot be bound
  bool is_deprecated = false;  // its prefix is withdrawn, and may no longer be routed
  bool is_temporary = false;   // a privacy address, which is replaced about once a day
};

// The keys have port 0. Empty where netlink is not allowed.
std::map<Endpoint, AddressFlags> read_ipv6_flags();

}  // namespace quorumor
