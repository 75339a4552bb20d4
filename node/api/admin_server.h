// The admin API on a Unix socket: HTTP/1.1, so that curl --unix-socket and any language can use it. Mode 0600 in a 0700
// directory is the only access control: a user who can connect could also read the node's identity.
//
// The server shares the protocol's thread, so a client must never block it: requests, connections and time are limited,
// and writes are asynchronous. /v1/events is chunked, one JSON line per change, and stays open. A reader that falls
// behind the event ring is disconnected with a last line {"error": "..."} that says where to continue.
#pragma once

#include "base/failure.h"
#include "node/api/admin_api.h"
#include "wire/limits.h"

#include <boost/asio/io_context.hpp>

#include <filesystem>
#include <functional>
#include <memory>

namespace quorumor {

struct AdminLimits {
  std::size_t body = 64 * 1024;
  std::size_t raw_body = limits::kLargePayload;  // of the routes whose body is a payload (takes_raw_body)
  std::size_t header = 8 * 1024;
  std::size_t connections = 16;
  std::size_t messages = 12;               // of `connections`, for POST /v1/send: it may wait for an hour
  std::size_t refused = 4;                 // so many above that get a 503; any further are closed at once
  std::chrono::milliseconds idle{10'000};  // to receive a request, to send an answer, to wait for the next
  std::chrono::milliseconds disk{60'000};  // for a request that waits for the disk; then it gets a 503
  std::size_t batch = 16 * 1024;           // bytes of events handed to the socket at once
  bool keeps_alive = true;                 // false: one request for each connection
};

using AdminHandler = std::function<AdminAnswer(const AdminRequest& request)>;

class AdminServer {
 public:
  // Requires: the node's directory is locked by this process (an existing socket was left by a dead agent, and is
  // removed); the rings in the handler's answers outlive the server. On error: one line, nothing left behind.
  static Fallible<std::unique_ptr<AdminServer>> start(boost::asio::io_context& loop, const std::filesystem::path& path,
                                                      AdminHandler handler, const AdminLimits& limits = {});
  ~AdminServer();

  // Later requests go to `handler`. Open connections stay. Requires: not called from the handler.
  void set_handler(AdminHandler handler);
  // Called when the ring has grown: sends the new events to followers.
  void announce();
  // Stops accepting connections and removes the socket. Call it before the directory's lock is released: after that,
  // the socket may belong to the next agent.
  void stop_accepting();
  // Then closes open connections: completes answers in progress and sends followers the rest of the ring, within one
  // second at most. Calls `done` on the loop.
  void finish(std::function<void()> done);
  std::size_t connections() const;

 private:
  struct Impl;
  explicit AdminServer(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace quorumor
