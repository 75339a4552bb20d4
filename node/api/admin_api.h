// The admin API without its transport. Every route is a declared operation (services/operations/route_of.h), of the
// node itself (operations.h) or of a service. Routing, the 404 and 405 answers and `GET /v1/commands` follow from them.
//
// A request is parsed completely before any handler runs. So a bad request changes nothing, and the parsers can be
// fuzzed without a node.
#pragma once

#include "base/failure.h"
#include "node/api/log_ring.h"
#include "services/operations/line_queue.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

class RuntimeAdmin;

struct AdminAnswer {
  unsigned status = 200;
  std::string body{};  // of content_type
  std::string_view content_type = "application/json";
  std::string_view allow{};               // 405: the method that this path supports
  std::optional<std::uint64_t> follow{};  // instead of a body: stream lines from this sequence number on
  const LineRing* lines = nullptr;        // with follow: of which ring
  std::shared_ptr<LineQueue> queue{};     // instead of a body: stream these lines
  Payload raw{};                          // instead of a body: exactly these bytes, without a final newline
  bool is_deferred = false;               // the request waits: send nothing yet
  bool ends_by_itself = false;  // with is_deferred: the wait has its own timeout, so HttpLimits::disk does not apply
};
AdminAnswer admin_error(unsigned status, const Failure& failure);
AdminAnswer admin_error(unsigned status, std::string_view message);  // the code follows from the status

// How a request arrived. Anybody may connect to the port of --http, so only the table's probes exist there.
enum class Entrance { admin_socket, http_port };

struct AdminRequest {
  std::string_view method;
  std::string_view target;  // path and query
  std::string_view body;
  std::function<void(const AdminAnswer&)> later = {};  // gets the answer that follows one with `is_deferred`
  Entrance entrance = Entrance::admin_socket;
  Payload raw{};  // if not null, it owns `body`, and the route shares it instead of copying
};

// True for the routes whose body is a payload and not JSON. The transport asks before it reads the body.
bool takes_raw_body(std::string_view method, std::string_view target);

// What occupies a connection. Each lane has its own limit, so requests that last long cannot lock out the others.
enum class HttpLane : std::uint8_t {
  brief,     // a request that is being read or answered, or an idle connection
  follower,  // a stream of lines
  message,   // a message or a call that waits for a member
  disk       // a change that waits for its write
};
// The transport asks before the request has any effect. A GET is `brief` until its answer turns out to be a stream.
HttpLane lane_of(std::string_view method, std::string_view target);

// A command with its parsed parameters. The error is the answer to a bad request: 400, 404 or 405.
using AdminAction = std::function<AdminAnswer(RuntimeAdmin& admin)>;
Result<AdminAction, AdminAnswer> parse_admin_request(const AdminRequest& request);

}  // namespace quorumor
