#include "node/api/http_port.h"

#include "node/api/address.h"
#include "node/io/asio_endpoint.h"
#include "node/io/store/host_port.h"
#include "node/io/tcp_listener.h"

#include <boost/asio/ip/tcp.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

using HttpTcp = boost::asio::ip::tcp;

constexpr HttpLimits kHttpLimits{.body = 1024, .connections = kHttpConnectionsMax, .idle = std::chrono::seconds{5}};
constexpr std::string_view kCachedPaths[] = {"/metrics", "/healthz", "/readyz"};
constexpr std::chrono::milliseconds kCachedAnswerLifetime{100};
constexpr std::string_view kAnyHost = "0.0.0.0";

Fallible<void> listen_for_http(HttpTcp::acceptor& acceptor, const std::string& address) {
  const bool is_any = address.starts_with(':');
  BOOST_OUTCOME_TRY(const HostPort name, parse_host_port(is_any ? std::string(kAnyHost) + address : address, "--http"));
  BOOST_OUTCOME_TRY(const std::vector<Endpoint> found, resolve(name));
  // `listen_on_tcp` returns an error code. A machine without IPv6 goes on to the IPv4 address.
  if (is_any && !listen_on_tcp(acceptor, {HttpTcp::v6(), name.port})) return success();  // IPv4 too
  // A name with both kinds of address, such as localhost, means IPv4 to most clients.
  const auto v4 = std::find_if(found.begin(), found.end(), [](auto& e) { return e.family == Endpoint::Family::v4; });
  const auto error = listen_on_tcp(acceptor, to_asio<HttpTcp>(v4 == found.end() ? found.front() : *v4));
  if (!error) return success();
  return fail("--http '" + address + "': cannot listen: " + error.message() +
              "; give a free port at an address of this machine");
}

// Wraps `handler` with the rules in http_port.h. Only answers for kCachedPaths are cached, so clients cannot make the
// cache grow. The answer's status could not decide that: a node that waits for admission answers every path with 503.
HttpHandler make_probe_handler(AdminHandler handler) {
  using Steady = std::chrono::steady_clock;
  struct CachedAnswer {
    Steady::time_point expires_at;
    AdminAnswer answer;
  };
  std::map<std::string, CachedAnswer> empty;
  return [ask = std::move(handler), cache = std::move(empty)](const ServedRequest& request) mutable {
    const std::string_view method = request.method == "HEAD" ? "GET" : request.method;
    const std::string path(request.target.substr(0, request.target.find('?')));
    const bool is_cached = method == "GET" && std::ranges::count(kCachedPaths, path) != 0;
    const auto found = is_cached ? cache.find(path) : cache.end();
    if (found != cache.end() && Steady::now() < found->second.expires_at) return found->second.answer;
    AdminAnswer out = ask({method, path, request.body, /*later=*/{}, Entrance::http_port});
    if (out.allow == "GET") out.allow = "GET, HEAD";
    if (is_cached) cache[path] = {Steady::now() + kCachedAnswerLifetime, out};
    return out;
  };
}

}  // namespace

Fallible<std::string> complete_http_address(const std::string& text, const std::string& what) {
  const bool is_any = text.size() > 1 && text[0] == ':' && text.find_first_not_of("0123456789", 1) == std::string::npos;
  const std::string full = is_any ? std::string(kAnyHost) + text : text;
  BOOST_OUTCOME_TRY(const std::string out, complete_address(full, what, PortZero::allowed, kHttpPortDefault));
  return is_any ? out.substr(kAnyHost.size()) : out;
}

HttpPort::HttpPort(boost::asio::io_context& loop, AdminHandler handler)
    : http_(loop, {.limits = kHttpLimits}, make_probe_handler(std::move(handler))) {}

Fallible<std::unique_ptr<HttpPort>> HttpPort::open(boost::asio::io_context& loop, const std::string& address,
                                                   AdminHandler handler) {
  HttpTcp::acceptor acceptor(loop);
  BOOST_OUTCOME_TRYV(listen_for_http(acceptor, address));
  std::unique_ptr<HttpPort> port(new HttpPort(loop, std::move(handler)));
  port->address_ = port->http_.accept_from(std::move(acceptor));
  return port;
}

}  // namespace quorumor
