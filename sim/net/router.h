// The UDP state of one NAT router or stateful firewall, in the terms of RFC 4787: which outside port a datagram leaves
// by (mapping), and which datagrams may come in (filtering). Addresses are the world's business
// (sim/world/routing.cpp).
//
// * A flow is a machine and a remote endpoint. Only outbound datagrams create and refresh it.
// * A mapping lasts as long as one of its flows. It keeps the machine's bound port if that is free, as Linux does, so a
//   second machine with the same port gets another port, and a different one after each expiry.
// * Nothing is drawn from a generator. Cost: O(log flows). Not thread-safe.
#pragma once

#include "base/endpoint.h"
#include "base/time.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace quorumor::sim {

enum class NatKind : std::uint8_t {
  one_to_one,        // each machine has a public address of its own; nothing is filtered, and nothing expires
  address_filtered,  // one mapping per machine; it admits any port of an address that the machine has sent to
  port_filtered,     // one mapping per machine; it admits the endpoints that the machine has sent to
  symmetric,         // a new mapping for each destination, which admits only that destination
  firewall           // no translation; it admits the endpoints that the machine has sent to
};

// Whether the machines behind such a router share its public address.
constexpr bool shares_address(NatKind kind) { return kind != NatKind::one_to_one && kind != NatKind::firewall; }

struct RouterSpec {
  NatKind kind = NatKind::port_filtered;
  Duration mapping_timeout = std::chrono::seconds(30);
  std::optional<std::uint32_t> zone = std::nullopt;  // of its public addresses, as in NodeSpec
  std::uint8_t subnet = 1;  // machines get 192.168.subnet.2, .3 ...; routers with the same subnet repeat addresses
};

// What the firewall and the link of one machine let through.
struct Ports {
  bool is_udp_blocked = false;                 // in both directions
  bool is_tcp_closed = false;                  // dials to the machine get no answer; it can dial out
  std::size_t datagram_max = ~std::size_t{0};  // bytes, in both directions; longer datagrams vanish
  std::size_t segment_max = ~std::size_t{0};   // the same for the data of TCP segments
  friend bool operator==(const Ports&, const Ports&) = default;
};

class Router {
 public:
  using Index = std::size_t;

  explicit Router(const RouterSpec& spec) : kind_(spec.kind), timeout_(spec.mapping_timeout) {}

  // Notes an outbound datagram, and returns its source port on the outside.
  std::uint16_t send(Instant now, Index machine, std::uint16_t bound_port, const Endpoint& remote);
  // Whether a datagram from `remote` to the outside port `port` reaches `machine`.
  bool admits(Instant now, Index machine, std::uint16_t port, const Endpoint& remote) const;
  // The machine that was last mapped to `port`, even if the mapping has expired.
  std::optional<Index> owner(std::uint16_t port) const;
  // The source port of an outbound TCP connection.
  std::uint16_t stream_port() { return next_port(); }
  void forget(Index machine);

 private:
  struct Flow {
    std::uint16_t port = 0;
    Instant sent_at;
  };
  struct Mapping {
    Index machine = 0;
    Instant sent_at;
  };
  bool is_fresh(Instant now, Instant sent_at) const { return now - sent_at < timeout_; }
  bool is_taken(Instant now, std::uint16_t port) const;
  std::uint16_t port_for(Instant now, Index machine, std::uint16_t bound_port, const Flow& flow);
  std::uint16_t next_port();

  NatKind kind_;
  Duration timeout_;
  std::map<std::pair<Index, Endpoint>, Flow> flows_;
  std::map<std::uint16_t, Mapping> mappings_;
  std::map<Index, std::uint16_t> last_port_;
  std::uint32_t ports_drawn_ = 0;
};

}  // namespace quorumor::sim
