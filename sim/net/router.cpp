#include "sim/net/router.h"

#include "base/assert.h"

namespace quorumor::sim {
namespace {

constexpr std::uint32_t kFirstDynamicPort = 32'768, kDynamicPorts = 32'768;

}  // namespace

// An odd stride visits every dynamic port, in an order that gives a peer no neighboring port to guess.
std::uint16_t Router::next_port() {
  return static_cast<std::uint16_t>(kFirstDynamicPort + ++ports_drawn_ * 12'347 % kDynamicPorts);
}

bool Router::is_taken(Instant now, std::uint16_t port) const {
  const auto found = mappings_.find(port);
  return found != mappings_.end() && is_fresh(now, found->second.sent_at);
}

std::uint16_t Router::port_for(Instant now, Index machine, std::uint16_t bound_port, const Flow& flow) {
  if (flow.port != 0 && is_fresh(now, flow.sent_at)) return flow.port;
  if (kind_ != NatKind::symmetric) {
    const auto last = last_port_.find(machine);
    if (last != last_port_.end() && is_taken(now, last->second) && owner(last->second) == machine) return last->second;
    if (!is_taken(now, bound_port)) return bound_port;
  }
  for (std::uint32_t tries = 0;; ++tries) {
    QUORUMOR_ASSERT(tries < kDynamicPorts);
    if (const std::uint16_t port = next_port(); !is_taken(now, port)) return port;
  }
}

std::uint16_t Router::send(Instant now, Index machine, std::uint16_t bound_port, const Endpoint& remote) {
  if (kind_ == NatKind::one_to_one) return bound_port;
  Flow& flow = flows_[{machine, remote}];
  flow = {kind_ == NatKind::firewall ? bound_port : port_for(now, machine, bound_port, flow), now};
  mappings_[flow.port] = {machine, now};
  last_port_[machine] = flow.port;
  return flow.port;
}

bool Router::admits(Instant now, Index machine, std::uint16_t port, const Endpoint& remote) const {
  if (kind_ == NatKind::one_to_one) return true;
  Endpoint first = remote, last = remote;
  if (kind_ == NatKind::address_filtered) {
    first.port = 0;
    last.port = 65'535;
  }
  const auto end = flows_.upper_bound({machine, last});
  for (auto at = flows_.lower_bound({machine, first}); at != end; ++at) {
    if (at->second.port == port && is_fresh(now, at->second.sent_at)) return true;
  }
  return false;
}

std::optional<Router::Index> Router::owner(std::uint16_t port) const {
  const auto found = mappings_.find(port);
  return found == mappings_.end() ? std::nullopt : std::optional{found->second.machine};
}

void Router::forget(Index machine) {
  flows_.erase(flows_.lower_bound({machine, Endpoint{}}), flows_.lower_bound({machine + 1, Endpoint{}}));
  std::erase_if(mappings_, [machine](const auto& entry) { return entry.second.machine == machine; });
  last_port_.erase(machine);
}

}  // namespace quorumor::sim
