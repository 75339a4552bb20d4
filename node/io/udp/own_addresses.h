// Finds this machine's addresses, for a node that listens on a wildcard or on an interface. Nothing here sends a
// packet.
#pragma once

#include "base/endpoint.h"

#include <optional>
#include <span>
#include <string_view>
#include <system_error>
#include <vector>

namespace quorumor {

// The source address that the routing table picks for `to`, with an arbitrary port. Empty if there is no route.
std::optional<Endpoint> preferred_source(const Endpoint& to);

// Makes an IPv6 socket without a bound address send from a stable address instead of a temporary one.
void prefer_stable_source(int socket_descriptor);

// Makes a new TCP socket connect to `to` from one of the node's `bound` addresses: the one that the routes prefer,
// otherwise the first that the machine still has. The routes choose freely if a wildcard is bound, or if no bound
// address can reach `to`, because it has another IP version or is a loopback address.
std::error_code bind_source(int socket_descriptor, std::span<const Endpoint> bound, const Endpoint& to);

// The first of another machine's addresses that has a route, and that this machine does not have too, as it may with
// the address of a container bridge. Without such an address, the closest match. Requires: `claimed` is not empty.
Endpoint first_routed(std::span<const Endpoint> claimed);

// The best IPv4 and IPv6 address of the interface, with port 0. Empty if there is no such interface. In this order, an
// address is better if it has the scope of the seeds (global or unique local), is not deprecated, is not a temporary or
// self-assigned one, and is in `current`.
std::optional<std::vector<Endpoint>> interface_addresses(std::string_view name, std::span<const Endpoint> seeds = {},
                                                         std::span<const Endpoint> current = {});

// The address of this IP version at which other members most likely reach this machine, with an arbitrary port: the
// source of the route to a seed, otherwise that of the default route, otherwise the best of all interfaces that is not
// loopback. A bridge comes last, because it often leads only to this machine's containers.
std::optional<Endpoint> own_address(Endpoint::Family family, std::span<const Endpoint> seeds,
                                    std::span<const Endpoint> current = {});

// Where own_address finds its result, best first.
enum class AddressRank : std::uint8_t { route_to_seed, default_route, other_interface, bridge };
AddressRank rank_of(const Endpoint& own, std::span<const Endpoint> seeds);

// False if the kernel says that this machine does not have the address. The port is ignored.
bool is_own_address(Endpoint at);
// Also true for a wildcard, and for any address on a machine with the sysctl ip_nonlocal_bind.
bool may_bind(const Endpoint& at);

}  // namespace quorumor
