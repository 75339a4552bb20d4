// Finds this machine's addresses, for a node that listens on a wildcard or on an interface. Nothing here sends a
// packet.
#pragma once

#include "base/endpoint.h"

#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace quorumor {

// The source address that the routing table picks for `to`, with an arbitrary port. Empty if there is no route.
std::optional<Endpoint> preferred_source(const Endpoint& to);

// Makes an IPv6 socket without a bound address send from a stable address instead of a temporary one.
void prefer_stable_source(int socket_descriptor);

// The best IPv4 and IPv6 address of the interface, with port 0. Empty if there is no such interface. In this order, an
// address is better if it has the scope of the seeds (global or unique local), is not deprecated, is not a temporary or
// self-assigned one, and is in `current`.
std::optional<std::vector<Endpoint>> interface_addresses(std::string_view name, std::span<const Endpoint> seeds = {},
                                                         std::span<const Endpoint> current = {});

// The address of this IP version at which other members most likely reach this machine, with an arbitrary port: the
// source of the route to a seed, otherwise that of the default route, otherwise the best of all interfaces that is not
// loopback.
std::optional<Endpoint> own_address(Endpoint::Family family, std::span<const Endpoint> seeds,
                                    std::span<const Endpoint> current = {});

// False if the kernel says that this machine does not have the address. The port is ignored.
bool is_own_address(Endpoint at);
// Also true for a wildcard, and for any address on a machine with the sysctl ip_nonlocal_bind.
bool may_bind(const Endpoint& at);

}  // namespace quorumor
