// The port of --serf-rpc: Serf's RPC protocol over TCP, for the `serf` command and Serf's client libraries
// (docs/guide/serf.md). Everything runs on the loop's thread.
//
// If all places are taken, a new connection replaces the oldest that is not admitted, so strangers cannot take the
// place of a client with the key. An attacker can still: read the key on the path, because Serf's protocol has no
// encryption; keep new clients out by connecting faster than they can send their key.
#pragma once

#include "agent/handlers/handler.h"
#include "node/api/runtime_admin.h"

namespace quorumor::serf {

inline constexpr std::size_t kConnectionsMax = 64;

// The references stay valid until RpcPort::close.
struct ServedNode {
  RuntimeAdmin& admin;  // requires: its program has a log, and tells whether it is leaving
  const std::vector<Handler>& handlers;
  Duration gossip_interval;
  std::function<void(const std::string& line)> warn;
};

class RpcPort {
 public:
  // Reads the key. Clients are served once both `listen` and `serve` have been called, in either order.
  static Fallible<std::unique_ptr<RpcPort>> make(boost::asio::io_context& loop, const std::string& key_file);
  ~RpcPort();

  // Fails for an address outside loopback without a key. Blocks while a host name is resolved. May be repeated after a
  // failure.
  Fallible<void> listen(const std::string& host_port);
  bool is_serving() const noexcept;
  std::string address() const;  // HOST:PORT, as bound
  // Requires: called once, before the runtime's first event and before the functions below.
  void serve(const ServedNode& node);
  // See ClientStreams. Requires: not closed.
  bool wants(const Delivery& event) const;
  void on_event(const Report& event);
  void on_handler_answer(const Delivery& query, AnswerStatus status, Bytes payload);
  // Sends what the sockets still take, and closes them. Call it before the runtime closes.
  void close();

 private:
  struct Impl;
  explicit RpcPort(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace quorumor::serf
