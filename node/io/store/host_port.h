// Parses and resolves HOST:PORT. Without Asio: getaddrinfo blocks, so callers choose the thread.
//
// _SERVICE._udp.DOMAIN (RFC 2782) stands for the hosts and ports that its SRV records name. Only name_lookup.h resolves
// it.
#pragma once

#include "base/endpoint.h"
#include "base/failure.h"

#include <sys/socket.h>

#include <optional>
#include <vector>

namespace quorumor {

struct HostPort {
  std::string host;        // without the brackets of [::1]:7947
  std::uint16_t port = 0;  // a service has none

  bool is_service() const noexcept;
  std::string to_string() const;
};

// On error: the message says what is wrong and what a HOST:PORT looks like; `what` names the option in it ("--join").
// With `default_port` the port may be left out. Texts that cannot be a host are refused here, since they would
// otherwise be looked up as names for ever: "300.1.1.1", "$POD_IP", "7947" (which getaddrinfo reads as 0.0.31.11). So
// are link-local IPv6 addresses: members tell one another their addresses, and these mean something else on each link.
Fallible<HostPort> parse_host_port(const std::string& text, const std::string& what,
                                   std::optional<std::uint16_t> default_port = std::nullopt);
// The same for an address to join by, which must also be one that a member can have.
Fallible<HostPort> parse_seed(const std::string& text, const std::string& what);
// Blocks as long as the system's resolver does, unless the host is numeric. Ensures: at least one endpoint, without
// duplicates, in the system's order of preference.
Fallible<std::vector<Endpoint>> resolve(const HostPort& name);
// Numeric hosts are resolved at once, without a lookup.
bool is_numeric(const HostPort& name) noexcept;
// Converts one answer of a resolver. Empty unless `family` is AF_INET or AF_INET6.
std::optional<Endpoint> resolved_endpoint(int family, const sockaddr* from, std::uint16_t port) noexcept;

}  // namespace quorumor
