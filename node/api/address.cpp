#include "node/api/address.h"

#include "node/io/store/host_port.h"

#include <algorithm>

namespace quorumor {
namespace {

bool is_printable(const std::string& text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 0x7f; });
}

}  // namespace

Fallible<std::string> complete_address(const std::string& text, const std::string& what, PortZero zero,
                                       std::uint16_t default_port) {
  // Checked before it is quoted: what is refused for its characters must not reach a terminal in the error either.
  if (text.size() > kAddressMax || !is_printable(text)) {
    return misuse(what + ": not an address; write HOST:PORT or [IPV6]:PORT");
  }
  BOOST_OUTCOME_TRY(const HostPort parsed, parse_host_port(text, what, default_port));
  if (parsed.is_service() && zero == PortZero::allowed) {
    return misuse(what + " '" + text + "': a service names others' addresses; write HOST:PORT or [IPV6]:PORT");
  }
  if (parsed.port == 0 && !parsed.is_service() && zero == PortZero::refused) {
    return misuse(what + " '" + text + "': port 0 cannot be reached; give the real port");
  }
  return parsed.to_string();
}

}  // namespace quorumor
