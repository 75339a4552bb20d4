// Follows this machine's addresses while the node runs.
//
//  * A wildcard socket stays open, and only the advertised address changes. An interface gets new sockets.
//  * An address given with --advertise never changes.
//  * While the machine or the interface has no address, nothing changes: the old address may come back.
//  * When the route to the seeds moves to another address, the traffic follows, even if the old address still works.
#include "node/io/asio_endpoint.h"
#include "node/io/runtime/runtime.h"
#include "node/io/store/host_port.h"
#include "node/io/tls/streams.h"
#include "node/io/udp/address_watch.h"
#include "node/io/udp/binding.h"
#include "node/io/udp/own_addresses.h"

#include <algorithm>
#include <string>

namespace quorumor {
namespace {

std::string address_list(const std::vector<Endpoint>& endpoints) {
  std::string out;
  for (const Endpoint& at : endpoints) out += (out.empty() ? "" : ", ") + at.to_string();
  return out;
}

}  // namespace

// Passes the binding's datagrams, ICMP errors (refusals) and TCP connections to the core from now on.
void Runtime::listen(Binding binding) {
  listening_.push_back(binding.at);
  if (!binding.interface.empty()) interfaces_[binding.interface].push_back(binding.at);
  const bool is_advertised =
      has_fixed_advertise_ ? std::ranges::count(advertised_, binding.at) > 0 : !is_wildcard(binding.at);
  sockets_.add(binding.udp, is_advertised, [this, udp = binding.udp.get()](const Endpoint& from, Bytes datagram) {
    // `asked_at` is the local address to which this datagram was sent.
    if (former_addresses_.ignores(clock_.now(), from, udp->asked_at())) return;
    call([&](NodeCore& core, Instant now) { return core.on_datagram(now, from, datagram); });
  });
  if (watches_refusals_) {
    // `quote` is the start of the refused datagram, which the ICMP error repeats.
    binding.udp->watch_refusals([this](const Endpoint& to, Bytes quote, bool is_by_router) {
      call([&](NodeCore& core, Instant now) { return core.on_refused(now, to, quote, is_by_router); });
    });
  }
  streams_->accept_from(std::move(binding.acceptor));
}

void Runtime::watch_addresses() {
  if (interfaces_.empty() && std::ranges::none_of(listening_, is_wildcard)) return;
  route_sources_ = route_sources();
  address_watch_ = std::make_shared<AddressWatch>(loop_, [this] { follow_addresses(); });
  address_watch_->start();
}

// The seeds whose routes choose this node's address. Loopback seeds count only for a node that advertises loopback.
// Many systems resolve their own host name to a loopback address, which says nothing about the way to other members.
std::vector<Endpoint> Runtime::route_targets() const {
  std::vector<Endpoint> out = numeric_seeds_;
  out.insert(out.end(), resolved_seeds_.begin(), resolved_seeds_.end());
  std::erase_if(out, [this](const Endpoint& seed) { return seed.is_loopback() != advertised_.front().is_loopback(); });
  return out;
}

// For each IP version, the address that leads to the seeds, if this node listens there.
std::vector<Endpoint> Runtime::route_sources() const {
  std::vector<Endpoint> out;
  for (const Endpoint::Family family : {Endpoint::Family::v4, Endpoint::Family::v6}) {
    const auto source = own_address(family, route_targets(), advertised_);
    if (!source) continue;
    const auto receives = [&](const Endpoint& at) {
      return at.family == family && (is_wildcard(at) || at.address == source->address);
    };
    if (std::ranges::any_of(listening_, receives)) out.push_back(*source);
  }
  return out;
}

void Runtime::follow_addresses() {
  if (!address_watch_ || closed_) return;
  for (const auto& interface : interfaces_) follow_interface(interface.first);
  if (!has_fixed_advertise_) {
    follow_advertised();
    follow_routes();
  }
  // TCP would retransmit from a lost address for minutes.
  streams_->end_if([](const Endpoint& local, const Endpoint& /*peer*/) { return !is_own_address(local); });
}

// If the route to the seeds has another source address now, moves the traffic off the former one.
void Runtime::follow_routes() {
  for (const Endpoint& source : route_sources()) {
    const auto known = std::ranges::find(route_sources_, source.family, &Endpoint::family);
    if (known == route_sources_.end()) {
      route_sources_.push_back(source);
    } else if (known->address != source.address) {
      const Endpoint former = std::exchange(*known, source);
      // Relays keep a hidden node's path while it answers there, so the node ignores its former address for a while.
      if (core_->stats().network.is_hidden) former_addresses_.add(clock_.now(), former);
      // Ends the streams on the former uplink that a new dial would route over another one.
      streams_->end_if([&former](const Endpoint& local, const Endpoint& peer) {
        const auto routed = local.address == former.address ? preferred_source(peer) : std::nullopt;
        return routed && routed->address != former.address;
      });
    }
  }
}

// Keeps one binding for each IP version at the best address of `bind`, which is one value of --bind.
void Runtime::follow_interface(const std::string& bind) {
  std::vector<Endpoint>& bound = interfaces_.at(bind);
  const HostPort name = parse_host_port(bind, "--bind").value();
  auto addresses = interface_addresses(name.host, route_targets(), bound).value_or(std::vector<Endpoint>{});
  if (is_numeric(name)) {  // not an interface, but an address that the machine did not have at the start
    if (const auto numeric = resolve(name)) addresses = numeric.value();
  }
  // A socket at the address of --advertise stays for as long as the machine has that address.
  const auto is_pinned = [this](const Endpoint& at) {
    return has_fixed_advertise_ && std::ranges::count(advertised_, at) > 0 && is_own_address(at);
  };
  for (Endpoint wanted : addresses) {
    if (closed_) return;
    wanted.port = bound.empty() ? name.port : bound.front().port;
    const auto same_version = std::ranges::find(bound, wanted.family, &Endpoint::family);
    const bool is_new_version = same_version == bound.end();
    if (is_new_version && listening_.size() == kBindingsMax) continue;
    if (!is_new_version && (wanted == *same_version || is_pinned(*same_version))) continue;
    auto binding = bind_endpoint(loop_, wanted);
    if (!binding) {
      // An IPv6 address cannot be bound during duplicate address detection. The watch reports its end.
      if (is_own_address(wanted)) note(binding.error().message);
      continue;
    }
    if (!is_new_version) {
      const Endpoint lost = *same_version;
      bound.erase(same_version);
      std::erase(listening_, lost);
      // `remove` returns how many datagrams the kernel has dropped on that socket.
      counters_.datagrams_lost += sockets_.remove(lost);
      streams_->stop_accepting(lost);
    }
    binding.value().interface = bind;
    listen(std::move(binding.value()));
  }
}

void Runtime::follow_advertised() {
  std::vector<Endpoint> usable = listening_;
  std::erase_if(usable, [](const Endpoint& at) { return !is_wildcard(at) && !is_own_address(at); });
  // Chooses the addresses to advertise as at the start, where a wildcard stands for the address that leads to the
  // seeds.
  const std::vector<Endpoint> seeds = route_targets();
  const auto found = find_advertised(usable, seeds, advertised_);
  if (!found || found.value() == advertised_) return;
  // DNS varies the order of the seeds, so a new order alone counts only if its first address is better.
  if (std::ranges::is_permutation(found.value(), advertised_) &&
      rank_of(found.value().front(), seeds) >= rank_of(advertised_.front(), seeds))
    return;
  // A node never moves between a loopback cluster and a real network: they have different rules for addresses.
  if (found.value().front().is_loopback() != advertised_.front().is_loopback()) return;
  const std::vector<Endpoint> former = std::exchange(advertised_, found.value());
  call([&](NodeCore& core, Instant now) { return core.set_addresses(now, advertised_); });
  note("this node's address has changed from " + address_list(former) + " to " + address_list(advertised_));
}

}  // namespace quorumor
