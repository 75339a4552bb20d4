// The HTTP/1.1 server of the admin socket, the port of --http and the dashboard. HttpOptions holds what differs between
// them. Only http_server.cpp compiles Beast, which parses the requests and frames the answers.
//
// The server may share the protocol's thread, so a client must never block it: requests, connections and time are
// limited, and writes are asynchronous. An answer to HEAD has no body. A stream is chunked, one JSON line per change,
// and stays open. A reader that falls behind its LineRing is disconnected with a last line {"error": "..."} that says
// where to continue.
//
// A connection moves to another lane (admin_api.h) while its request waits or streams, and gets a 503 if that lane is
// full. A request with the header `Priority: u=0` (RFC 9218) stays in the lane `brief`, as `quorumor leave` must.
// stream.
#pragma once

#include "node/api/admin_api.h"
#include "wire/limits.h"

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorumor {

// The defaults are the admin socket's. Sizes are in bytes.
struct HttpLimits {
  std::size_t body = 64 * 1024;
  std::size_t raw_body = limits::kLargePayload;  // of the routes whose body is a payload (HttpOptions::is_raw)
  std::size_t header = 8 * 1024;
  std::size_t connections = 16;            // in HttpLane::brief
  std::size_t followers = 32;              // in HttpLane::follower
  std::size_t messages = 12;               // in HttpLane::message; each may hold a raw body
  std::size_t writes = 16;                 // in HttpLane::disk
  std::size_t refused = 4;                 // further connections that get HttpOptions::when_full; the rest are closed
  std::chrono::milliseconds idle{10'000};  // to receive a request, to send an answer, to wait for the next
  std::chrono::milliseconds disk{60'000};  // for a request that waits for the disk; then it gets a 503
  // From a request's header to the end of its answer. If set, it replaces `idle` and `disk` for that time.
  std::optional<std::chrono::milliseconds> answer{};
  std::size_t batch = 16 * 1024;    // of a stream, handed to the socket at once
  std::size_t drain = 1024 * 1024;  // unread input that is dropped after the last answer

  constexpr std::size_t sockets_max() const noexcept { return connections + followers + messages + writes + refused; }
};

struct HttpField {
  std::string_view name, value;
};

struct HttpOptions {
  HttpLimits limits{};
  bool keeps_alive = false;              // false: one request for each connection
  bool reads_body = true;                // false: the handler is called after the header
  std::span<const HttpField> headers{};  // added to each answer that is not a stream
  // Which routes take a payload as their body, and which lane each uses.
  bool (*is_raw)(std::string_view method, std::string_view target) = nullptr;
  HttpLane (*lane_of)(std::string_view method, std::string_view target) = nullptr;
  // The answer to a connection above the limit, unless an idle one can be closed. If there is none, that connection
  // replaces the oldest one of the address that holds the most, so slow clients cannot lock out others.
  std::optional<AdminAnswer> when_full{};
  // The default for both is a 400 with the parser's reason.
  std::optional<AdminAnswer> when_header_too_large{};
  std::optional<AdminAnswer> when_malformed{};
};

// The views are valid only during the handler's call.
struct ServedRequest : AdminRequest {
  std::optional<std::string_view> host{};  // empty unless there is exactly one Host header
  std::string_view authorization{};
  bool has_unread_body = false;  // only without HttpOptions::reads_body
};

// Requires: `later` is called only after the handler has returned, and the rings in its answers outlive the server.
using HttpHandler = std::function<AdminAnswer(const ServedRequest& request)>;

// Use it only on the loop's thread. Destroying it closes all connections.
class HttpServer {
 public:
  using Socket = boost::asio::generic::stream_protocol::socket;

  HttpServer(boost::asio::io_context& loop, HttpOptions options, HttpHandler handler);
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Serves the connections of a listening socket. Returns its address as HOST:PORT.
  std::string accept_from(boost::asio::ip::tcp::acceptor listening);
  // Serves one connection.
  void serve(Socket socket, const boost::asio::ip::address& from = {});

  // Later requests go to `handler`. Open connections stay. Requires: not called from the handler.
  void set_handler(HttpHandler handler);
  // Sends new lines to the *followers*: the clients whose answer is a stream from a LineRing or a LineQueue.
  void announce();
  // Closes all connections: completes answers in progress and sends followers the rest of their lines, within one
  // second at most. Calls `done` on the loop. Requires: no further connection is served.
  void finish(std::function<void()> done);
  std::size_t connections() const;

 private:
  struct Shared;
  class Session;
  std::shared_ptr<Shared> shared_;
};

}  // namespace quorumor
