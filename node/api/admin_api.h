// The admin API without its transport: a pure function from a request to an answer, so that every path and error can be
// tested without a socket.
//   GET  /v1/members           GET  /v1/status        GET /v1/events[?since=N]   (a stream, see admin_server.h)
//   GET  /v1/log[?since=N]  (a stream too: what the agent says, at every level; log_ring.h)
//   GET  /v1/history  ({"events": [...], "log": [...]}: what both streams still hold)
//   GET  /v1/metrics (text for Prometheus, see metrics.h)
//   GET  /v1/peers (what each member uses of this node; see peers_json.h)
//   GET  /v1/syncs (the last joins and syncs; see syncs_json.h)
//   POST /v1/sync?name=NAME (begins a sync; the answer's "stream" is that of its report in /v1/syncs)
//   GET  /v1/why?name=NAME (a member's name or id; see why_json.h)
//   GET  /v1/audit?name=NAME (the same, with a certificate; see why_json.h)
//   POST /v1/join {"endpoints": ["HOST:PORT", ...]}   POST /v1/leave
//   GET  /v1/keys   POST /v1/keys/rotate {...}   POST /v1/keys/retire {"through": "N"}
//   POST /v1/keys/adopt {"chain": "NAME"}   (keys_json.h)
//   POST /v1/forget?name=NAME (a member's name or id: it goes from this node's list)
//   POST /v1/revoke {"record": "hex"}   POST /v1/force-leave {"record": "hex"}   (a verdict of the authority,
//                                       orders_json.h;
//        from a standby authority also with "endorsements": ["hex", ...])
//   POST /v1/enable[?force=true]   (a feature order, with the same body)
//   POST /v1/tags {"set": {"KEY": "VALUE", ...}, "delete": ["KEY", ...]}   (the status has this node's tags)
//   POST /v1/renew                       (takes the credential that `quorumor node renew` has put into NODEDIR)
//   POST /v1/event {"name": "...", "payload": "...", "payload_encoding": "text" or "base64", "ttl_ms": N}
//   POST /v1/query {"name": "...", ...}   (a stream: a line for each answer, and a last one; see query_json.h)
#pragma once

#include "node/api/event_log.h"
#include "node/api/json/requests.h"
#include "node/io/runtime/own_tags.h"
#include "services/events/selection.h"
#include "services/keys/keys.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// The operations behind the API. The agent implements them; tests use a fake.
class AdminHandler {
 public:
  virtual ~AdminHandler() = default;
  virtual std::string members() = 0;                                // JSON
  virtual std::string status() = 0;                                 // JSON
  virtual std::string metrics() = 0;                                // metrics.h
  virtual const LogRing* log() = 0;                                 // nullptr: the program keeps none
  virtual std::string peers() = 0;                                  // peers_json.h
  virtual std::string syncs() = 0;                                  // syncs_json.h
  virtual Fallible<std::string> sync(std::string_view member) = 0;  // JSON; fails if none can begin
  virtual Fallible<std::string> why(std::string_view member) = 0;   // JSON; fails if there is no such member
  virtual Fallible<std::string> audit(std::string_view member) = 0;
  virtual void join(std::vector<std::string> endpoints) = 0;
  virtual void leave() = 0;
  // A failure with `usage` is the client's error; any other is due to this node's state.
  virtual Fallible<void> broadcast(const EventOrder& order) = 0;
  virtual Fallible<std::shared_ptr<const LineRing>> ask(Question question) = 0;  // query_json.h; ends with the query
  virtual std::string keys() = 0;                                                // JSON
  virtual Fallible<Epoch> rotate(const RotateOptions& options) = 0;
  virtual Fallible<void> retire(Epoch through) = 0;
  virtual Fallible<void> adopt_chain(std::uint64_t name) = 0;
  virtual Fallible<void> forget(std::string_view member) = 0;  // fails if it is alive, or unknown
  // Failures as above; the record is content || signature.
  virtual Fallible<void> revoke(Bytes record) = 0;
  virtual Fallible<void> force_leave(Bytes record) = 0;
  virtual Fallible<void> enable(Bytes record) = 0;
  virtual Fallible<void> check_members_support(Bytes record) = 0;  // features_json.h
  // Endorsements of standby authorities; at most kEndorsedMax, possibly none.
  virtual Fallible<void> endorse(const std::vector<ByteVector>& records) = 0;
  // These two wait for the disk. They call `done` once, perhaps before they return.
  using Done = std::function<void(const Fallible<void>& result)>;
  virtual void when_verdicts_stored(Done done) = 0;
  virtual void change_tags(const TagChanges& changes, Done done) = 0;
  virtual Fallible<std::string> renew() = 0;  // JSON: the credential now in force
};

struct AdminAnswer;

struct AdminRequest {
  std::string_view method;
  std::string_view target;  // path and query
  std::string_view body;
  std::function<void(const AdminAnswer&)> later = {};  // gets the answer that follows one with `is_deferred`
};

struct AdminAnswer {
  unsigned status = 200;
  std::string body;                     // of content_type
  std::string_view allow;               // 405: the method that this path supports
  std::optional<std::uint64_t> follow;  // instead of a body: stream lines from this sequence number on
  std::string_view content_type = "application/json";
  const LineRing* lines = nullptr;            // with follow: of which ring
  std::shared_ptr<const LineRing> kept = {};  // the same, if nobody else owns it
  bool is_deferred = false;                   // the request waits for the disk: send nothing yet
};

AdminAnswer answer_admin(AdminHandler& handler, const EventRing& events, const AdminRequest& request);
AdminAnswer admin_error(unsigned status, std::string_view message);

}  // namespace quorumor
