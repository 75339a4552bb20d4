#include "cli/dashboard/gate.h"

#include "base/endpoint.h"
#include "base/names.h"
#include "base/text.h"
#include "base/typed_text.h"

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>

#include <algorithm>

namespace quorumor::dashboard {
namespace {

namespace http = boost::beast::http;
using Action = decltype(Decision::action);
using RequestParser = http::request_parser<http::empty_body>;

constexpr std::string_view kApiPrefix = "/api/";
constexpr std::string_view kAgentRoutes[] = {"status", "members", "keys", "peers"};
constexpr std::string_view kWhyRoute = "why?name=";

// The port is ignored, because a tunnel or a proxy changes it.
bool is_own_host(const Gate& gate, std::string_view host) {
  const std::size_t colon = host.rfind(':');
  if (colon != std::string_view::npos && parse_unsigned<std::uint16_t>(host.substr(colon + 1))) {
    host = host.substr(0, colon);
  }
  const std::string name = lower_case(host);
  if (const auto numeric = Endpoint::parse(name + ":1")) return numeric->is_loopback() || !gate.is_loopback;
  return name == "localhost" || std::find(gate.hosts.begin(), gate.hosts.end(), name) != gate.hosts.end();
}

bool is_authorized(const Gate& gate, std::string_view authorization) {
  constexpr std::string_view kScheme = "bearer ";
  if (!gate.token) return true;
  return lower_case(authorization.substr(0, kScheme.size())) == kScheme &&
         token_digest(authorization.substr(kScheme.size())) == *gate.token;
}

Action find_route(std::string_view route) {
  if (route == "events") return ListEvents{};
  const bool is_listed = std::find(std::begin(kAgentRoutes), std::end(kAgentRoutes), route) != std::end(kAgentRoutes);
  const bool is_why = route.starts_with(kWhyRoute) && is_valid_member_name(route.substr(kWhyRoute.size()));
  if (is_listed || is_why) return AskAgent{"/v1/" + std::string(route)};
  return Refused{404, "no such route; the dashboard has status, members, keys, peers, events and why?name=NAME"};
}

Action find_asset(std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  for (const Asset& asset : assets()) {
    if (asset.path == (path == "/" ? "/index.html" : path)) return asset;
  }
  return Refused{404, "no such page; open /"};
}

Action action_for(const Gate& gate, const RequestParser& parser) {
  const auto& request = parser.get();
  if (request.count(http::field::host) != 1) return Refused{400, "the request must have one Host header"};
  if (!is_own_host(gate, request[http::field::host])) {
    return Refused{403, "this is not the dashboard's host name; open its numeric address, or add --allow-host NAME"};
  }
  if (request.method() != http::verb::get && request.method() != http::verb::head) {
    return Refused{405, "the dashboard is read-only; use GET"};
  }
  if (!parser.is_done()) return Refused{413, "a request to the dashboard must not have a body"};
  const std::string_view target = request.target();
  if (!target.starts_with(kApiPrefix)) return find_asset(target);
  if (!is_authorized(gate, request[http::field::authorization])) {
    return Refused{401, "the token is missing or wrong; send the header Authorization: Bearer TOKEN"};
  }
  return find_route(target.substr(kApiPrefix.size()));
}

}  // namespace

Digest token_digest(std::string_view token) noexcept { return hash("quorumor dashboard token", {as_bytes(token)}); }

Decision decide(const Gate& gate, std::string_view head) {
  RequestParser parser;
  parser.header_limit(kRequestMax);
  boost::beast::error_code error;
  parser.put(boost::asio::const_buffer(head.data(), head.size()), error);
  if (error || !parser.is_header_done()) return {Refused{400, "not an HTTP/1.1 request"}};
  return {action_for(gate, parser), parser.get().method() != http::verb::head};
}

}  // namespace quorumor::dashboard
