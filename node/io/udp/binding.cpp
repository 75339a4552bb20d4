#include "node/io/udp/binding.h"

#include "base/wording.h"
#include "node/io/asio_endpoint.h"
#include "node/io/close_on_exec.h"
#include "node/io/store/host_port.h"
#include "node/io/udp/own_addresses.h"
#include "wire/limits.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/ip/v6_only.hpp>

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

static_assert(kBindingsMax == limits::kEndpoints);
// With port 0, UDP takes a free port, which TCP may not have free. Each attempt has a new port.
constexpr int kPortAttempts = 16;
constexpr int kBacklog = 128;

Failure bind_failure(const Endpoint& at, const char* protocol, const error_code& error) {
  const std::string where = std::string{protocol} + " " + at.to_string();
  if (error == asio::error::address_in_use) {
    return fail("cannot listen on " + where + ": the port is in use; stop what uses it (ss -lnptu shows it) or " +
                "bind another port");
  }
  if (error == asio::error::access_denied) {
    return fail("cannot listen on " + where + ": permission denied; ports below 1024 need CAP_NET_BIND_SERVICE");
  }
  if (error == error_code{EADDRNOTAVAIL, boost::system::system_category()}) {
    return fail(ErrorCode::unavailable, "cannot listen on " + where +
                                            ": no interface of this machine has that address; bind one that " +
                                            "`ip address` shows");
  }
  return fail("cannot listen on " + where + ": " + error.message());
}

// Of a subnet's broadcast address only the kernel knows: without SO_BROADCAST it lets nobody connect to one.
bool is_broadcast(asio::io_context& loop, const Endpoint& at) {
  if (at.family != Endpoint::Family::v4) return false;
  asio::ip::udp::socket probe{loop};
  error_code error;
  probe.open(asio::ip::udp::v4(), error);
  if (!error) probe.connect(to_asio<asio::ip::udp>(at), error);
  return error == asio::error::access_denied;
}

// The kernel binds to a multicast or broadcast address; nobody could reach this node at it.
Fallible<void> check_bindable(asio::io_context& loop, const std::string& text, Endpoint at) {
  at.port = 1;  // port 0 asks for a free one
  if (is_wildcard(at) || (!at.is_unusable() && !is_broadcast(loop, at))) return success();
  return misuse(node_option("bind") + " '" + text +
                "': a multicast, broadcast or reserved address is nobody's own; bind a unicast "
                "address of this machine, or 0.0.0.0 or [::]");
}

error_code open_acceptor(tcp::acceptor& acceptor, const Endpoint& at) {
  const tcp::endpoint endpoint = to_asio<tcp>(at);
  error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) close_on_exec(acceptor);
  if (!error && at.family == Endpoint::Family::v6) acceptor.set_option(asio::ip::v6_only{true}, error);
  // Without it, connections of the previous run that linger in TIME_WAIT would forbid a restart. (UDP has no such
  // state; there the option would let a second process take our datagrams.)
  if (!error) acceptor.set_option(asio::socket_base::reuse_address{true}, error);
  if (!error) acceptor.non_blocking(true, error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(kBacklog, error);
  if (error) {
    error_code ignored;
    acceptor.close(ignored);
  }
  return error;
}

// An interface stands for one address of each IP version, and a host name for its first address.
Fallible<std::vector<Endpoint>> endpoints_to_bind(const HostPort& name) {
  if (auto of_interface = interface_addresses(name.host)) {
    if (of_interface->empty()) {
      return fail(ErrorCode::unavailable,
                  "cannot listen on " + name.host + ": the interface is down or has no address; see `ip address`");
    }
    for (Endpoint& at : *of_interface) at.port = name.port;
    return *of_interface;
  }
  const auto found = resolve(name);
  if (!found) return fail(found.error().code, found.error().message + ", and no interface has that name");
  return std::vector{found.value().front()};
}

bool has_ipv6(asio::io_context& loop) {
  error_code error;
  asio::ip::udp::socket(loop).open(asio::ip::udp::v6(), error);
  return error != asio::error::address_family_not_supported;
}

// An interface that does not exist yet looks like a host name without a dot.
bool may_be_link(const std::string& text) {
  const auto name = parse_host_port(text, "--bind");
  if (!name) return false;
  const std::string& host = name.value().host;
  return is_numeric(name.value()) || host.find('.') == std::string::npos || interface_addresses(host);
}

}  // namespace

Fallible<Binding> bind_endpoint(asio::io_context& loop, const Endpoint& where) {
  for (int attempt = 1;; ++attempt) {
    Binding out{std::make_shared<UdpSocket>(loop), tcp::acceptor{loop}, {}};
    if (const error_code error = out.udp->open(where)) {
      return bind_failure(where, "UDP", error);
    }
    out.at = out.udp->local();
    const error_code error = open_acceptor(out.acceptor, out.at);
    if (!error) return out;
    const bool again = where.port == 0 && error == asio::error::address_in_use;
    if (!again || attempt == kPortAttempts) return bind_failure(out.at, "TCP", error);
  }
}

Fallible<std::vector<Endpoint>> find_advertised(const std::vector<Endpoint>& bound, std::span<const Endpoint> seeds,
                                                std::span<const Endpoint> current) {
  std::vector<Endpoint> out;
  for (const Endpoint& at : bound) {
    auto own = is_wildcard(at) ? own_address(at.family, seeds, current) : at;
    if (!own) continue;
    own->port = at.port;
    out.push_back(*own);
  }
  if (out.empty())
    return fail(ErrorCode::unavailable,
                "this machine has no address that other members could reach; check its network, or give " +
                    address_option("advertise") + ", or " + node_option("bind") + " 127.0.0.1 for a trial");
  // Members and their programs prefer the first address, which also decides whether this is a loopback cluster.
  if (std::ranges::any_of(bound, is_wildcard)) {
    std::ranges::stable_sort(out, {}, [&seeds](const Endpoint& own) {
      return std::pair(rank_of(own, seeds), !seeds.empty() && own.family != seeds.front().family);
    });
  }
  return out;
}

Fallible<std::vector<Binding>> bind_all(asio::io_context& loop, const std::vector<std::string>& bind) {
  if (bind.empty()) return misuse("no address to listen on; give " + address_option("bind"));
  std::vector<Binding> out;
  for (const std::string& text : bind) {
    BOOST_OUTCOME_TRY(const HostPort name, parse_host_port(text, "--bind"));
    BOOST_OUTCOME_TRY(const std::vector<Endpoint> endpoints, endpoints_to_bind(name));
    for (const Endpoint& at : endpoints) {
      if (!out.empty() && is_wildcard(at) && at.family == Endpoint::Family::v6 && !has_ipv6(loop)) continue;
      if (out.size() == kBindingsMax) {
        return misuse("too many addresses to listen on; at most " + std::to_string(kBindingsMax) + " " +
                      node_option("bind"));
      }
      BOOST_OUTCOME_TRYV(check_bindable(loop, text, at));
      BOOST_OUTCOME_TRY(Binding made, bind_endpoint(loop, at));
      if (interface_addresses(name.host)) made.interface = text;
      out.push_back(std::move(made));
    }
  }
  return out;
}

Fallible<std::vector<Binding>> bind_available(asio::io_context& loop, const std::vector<std::string>& bind,
                                              std::vector<std::string>& missing) {
  auto all = bind_all(loop, bind);
  if (all || all.error().code != ErrorCode::unavailable || bind.size() == 1) return all;
  std::vector<std::string> present;
  for (const std::string& text : bind) {
    const auto one = bind_all(loop, {text});
    const bool is_missing = !one && one.error().code == ErrorCode::unavailable && may_be_link(text);
    (is_missing ? missing : present).push_back(text);
  }
  if (present.empty()) return all;
  BOOST_OUTCOME_TRY(std::vector<Binding> some, bind_all(loop, present));
  if (some.front().at.is_loopback()) return all;  // the first address would make this a loopback cluster
  return some;
}

Fallible<std::vector<Endpoint>> choose_advertised(const std::optional<std::string>& advertise,
                                                  const std::vector<Endpoint>& bound, std::span<const Endpoint> seeds) {
  if (!advertise) return find_advertised(bound, seeds);
  const auto find_bound = [&bound](Endpoint::Family family) {
    return std::find_if(bound.begin(), bound.end(), [family](const Endpoint& e) { return e.family == family; });
  };
  std::vector<Endpoint> out;
  BOOST_OUTCOME_TRY(const HostPort name, parse_host_port(*advertise, "--advertise"));
  BOOST_OUTCOME_TRY(const std::vector<Endpoint> found, resolve(name));
  const auto is_shared = [](const Endpoint& e) { return !e.is_loopback(); };
  const bool is_for_others = std::any_of(bound.begin(), bound.end(), is_shared);
  if (!is_numeric(name) && name.host != "localhost" && is_for_others && found.front().is_loopback()) {
    return misuse(node_option("advertise") + " '" + *advertise + "' resolves to " + found.front().to_string() +
                  ", where only this machine can reach this node (see /etc/hosts); give the address itself");
  }
  for (const Endpoint& one : found) {
    // The first of each family that this node has a socket for.
    const auto socket = find_bound(one.family);
    const auto same = [&one](const Endpoint& other) { return other.family == one.family; };
    if (socket == bound.end() || std::any_of(out.begin(), out.end(), same)) continue;
    Endpoint told = one;
    if (told.port == 0) told.port = socket->port;
    if (!told.is_unusable()) out.push_back(told);
  }
  if (out.empty()) {
    return misuse(node_option("advertise") + " " + *advertise +
                  " is not an address that others can reach this node at; it must be " +
                  "a unicast address of the same IP version as " + node_option("bind"));
  }
  return out;
}

}  // namespace quorumor
