// Addresses in a world with routers: where a datagram or a dial arrives, which source it shows, and roaming.
//
// * Machines behind one router reach each other at their own addresses, and not at the router's (no hairpinning).
// * A datagram's source is translated when it is sent. The receiver's filter decides when it arrives, so two datagrams
//   that cross on the way can punch a hole.
// * A router drops inbound TCP silently, unless it is one-to-one. TCP mappings do not expire.
// * A dial to a private address outside the dialer's own network, or to an abandoned address, gets no answer.
// * Streams that depend on a lost address fall silent at both ends, as over a cut link that never heals.
#include "sim/world/streams.h"
#include "sim/world/world_parts.h"

namespace quorumor::sim {
namespace {

constexpr std::size_t kHostsPerRouter = 250;

Endpoint with_port(Endpoint endpoint, std::uint16_t port) {
  endpoint.port = port;
  return endpoint;
}

bool is_behind_a_router(const Endpoint& e) {
  return e.family == Endpoint::Family::v4 && e.address[0] == std::byte{192} && e.address[1] == std::byte{168};
}

}  // namespace

World::RouterId World::add_router(const RouterSpec& spec) {
  QUORUMOR_ASSERT(spec.mapping_timeout > Duration{});
  const RouterId id = sites_.size();
  sites_.push_back(std::make_unique<Site>(spec));
  number_router(id);
  is_routed_ = true;
  return id;
}

void World::number_router(RouterId id) {
  Site& site = *sites_[id];
  if (!shares_address(site.spec.kind)) return;
  site.address = next_address(site.spec.zone);
  site_by_address_.emplace(with_port(site.address, 0), id);
}

const RouterSpec& World::router(RouterId router) const { return sites_[router]->spec; }
std::optional<World::RouterId> World::router_of(Index node) const { return nodes_[node]->router; }
const Endpoint& World::public_endpoint(Index node) const { return nodes_[node]->outside; }
const Ports& World::ports(Index node) const { return nodes_[node]->ports; }

void World::set_ports(Index node, const Ports& ports) {
  nodes_[node]->ports = ports;
  is_routed_ = true;
}

bool World::is_neighbor(Index a, Index b) const {
  return a != kNobody && b != kNobody && nodes_[a]->router && nodes_[a]->router == nodes_[b]->router;
}

bool World::is_filtered(Index node) const {
  const auto& router = nodes_[node]->router;
  return router && sites_[*router]->spec.kind != NatKind::one_to_one;
}

const Endpoint& World::endpoint_for(Index from, Index to) const {
  return is_neighbor(from, to) ? nodes_[to]->endpoint : nodes_[to]->outside;
}

// --- giving and taking addresses -----------------------------------------------------------------------------------

void World::attach(Index index, std::optional<RouterId> router, std::optional<std::uint32_t> zone) {
  Node& node = *nodes_[index];
  node.router = router;
  if (router) zone = sites_[*router]->spec.zone;
  network_.set_zone(index, zone.value_or(0));
  attach_outside(index, zone);
  node.endpoint = node.outside;
  if (!router) return;
  Site& site = *sites_[*router];
  QUORUMOR_ASSERT(site.machines.size() < kHostsPerRouter);
  if (site.spec.kind != NatKind::firewall) {
    do {
      const auto host = static_cast<std::uint8_t>(2 + site.leases++ % kHostsPerRouter);
      node.endpoint = Endpoint::v4(192, 168, site.spec.subnet, host, node.outside.port);
    } while (site.machines.contains(node.endpoint));
  }
  site.machines.emplace(node.endpoint, index);
}

void World::attach_outside(Index index, std::optional<std::uint32_t> zone) {
  Node& node = *nodes_[index];
  if (node.router && shares_address(sites_[*node.router]->spec.kind)) {
    node.outside = sites_[*node.router]->address;
  } else {
    node.outside = next_address(zone);
    by_endpoint_.insert_or_assign(node.outside, index);
  }
}

void World::take_place(Index index, Index gone) {
  Node& node = *nodes_[index];
  const Node& old = *nodes_[gone];
  node.endpoint = old.endpoint;
  node.outside = old.outside;
  node.router = old.router;
  if (node.router) sites_[*node.router]->machines.insert_or_assign(node.endpoint, index);
  if (!node.router || !shares_address(sites_[*node.router]->spec.kind)) {
    by_endpoint_.insert_or_assign(node.outside, index);
  }
}

void World::detach(Index index) {
  Node& node = *nodes_[index];
  by_endpoint_.erase(node.outside);
  if (!node.router) return;
  sites_[*node.router]->machines.erase(node.endpoint);
  sites_[*node.router]->router.forget(index);
}

void World::roam(Index index, std::optional<RouterId> router, std::optional<std::uint32_t> zone) {
  Node& node = *nodes_[index];
  is_routed_ = true;
  abandoned_.insert(with_port(node.outside, 0));
  streams_->sever(index, false);
  detach(index);
  attach(index, router, zone);
  node.readdressed_at = now_;
  node.owes_addresses = true;
  tell_addresses(index);
}

void World::renumber(RouterId id) {
  Site& site = *sites_[id];
  site_by_address_.erase(with_port(site.address, 0));
  number_router(id);
  for (const auto& [endpoint, index] : std::map(site.machines)) {
    if (site.spec.kind == NatKind::firewall) {
      roam(index, id);
      continue;
    }
    Node& node = *nodes_[index];
    abandoned_.insert(with_port(node.outside, 0));
    by_endpoint_.erase(node.outside);
    streams_->sever(index, true);
    site.router.forget(index);
    attach_outside(index, site.spec.zone);
    node.readdressed_at = now_;
  }
}

std::optional<Instant> World::readdressed_at(Index node) const { return nodes_[node]->readdressed_at; }

// A stopped process learns its address when it goes on. A configured address stays, as in the daemon.
void World::tell_addresses(Index index) {
  Node& node = *nodes_[index];
  if (node.paused || !std::exchange(node.owes_addresses, false)) return;
  if (!node.core || node.fallen || !node.spec.advertise.empty()) return;
  const std::vector<Endpoint> endpoints{node.endpoint};
  correct_wall_clock(index);
  carry_out(index, node.core->set_addresses(now_of(index), endpoints));
}

// --- datagrams and dials -------------------------------------------------------------------------------------------

World::Index World::destination(Index from, const Endpoint& to) const {
  if (!is_routed_) return node_at(to);
  const auto own = from == kNobody ? std::nullopt : nodes_[from]->router;
  if (own) {
    const auto& machines = sites_[*own]->machines;
    if (const auto local = machines.find(to); local != machines.end()) return local->second;
  }
  if (const Index owner = node_at(to); owner != kNobody) return is_neighbor(from, owner) ? kNobody : owner;
  const auto found = site_by_address_.find(with_port(to, 0));
  if (found == site_by_address_.end() || found->second == own) return kNobody;
  const Site& site = *sites_[found->second];
  if (const auto owner = site.router.owner(to.port)) return *owner;
  // The bound port may be mapped before the datagram arrives.
  return to == site.address && !site.machines.empty() ? site.machines.begin()->second : kNobody;
}

bool World::passes_ports(Index node, std::size_t size) const {
  const Ports& ports = nodes_[node]->ports;
  return !ports.is_udp_blocked && size <= ports.datagram_max;
}

// Returns the source that the receiver sees, or nothing if the datagram does not leave the sender's network.
std::optional<Endpoint> World::leave_network(Index from, Index receiver, const Transmit& t) {
  const Node& node = *nodes_[from];
  if (!passes_ports(from, t.datagram.size())) return std::nullopt;
  if (!node.router || is_neighbor(from, receiver) || is_behind_a_router(t.to)) return node.endpoint;
  return with_port(node.outside, sites_[*node.router]->router.send(now_, from, node.endpoint.port, t.to));
}

bool World::enters_network(const Happening& h) const {
  const Node& node = *nodes_[h.node];
  if (!passes_ports(h.node, h.data.size())) return false;
  if (is_neighbor(h.sender, h.node)) return h.to == node.endpoint;
  if (!node.router) return h.to == node.outside;
  return h.to.address == node.outside.address && sites_[*node.router]->router.admits(now_, h.node, h.to.port, h.from);
}

bool World::accepts_dial(Index from, Index to) const {
  return !nodes_[to]->ports.is_tcp_closed && (is_neighbor(from, to) || !is_filtered(to));
}

bool World::is_dial_dropped(Index from, const Endpoint& to) const {
  if (!is_routed_) return false;
  if (const Index receiver = destination(from, to); receiver != kNobody) return !accepts_dial(from, receiver);
  return is_behind_a_router(to) || abandoned_.contains(with_port(to, 0)) || node_at(to) != kNobody ||
         site_by_address_.contains(with_port(to, 0));
}

Endpoint World::stream_source(Index from, Index to) {
  const Node& node = *nodes_[from];
  if (!node.router || is_neighbor(from, to)) return node.endpoint;
  Site& site = *sites_[*node.router];
  return shares_address(site.spec.kind) ? with_port(node.outside, site.router.stream_port()) : node.outside;
}

}  // namespace quorumor::sim
