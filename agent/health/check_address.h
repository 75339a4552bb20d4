// Parses the address of a TCP check and the URL of an HTTP check.
#pragma once

#include "node/io/store/host_port.h"

namespace quorumor {

struct CheckAddress {
  HostPort server;
  std::string host_header{}, path{};  // empty for a TCP check
};

// A failure is one line that says what to write.
Fallible<CheckAddress> parse_tcp_check(const std::string& text);
Fallible<CheckAddress> parse_http_check(const std::string& url);

}  // namespace quorumor
