#include "agent/health/check_address.h"

#include "base/text.h"

#include <algorithm>

namespace quorumor {
namespace {

Fallible<HostPort> parse_checked_server(const std::string& text, std::optional<std::uint16_t> default_port) {
  BOOST_OUTCOME_TRY(HostPort server, parse_host_port(one_line(text), "the address", default_port));
  if (server.port == 0) return misuse("needs a host and a port from 1 to 65535, such as 127.0.0.1:8080");
  return server;
}

}  // namespace

Fallible<CheckAddress> parse_tcp_check(const std::string& text) {
  BOOST_OUTCOME_TRY(HostPort server, parse_checked_server(text, std::nullopt));
  return CheckAddress{std::move(server)};
}

Fallible<CheckAddress> parse_http_check(const std::string& url) {
  constexpr std::string_view kScheme = "http://";
  constexpr std::uint16_t kHttpPort = 80;
  if (url.starts_with("https://")) return misuse(R"(cannot use TLS; write command = ["curl", "-fsS", "URL"] instead)");
  if (!url.starts_with(kScheme)) return misuse("takes a URL such as \"http://127.0.0.1:8080/health\"");
  if (!std::all_of(url.begin(), url.end(), [](char c) { return c > ' ' && c <= '~' && c != '#'; })) {
    return misuse("has a space, a '#' or a character outside ASCII; remove it, or write it as %XX");
  }
  const std::size_t end = std::min(url.find_first_of("/?", kScheme.size()), url.size());
  std::string host = url.substr(kScheme.size(), end - kScheme.size());
  if (host.find('@') != std::string::npos) return misuse("takes no user or password; use a command, such as curl");
  BOOST_OUTCOME_TRY(HostPort server, parse_checked_server(host, kHttpPort));
  const std::string rest = url.substr(end);
  return CheckAddress{std::move(server), std::move(host), rest.starts_with('/') ? rest : "/" + rest};
}

}  // namespace quorumor
