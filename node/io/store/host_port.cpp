#include "node/io/store/host_port.h"

#include "base/text.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <memory>
#include <string_view>

namespace quorumor {
namespace {

struct FreeInfo {
  void operator()(addrinfo* list) const noexcept { freeaddrinfo(list); }
};

constexpr std::string_view kDigits = "0123456789";

bool is_made_of(std::string_view text, std::string_view characters) {
  return text.find_first_not_of(characters) == std::string_view::npos;
}

// Nothing if some host may be called so.
const char* why_no_host(const std::string& host, bool is_bracketed) {
  if (host.empty()) return "the host is missing";
  if (is_bracketed) {
    in6_addr v6{};
    const std::string address = host.substr(0, host.find('%'));  // its interface comes after that
    if (inet_pton(AF_INET6, address.c_str(), &v6) != 1) return "no IPv6 address is in the brackets";
    if (!IN6_IS_ADDR_LINKLOCAL(&v6) && address == host) return nullptr;
    return "other machines cannot use a link-local address; give a global one, or one of fd00::/8";
  }
  if (host.find('$') != std::string::npos) return "a variable, which nobody replaces here";
  if (is_made_of(host, kDigits)) return "the host is only a number";
  in_addr v4{};
  if (is_made_of(host, "0123456789.") && inet_pton(AF_INET, host.c_str(), &v4) != 1) {
    return "an IPv4 address is four numbers from 0 to 255";
  }
  constexpr std::string_view kOfNames = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
  return is_made_of(host, kOfNames) ? nullptr : "a host's name has letters, digits, '.', '-' and '_' only";
}

}  // namespace

bool HostPort::is_service() const noexcept {
  return host.starts_with('_') &&
         (host.find("._udp.") != std::string::npos || host.find("._tcp.") != std::string::npos);
}

std::string HostPort::to_string() const {
  if (is_service()) return host;
  const bool brackets = host.find(':') != std::string::npos;
  return (brackets ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Fallible<HostPort> parse_host_port(const std::string& text, const std::string& what,
                                   std::optional<std::uint16_t> default_port) {
  const auto refused = [&](const char* why) {
    return misuse(what + " '" + text + "': " + why + "; write HOST:PORT or [IPV6]:PORT");
  };
  if (text.find(',') != std::string::npos) {
    return refused(
        "several addresses in one; give each by itself: repeat the flag or the argument, or write an array in the "
        "file");
  }
  if (text.find("://") != std::string::npos) return refused("a URL");
  HostPort out;
  out.host = text;
  if (out.is_service()) {
    if (text.find(':') != std::string::npos) return misuse(what + " '" + text + "': a service's records say its ports");
    if (const char* why = why_no_host(text, false)) return refused(why);
    return out;
  }
  const std::size_t colon = text.rfind(':');
  const bool is_bare = colon == std::string::npos || (text.front() == '[' && text.back() == ']');
  if (is_bare && default_port && !text.empty()) {
    if (is_made_of(text, kDigits)) return refused("a port without a host");
    out.port = *default_port;
  } else {
    if (colon == std::string::npos || colon + 1 == text.size()) return refused("the port is missing");
    out.host = text.substr(0, colon);
    const auto port = parse_unsigned<std::uint16_t>(std::string_view(text).substr(colon + 1));
    if (!port) return refused("the port is not a number from 0 to 65535");
    out.port = *port;
  }
  const bool is_bracketed = out.host.size() >= 2 && out.host.front() == '[' && out.host.back() == ']';
  if (is_bracketed) out.host = out.host.substr(1, out.host.size() - 2);
  if (!is_bracketed && out.host.find(':') != std::string::npos) return refused("an IPv6 address needs brackets");
  if (const char* why = why_no_host(out.host, is_bracketed)) return refused(why);
  return out;
}

Fallible<HostPort> parse_seed(const std::string& text, const std::string& what) {
  BOOST_OUTCOME_TRY(HostPort name, parse_host_port(text, what));
  if (!is_numeric(name)) {
    if (name.port == 0 && !name.is_service()) return misuse(what + " '" + text + "': port 0 is nobody's");
    return name;
  }
  BOOST_OUTCOME_TRY(const std::vector<Endpoint> found, resolve(name));
  if (!found.front().is_unusable()) return name;
  return misuse(what + " '" + text + "': no member can have this address; give the one that it advertises");
}

bool is_numeric(const HostPort& name) noexcept {
  in_addr v4{};
  in6_addr v6{};
  return inet_pton(AF_INET, name.host.c_str(), &v4) == 1 || inet_pton(AF_INET6, name.host.c_str(), &v6) == 1;
}

std::optional<Endpoint> resolved_endpoint(int family, const sockaddr* from, std::uint16_t port) noexcept {
  if (family == AF_INET) {
    sockaddr_in address{};
    std::memcpy(&address, from, sizeof address);
    std::uint8_t b[4];
    std::memcpy(b, &address.sin_addr, sizeof b);
    return Endpoint::v4(b[0], b[1], b[2], b[3], port);
  }
  if (family != AF_INET6) return std::nullopt;
  sockaddr_in6 address{};
  std::memcpy(&address, from, sizeof address);
  ByteArray<16> raw{};
  std::memcpy(raw.data(), &address.sin6_addr, raw.size());
  return Endpoint::v6(raw, port);
}

Fallible<std::vector<Endpoint>> resolve(const HostPort& name) {
  if (name.is_service()) return fail("'" + name.host + "' names a service; only addresses to join by may do that");
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_DGRAM;  // one answer an address, instead of one for each kind of socket
  hints.ai_flags = is_numeric(name) ? AI_NUMERICHOST : AI_ADDRCONFIG;
  addrinfo* raw = nullptr;
  const int error = getaddrinfo(name.host.c_str(), nullptr, &hints, &raw);
  const std::unique_ptr<addrinfo, FreeInfo> list{error == 0 ? raw : nullptr};
  std::vector<Endpoint> out;
  for (const addrinfo* at = list.get(); at != nullptr; at = at->ai_next) {
    const auto one = resolved_endpoint(at->ai_family, at->ai_addr, name.port);
    if (one && std::find(out.begin(), out.end(), *one) == out.end()) out.push_back(*one);
  }
  if (out.empty()) {
    const char* why = error != 0 ? gai_strerror(error) : "it has no address";
    return fail(ErrorCode::unavailable, "cannot resolve '" + name.host + "': " + why);
  }
  return out;
}

}  // namespace quorumor
