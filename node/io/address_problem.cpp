#include "node/io/address_problem.h"

#include "base/wording.h"
#include "node/io/asio_endpoint.h"
#include "node/io/store/host_port.h"

#include <algorithm>

namespace quorumor {
namespace {

using Found = std::optional<AddressProblem>;

// Nothing for a name, which only a resolver knows.
std::optional<Endpoint> numeric_endpoint(const std::string& text) {
  const auto name = parse_host_port(text, "");
  if (!name || !is_numeric(name.value())) return std::nullopt;
  const auto found = resolve(name.value());
  return found ? std::optional(found.value().front()) : std::nullopt;
}

// Port 0 asks for a free port, or for the one that --bind got: the address itself may still be good.
bool is_nobodys(Endpoint at) {
  if (at.port == 0) at.port = 1;
  return at.is_unusable();
}

bool overlap(const Endpoint& a, const Endpoint& b) {
  const bool same_host = a.address == b.address || is_wildcard(a) || is_wildcard(b);
  return a.port != 0 && a.port == b.port && a.family == b.family && same_host;
}

Found find_in_bind(const std::vector<std::string>& bind) {
  if (bind.size() > kBindingsMax) {
    return AddressProblem{"bind", {}, "too many addresses to listen on; at most " + std::to_string(kBindingsMax)};
  }
  std::vector<std::pair<Endpoint, const std::string*>> known;
  for (const std::string& text : bind) {
    const auto at = numeric_endpoint(text);
    if (!at) continue;
    if (!is_wildcard(*at) && is_nobodys(*at)) {
      return AddressProblem{"bind", text,
                            "a multicast, broadcast or reserved address is nobody's own; bind a unicast "
                            "address of this machine, or 0.0.0.0 or [::]"};
    }
    for (const auto& [other, other_text] : known) {
      if (overlap(*at, other)) {
        return AddressProblem{"bind", text, "'" + *other_text + "' listens there already; leave one of the two out"};
      }
    }
    known.emplace_back(*at, &text);
  }
  return std::nullopt;
}

Found find_in_advertise(const std::vector<std::string>& bind, const std::string& advertise) {
  const auto told = numeric_endpoint(advertise);
  if (!told) return std::nullopt;
  if (is_nobodys(*told)) {
    return AddressProblem{"advertise", advertise,
                          "nobody can reach this node there; give a unicast address that others connect to"};
  }
  const auto may_serve = [&told](const std::string& text) {
    const auto at = numeric_endpoint(text);
    return !at || at->family == told->family;
  };
  if (bind.empty() || std::any_of(bind.begin(), bind.end(), may_serve)) return std::nullopt;
  return AddressProblem{"advertise", advertise, "this node listens on no address of that IP version; bind one too"};
}

}  // namespace

Failure AddressProblem::to_failure() const {
  return misuse(node_option(option) + (text.empty() ? "" : " '" + text + "'") + ": " + message);
}

Found find_address_problem(const std::vector<std::string>& bind, const std::optional<std::string>& advertise,
                           const std::vector<std::string>& join) {
  if (auto found = find_in_bind(bind)) return found;
  if (advertise) {
    if (auto found = find_in_advertise(bind, *advertise)) return found;
  }
  if (join.size() > kSeedsMax) {
    return AddressProblem{"join", {}, "too many addresses; at most " + std::to_string(kSeedsMax) + " are used"};
  }
  for (const std::string& text : join) {
    const auto at = numeric_endpoint(text);
    if (at && at->is_unusable()) {
      return AddressProblem{"join", text, "no member can have this address; give the one that it advertises"};
    }
  }
  return std::nullopt;
}

}  // namespace quorumor
