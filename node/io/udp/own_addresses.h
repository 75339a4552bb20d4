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

// The address of this IP version at which other members most likely reach this machine, with an arbitrary port: the
// source of the route to a seed, otherwise that of the default route, otherwise the first that is not loopback.
std::optional<Endpoint> own_address(Endpoint::Family family, std::span<const Endpoint> seeds);

}  // namespace quorumor
