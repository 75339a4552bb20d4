// A stand-in for the node behind the admin socket, for tests of the transport. It parses each request with the real
// table, runs no handler, and gives one answer of each shape: a body, an endless stream, a stream that ends, and a
// deferred answer.
#pragma once

#include "node/api/admin_server.h"
#include "node/api/event_log.h"
#include "node/api/json/answers.h"
#include "node/api/operations.h"
#include "services/events/operations.h"
#include "services/events/selection.h"

#include <functional>

namespace quorumor {

struct FakeHandler {
  // This object and `events` must outlive the server.
  AdminHandler with(const EventRing& events) {
    return [this, &events](const AdminRequest& request) { return answer(events, request); };
  }

  AdminAnswer answer(const EventRing& events, const AdminRequest& request) {
    if (const auto parsed = parse_admin_request(request); !parsed) return parsed.error();
    const std::string_view target = request.target;
    if (target == "/v1/members") return {200, members_json};
    if (target.starts_with("/v1/events")) {
      const std::size_t mark = target.find('=');
      if (mark == std::string_view::npos) return {.follow = events.newest() + 1, .lines = &events};
      return {.follow = events.next_after(std::stoull(std::string(target.substr(mark + 1)))), .lines = &events};
    }
    if (target.starts_with("/v1/payload?")) return {.raw = body ? body : make_payload(std::string("a\0b", 3))};
    if (target.starts_with("/v1/state?") && queue) return {.queue = queue};
    if (request.method == "GET") return {200, R"({"joined":true})"};
    if (refuses) return admin_error(409, "the node refuses");
    if (target == "/v1/query") {
      const auto lines = std::make_shared<LineQueue>(1024);
      QueryNews end;
      end.is_over = true;
      add_answer(*lines, end);
      return {.queue = lines};
    }
    body = request.raw;
    if (const bool is_message = target.starts_with("/v1/send"); is_disk_slow || is_message) {
      waiting.push_back(request.later);
      return {.is_deferred = true, .ends_by_itself = is_message};
    }
    if (target == "/v1/join") joined = parse_valid<api::JoinSeeds>({.body = request.body}).value().endpoints.value();
    if (target == "/v1/leave") {
      ++leaves;
      if (on_leave) on_leave();
    }
    return {202, R"({"accepted":true})"};
  }

  std::string members_json = "[]";
  bool refuses = false;                                          // every POST
  bool is_disk_slow = false;                                     // every POST is deferred
  std::vector<std::function<void(const AdminAnswer&)>> waiting;  // for the slow disk, or a message's receipt
  std::vector<std::string> joined;
  Payload body;                      // of the last POST, if it was raw; GET /v1/payload returns it
  std::shared_ptr<LineQueue> queue;  // for GET /v1/state?...
  int leaves = 0;
  std::function<void()> on_leave;
};

inline Event some_event(std::string reason = {}) {
  Event out;
  out.kind = Event::Kind::member_alive;
  out.id.fill(std::byte{1});
  out.name = "n1";
  out.reason = std::move(reason);
  return out;
}

}  // namespace quorumor
