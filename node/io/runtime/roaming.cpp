// Follows this machine's addresses while the node runs.
//
//  * A wildcard socket stays open, and only the advertised address changes. An interface gets new sockets.
//  * An address given with --advertise never changes.
//  * While the machine or the interface has no address, nothing changes: the old address may come back.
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

void Runtime::listen(Binding binding) {
  listening_.push_back(binding.at);
  if (!binding.interface.empty()) interfaces_[binding.interface].push_back(binding.at);
  const bool is_advertised =
      has_fixed_advertise_ ? std::ranges::count(advertised_, binding.at) > 0 : !is_wildcard(binding.at);
  sockets_.add(binding.udp, is_advertised, [this](const Endpoint& from, Bytes datagram) {
    call([&](NodeCore& core, Instant now) { return core.on_datagram(now, from, datagram); });
  });
  if (watches_refusals_) {
    binding.udp->watch_refusals([this](const Endpoint& to, Bytes quote, bool is_by_router) {
      call([&](NodeCore& core, Instant now) { return core.on_refused(now, to, quote, is_by_router); });
    });
  }
  streams_->accept_from(std::move(binding.acceptor));
}

void Runtime::watch_addresses() {
  if (interfaces_.empty() && std::ranges::none_of(listening_, is_wildcard)) return;
  address_watch_ = std::make_shared<AddressWatch>(loop_, [this] {
    for (const auto& interface : interfaces_) follow_interface(interface.first);
    if (!has_fixed_advertise_) follow_advertised();
    // TCP would retransmit from a lost address for minutes.
    streams_->end_if([](const Endpoint& local) { return !is_own_address(local); });
  });
  address_watch_->start();
}

void Runtime::follow_interface(const std::string& bind) {
  std::vector<Endpoint>& bound = interfaces_.at(bind);
  const std::string name = parse_host_port(bind, "--bind").value().host;
  for (Endpoint wanted : interface_addresses(name).value_or(std::vector<Endpoint>{})) {
    if (closed_) return;
    wanted.port = bound.front().port;
    const auto same_version = std::ranges::find(bound, wanted.family, &Endpoint::family);
    const bool is_new_version = same_version == bound.end();
    if (is_new_version ? listening_.size() == kBindingsMax : interface_has(name, *same_version)) continue;
    auto binding = bind_endpoint(loop_, wanted);
    if (!binding) {
      // An IPv6 address cannot be bound during duplicate address detection. Its end is another change.
      if (is_own_address(wanted)) note(binding.error().message);
      continue;
    }
    if (!is_new_version) {
      const Endpoint lost = *same_version;
      bound.erase(same_version);
      std::erase(listening_, lost);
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
  const auto found = find_advertised(usable, route_targets_, advertised_);
  if (!found || std::ranges::is_permutation(found.value(), advertised_)) return;
  // A node never moves between a loopback cluster and a real network: they have different rules for addresses.
  if (found.value().front().is_loopback() != advertised_.front().is_loopback()) return;
  const std::vector<Endpoint> former = std::exchange(advertised_, found.value());
  call([&](NodeCore& core, Instant now) { return core.set_addresses(now, advertised_); });
  note("this node's address has changed from " + address_list(former) + " to " + address_list(advertised_));
}

}  // namespace quorumor
