// Reads a DNS server's reply to a query for SRV records (RFC 2782). Anybody on the path to the server can write it.
#pragma once

#include "node/io/store/host_port.h"

#include <vector>

namespace quorumor {

inline constexpr std::size_t kServiceHostsMax = 32;

// The hosts that the records name, by priority; at most kServiceHostsMax, and none with port 0. Weights do not count: a
// node tries all addresses that it joins by. Empty if the reply is malformed.
std::vector<HostPort> hosts_in_srv_reply(Bytes reply);

}  // namespace quorumor
