// Tests one seed for `doctor`, with the agent's own resolver, TLS streams and UDP sockets (docs/protocol/paths.md).
#pragma once

#include "cli/agent/seed_findings.h"
#include "node/io/store/host_port.h"
#include "node/io/udp/udp_socket.h"

#include <boost/asio/io_context.hpp>

#include <memory>
#include <optional>
#include <vector>

namespace quorumor {

struct VisitIdentity {
  Bundle bundle;
  SigningKey key;
};

class SeedVisits {
 public:
  // Without an identity, a visit ends after the TLS handshake. `patience` limits the handshake, then the hello.
  // Requires: the sockets are open on `loop`, and not started.
  SeedVisits(boost::asio::io_context& loop, std::vector<std::shared_ptr<UdpSocket>> sockets,
             std::optional<VisitIdentity> identity, Duration patience);
  ~SeedVisits();
  SeedVisits(const SeedVisits&) = delete;
  SeedVisits& operator=(const SeedVisits&) = delete;

  // Runs the loop until the test is over. Tries up to four addresses of a name, and reports the one that got furthest.
  SeedReport visit(const HostPort& seed);

 private:
  Fallible<std::vector<Endpoint>> look_up(const HostPort& seed);
  void greet(SeedReport& report);
  void echo(SeedReport& report);
  void on_datagram(const Endpoint& from, Bytes datagram);
  UdpSocket* socket_for(const Endpoint& to) const;
  template <class Condition>
  void run_until(const Condition& is_done, Duration limit);

  boost::asio::io_context& loop_;
  std::vector<std::shared_ptr<UdpSocket>> sockets_;
  std::vector<Endpoint> bound_;  // the addresses of the sockets, from which TCP leaves too
  std::optional<VisitIdentity> identity_;
  Duration patience_;
  SeedReport* echoing_ = nullptr;
};

}  // namespace quorumor
