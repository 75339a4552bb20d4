// The port of --http: /metrics, /healthz and /readyz over TCP, for Prometheus and an orchestrator's probes. Clients are
// not authenticated, and the port shares the protocol's thread. So:
//  * Every request is marked as Entrance::http_port, and the table of commands (admin_api.cpp) offers it only probes.
//  * A connection carries one request, limited in size and time. The admin socket has its own connections.
//  * At kHttpConnectionsMax, a new connection replaces the oldest one of the address that holds the most. So slow
//    clients cannot lock out a probe, which a refusal of new connections would allow.
//  * An answer is cached for a moment, because counting a large member table costs much more than asking for it.
//  * HEAD is answered like GET, and a query is ignored: load balancers and Prometheus send both.
#pragma once

#include "node/api/admin_server.h"

#include <cstdint>
#include <memory>
#include <string>

namespace quorumor {

inline constexpr std::uint16_t kHttpPortDefault = 9947;
inline constexpr std::size_t kHttpConnectionsMax = 32;

// Accepts HOST[:PORT], and :PORT for all addresses. Ensures: a text that HttpPort::open accepts.
Fallible<std::string> complete_http_address(const std::string& text, const std::string& what);

class HttpPort {
 public:
  // Blocks while a host name is resolved. Calls `handler` only on the loop, and never after its own destruction.
  static Fallible<std::unique_ptr<HttpPort>> open(boost::asio::io_context& loop, const std::string& address,
                                                  AdminHandler handler);

  std::string address() const { return address_; }  // HOST:PORT, as bound

 private:
  HttpPort(boost::asio::io_context& loop, AdminHandler handler);

  HttpServer http_;
  std::string address_;
};

}  // namespace quorumor
