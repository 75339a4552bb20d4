// The admin API on a Unix socket: HTTP/1.1, so that curl --unix-socket and any language can use it. Mode 0600 in a 0700
// directory is the only access control: a user who can connect could also read the node's identity.
#pragma once

#include "base/failure.h"
#include "node/api/http_server.h"
#include "node/io/listener.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>

#include <filesystem>
#include <functional>
#include <memory>

namespace quorumor {

using AdminHandler = std::function<AdminAnswer(const AdminRequest& request)>;

HttpOptions admin_socket_options(const HttpLimits& limits);

class AdminServer {
 public:
  // Requires: the node's directory is locked by this process (an existing socket was left by a dead agent, and is
  // removed); the rings in the handler's answers outlive the server. On error: one line, nothing left behind.
  static Fallible<std::unique_ptr<AdminServer>> start(boost::asio::io_context& loop, const std::filesystem::path& path,
                                                      AdminHandler handler, const HttpLimits& limits = {});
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
  AdminServer(boost::asio::io_context& loop, std::filesystem::path path, AdminHandler handler,
              const HttpLimits& limits);

  std::filesystem::path path_;
  HttpServer http_;
  std::shared_ptr<Listener<boost::asio::local::stream_protocol>> listener_;
};

}  // namespace quorumor
