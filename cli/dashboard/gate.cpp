#include "cli/dashboard/gate.h"

#include "base/endpoint.h"
#include "base/names.h"
#include "base/text.h"
#include "base/typed_text.h"

#include <algorithm>
#include <chrono>

namespace quorumor::dashboard {
namespace {

// Trusted Types make the browser refuse innerHTML and similar sinks, so members' text cannot become markup.
constexpr HttpField kCommonHeaders[] = {
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
     "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
     "require-trusted-types-for 'script'; trusted-types 'none'"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"X-Content-Type-Options", "nosniff"},
    {"Referrer-Policy", "no-referrer"},
    {"Cache-Control", "no-store"}};

constexpr std::string_view kApiPrefix = "/api/";
constexpr std::string_view kAgentRoutes[] = {"status", "members", "keys", "peers", "sites", "lease"};
constexpr std::string_view kWhyRoute = "why?name=";
constexpr std::string_view kStateRoute = "state?member=";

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
  return lower_case(authorization.substr(0, kScheme.size())) == kScheme &&
         token_digest(authorization.substr(kScheme.size())) == gate.token;
}

bool is_about_member(std::string_view route, std::string_view prefix) {
  return route.starts_with(prefix) && is_valid_member_name(route.substr(prefix.size()));
}

Decision find_route(std::string_view route) {
  if (route == "events") return ListEvents{};
  if (route == "check") return RunCheck{};
  const bool is_listed = std::find(std::begin(kAgentRoutes), std::end(kAgentRoutes), route) != std::end(kAgentRoutes);
  if (is_listed || is_about_member(route, kWhyRoute)) return AskAgent{"/v1/" + std::string(route)};
  if (is_about_member(route, kStateRoute)) return AskAgentForState{"/v1/" + std::string(route)};
  return Refused{404,
                 "no such route; the dashboard has status, members, keys, peers, sites, lease, events, check, "
                 "why?name=NAME and state?member=NAME"};
}

Decision find_asset(std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  for (const Asset& asset : assets()) {
    if (asset.path == (path == "/" ? "/index.html" : path)) return asset;
  }
  return Refused{404, "no such page; open /"};
}

}  // namespace

Digest token_digest(std::string_view token) noexcept { return hash("quorumor dashboard token", {as_bytes(token)}); }

HttpOptions http_options() {
  return {.limits = {.header = 16 * 1024,  // browsers send the cookies of all servers on localhost
                     .connections = 64,
                     .idle = std::chrono::seconds{5},
                     .answer = std::chrono::seconds{30},
                     .drain = 64 * 1024},
          .reads_body = false,
          .headers = kCommonHeaders,
          .when_header_too_large = admin_error(431, "the request is larger than 16 KiB; clear this host's cookies"),
          .when_malformed = admin_error(400, "not an HTTP/1.1 request")};
}

Decision decide(const Gate& gate, const ServedRequest& request) {
  if (!request.host) return Refused{400, "the request must have one Host header"};
  if (!is_own_host(gate, *request.host)) {
    return Refused{403, "this is not the dashboard's host name; open its numeric address, or add --allow-host NAME"};
  }
  if (request.method != "GET" && request.method != "HEAD") return Refused{405, "the dashboard is read-only; use GET"};
  if (request.has_unread_body) return Refused{413, "a request to the dashboard must not have a body"};
  const std::string_view target = request.target;
  if (!target.starts_with(kApiPrefix)) return find_asset(target);
  if (!is_authorized(gate, request.authorization)) {
    return Refused{401, "the token is missing or wrong; send the header Authorization: Bearer TOKEN"};
  }
  return find_route(target.substr(kApiPrefix.size()));
}

}  // namespace quorumor::dashboard
