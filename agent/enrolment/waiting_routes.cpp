#include "agent/enrolment/waiting_routes.h"

namespace quorumor {

AdminAnswer answer_while_waiting(const AdminRequest& request, const WaitingNode& node) {
  const auto is = [&request](std::string_view method, std::string_view target) {
    return request.method == method && request.target == target;
  };
  if (request.entrance == Entrance::http_port) {  // anybody may ask there, so it gives no reason
    const bool is_liveness = request.target.substr(0, request.target.find('?')) == "/healthz";
    return {is_liveness ? 200U : 503U, node.status.waiting_for ? "waiting to start\n" : "waiting for admission\n",
            "text/plain"};
  }
  if (is("GET", "/healthz")) return {200, R"({"ok":true})"};
  if (is("GET", "/v1/status")) return {200, api::json_text(node.status)};
  if (is("GET", "/v1/log")) return {.follow = node.log.newest() + 1, .lines = &node.log};
  if (is("POST", "/v1/leave")) {
    node.leave();
    return {202, R"({"accepted":true})"};
  }
  return admin_error(503, fail(ErrorCode::not_joined, api::waiting_line(node.status)));
}

}  // namespace quorumor
