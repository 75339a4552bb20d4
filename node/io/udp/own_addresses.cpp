#include "node/io/udp/own_addresses.h"

#include "node/io/asio_endpoint.h"
#include "node/io/udp/address_flags.h"
#include "pki/files/descriptor.h"

#include <boost/asio/ip/udp.hpp>

#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <tuple>

namespace quorumor {
namespace {

using boost::asio::ip::udp;

// IPV6_PREFER_SRC_PUBLIC of <linux/in6.h>, which conflicts with <netinet/in.h>. A temporary address expires in a day.
constexpr int kPreferStableSource = 2;

// A link-local IPv6 address means another machine on each link, so members cannot pass it on. An interface can also
// have addresses that members refuse, such as multicast ones.
bool is_advertisable(Endpoint at) {
  at.port = 1;
  return !at.is_unusable() && !(at.family == Endpoint::Family::v6 && at.is_link_local());
}

// Calls `visit` for each advertisable address of an interface that is up.
template <class Visit>
void for_each_address(const Visit& visit) {
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owned(list, ::freeifaddrs);
  for (const ifaddrs* each = list; each != nullptr; each = each->ifa_next) {
    const int family = each->ifa_addr != nullptr ? each->ifa_addr->sa_family : AF_UNSPEC;
    if ((family != AF_INET && family != AF_INET6) || (each->ifa_flags & IFF_UP) == 0) continue;
    udp::endpoint at;
    std::memcpy(at.data(), each->ifa_addr, family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    if (is_advertisable(from_asio(at))) visit(std::string_view(each->ifa_name), from_asio(at));
  }
}

// An address in the documentation ranges of RFC 5737 and RFC 3849, which no machine should have.
// The port is arbitrary, because nothing is sent there.
Endpoint documentation_address(Endpoint::Family family) {
  return Endpoint::parse(family == Endpoint::Family::v4 ? "203.0.113.1:9" : "[2001:db8::1]:9").value_or(Endpoint{});
}

bool is_refused_by_bind(Endpoint at) {
  at.port = 0;
  const udp::endpoint local = to_asio<udp>(at);
  const int probe = ::socket(local.protocol().family(), SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (probe < 0) return false;
  const bool is_refused =
      ::bind(probe, local.data(), static_cast<socklen_t>(local.size())) != 0 && errno == EADDRNOTAVAIL;
  ::close(probe);
  return is_refused;
}

bool is_unique_local(const Endpoint& at) { return (at.address[0] & std::byte{0xfe}) == std::byte{0xfc}; }  // fc00::/7

// 169.254.0.0/16, which a DHCP client takes while no server answers.
bool is_self_assigned(const Endpoint& at) {
  return at.family == Endpoint::Family::v4 && at.address[0] == std::byte{169} && at.address[1] == std::byte{254};
}

// Asks for the driver's name, because /sys may show the interfaces of another network namespace.
bool is_bridge(std::string_view interface) {
  ethtool_drvinfo info{};
  info.cmd = ETHTOOL_GDRVINFO;
  ifreq request{};
  interface.copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_data = reinterpret_cast<char*>(&info);
  const Descriptor probe(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return ::ioctl(probe.get(), SIOCETHTOOL, &request) == 0 && std::string_view(info.driver) == "bridge";
}

bool is_on_bridge(const Endpoint& own) {
  bool found = false;
  for_each_address([&](std::string_view of, const Endpoint& at) {
    found = found || (at.family == own.family && at.address == own.address && is_bridge(of));
  });
  return found;
}

// Applies the order of interface_addresses. `candidates` have one IP version and port 0. The first wins a tie.
std::optional<Endpoint> best_address(std::vector<Endpoint> candidates, std::span<const Endpoint> seeds,
                                     std::span<const Endpoint> current) {
  const bool is_v6 = !candidates.empty() && candidates.front().family == Endpoint::Family::v6;
  auto flags = is_v6 ? read_ipv6_flags() : std::map<Endpoint, AddressFlags>{};
  std::erase_if(candidates, [&flags](const Endpoint& at) { return flags[at].is_tentative; });
  if (candidates.empty()) return std::nullopt;
  const auto seed = std::ranges::find(seeds, Endpoint::Family::v6, &Endpoint::family);
  const auto drawbacks = [&](const Endpoint& at) {
    const bool has_other_scope = is_v6 && seed != seeds.end() && is_unique_local(*seed) != is_unique_local(at);
    const bool is_new = std::ranges::count(current, at.address, &Endpoint::address) == 0;
    return std::tuple(has_other_scope, flags[at].is_deprecated, flags[at].is_temporary || is_self_assigned(at), is_new);
  };
  return std::ranges::min(candidates, {}, drawbacks);
}

}  // namespace

void prefer_stable_source(int socket_descriptor) {
  ::setsockopt(socket_descriptor, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &kPreferStableSource,
               sizeof(kPreferStableSource));
}

std::optional<Endpoint> preferred_source(const Endpoint& to) {
  udp::endpoint at = to_asio<udp>(to);
  const int probe = ::socket(at.protocol().family(), SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (probe < 0) return std::nullopt;
  prefer_stable_source(probe);
  auto size = static_cast<socklen_t>(at.size());
  // Connecting a UDP socket sends nothing, but makes the kernel choose the source, which then overwrites `at`.
  const bool has_route = ::connect(probe, at.data(), size) == 0 && ::getsockname(probe, at.data(), &size) == 0;
  ::close(probe);
  const Endpoint source = from_asio(at);
  return has_route && is_advertisable(source) ? std::optional(source) : std::nullopt;
}

std::error_code bind_source(int socket_descriptor, std::span<const Endpoint> bound, const Endpoint& to) {
  std::vector<Endpoint> candidates;
  for (Endpoint at : bound) {
    at.port = 0;
    if (at.family == to.family && (to.is_loopback() || !at.is_loopback())) candidates.push_back(at);
  }
  if (candidates.empty() || std::ranges::any_of(candidates, is_wildcard)) {
    if (to.family == Endpoint::Family::v6) prefer_stable_source(socket_descriptor);
    return {};
  }
  const auto preferred = preferred_source(to);
  const auto drawbacks = [&](const Endpoint& at) {
    return std::tuple(!preferred || preferred->address != at.address, !is_own_address(at));
  };
  const udp::endpoint source = to_asio<udp>(std::ranges::min(candidates, {}, drawbacks));
  const int on = 1;  // connect() chooses the port, so that connections to different peers can share one
  ::setsockopt(socket_descriptor, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on));
  if (::bind(socket_descriptor, source.data(), static_cast<socklen_t>(source.size())) == 0) return {};
  return {errno, std::generic_category()};
}

Endpoint first_routed(std::span<const Endpoint> claimed) {
  return std::ranges::min(claimed, {}, [](const Endpoint& at) {
    const auto source = preferred_source(at);
    return std::tuple(!source, source && source->address == at.address);
  });
}

std::optional<std::vector<Endpoint>> interface_addresses(std::string_view name, std::span<const Endpoint> seeds,
                                                         std::span<const Endpoint> current) {
  if (::if_nametoindex(std::string(name).c_str()) == 0) return std::nullopt;
  std::vector<Endpoint> found;
  for (const Endpoint::Family family : {Endpoint::Family::v4, Endpoint::Family::v6}) {
    std::vector<Endpoint> candidates;
    for_each_address([&](std::string_view of, const Endpoint& at) {
      if (of == name && at.family == family) candidates.push_back(at);
    });
    if (const auto best = best_address(std::move(candidates), seeds, current)) found.push_back(*best);
  }
  return found;
}

bool may_bind(const Endpoint& at) { return !is_refused_by_bind(at); }

// With the sysctl ip_nonlocal_bind, bind() accepts every address (ip(7)). A documentation address that can
// be bound reveals this, and the list of interfaces decides then.
bool is_own_address(Endpoint at) {
  if (is_refused_by_bind(at)) return false;
  if (at.is_loopback() || !is_advertisable(at) || is_refused_by_bind(documentation_address(at.family))) return true;
  bool is_listed = false, has_any = false;
  for_each_address([&](std::string_view /*of*/, const Endpoint& own) {
    has_any = true;
    is_listed = is_listed || (own.family == at.family && own.address == at.address);
  });
  return is_listed || !has_any;  // a sandbox may hide the interfaces
}

std::optional<Endpoint> own_address(Endpoint::Family family, std::span<const Endpoint> seeds,
                                    std::span<const Endpoint> current) {
  std::vector<Endpoint> targets(seeds.begin(), seeds.end());
  targets.push_back(documentation_address(family));  // only the default route leads there
  for (const Endpoint& target : targets) {
    if (target.family != family) continue;
    if (const auto source = preferred_source(target)) return source;
  }
  std::vector<Endpoint> candidates;
  for (Endpoint at : current) {  // a sandbox may hide the interfaces
    at.port = 0;
    if (at.family == family && is_own_address(at)) candidates.push_back(at);
  }
  std::vector<Endpoint> of_bridges;
  for_each_address([&](std::string_view of, const Endpoint& at) {
    if (at.family != family || at.is_loopback()) return;
    std::erase(candidates, at);
    (is_bridge(of) ? of_bridges : candidates).push_back(at);
  });
  // An address that an interface has assigned to itself is no better than that of a bridge.
  if (std::ranges::all_of(candidates, is_self_assigned))
    candidates.insert(candidates.end(), of_bridges.begin(), of_bridges.end());
  return best_address(std::move(candidates), seeds, current);
}

AddressRank rank_of(const Endpoint& own, std::span<const Endpoint> seeds) {
  const auto has_route = [&own](const Endpoint& to) { return to.family == own.family && preferred_source(to); };
  if (std::ranges::any_of(seeds, has_route)) return AddressRank::route_to_seed;
  if (has_route(documentation_address(own.family))) return AddressRank::default_route;
  return is_on_bridge(own) ? AddressRank::bridge : AddressRank::other_interface;
}

}  // namespace quorumor
