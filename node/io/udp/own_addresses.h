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

// The first usable IPv4 and IPv6 address of the interface, with port 0. Empty if there is no such interface.
std::optional<std::vector<Endpoint>> interface_addresses(std::string_view name);
// The port is ignored.
bool interface_has(std::string_view name, const Endpoint& address);

// The address of this IP version at which other members most likely reach this machine, with an arbitrary port: the
// source of the route to a seed, otherwise that of the default route, otherwise one of `current` that the machine still
// has, otherwise the first that is not loopback.
std::optional<Endpoint> own_address(Endpoint::Family family, std::span<const Endpoint> seeds,
                                    std::span<const Endpoint> current = {});

// False if the kernel says that this machine does not have the address. The port is ignored.
bool is_own_address(Endpoint at);

}  // namespace quorumor
