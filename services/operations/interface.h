// What a service offers to applications (ServiceDeclaration::interface). The admin API, the command line, the metrics
// and the handlers read these tables, and know no service by name. services/README.md has an example.
#pragma once

#include "services/operations/line_queue.h"
#include "services/operations/notice.h"
#include "services/operations/operation.h"
#include "services/operations/url_query.h"
#include "wire/features.h"

#include <memory>

namespace quorumor {

class LineRing;     // node/api/log_ring.h
struct MemberView;  // membership/parts/results/stats.h
struct Stats;       // the node's counters, sizes and features, also in stats.h

// The answer to a request that has succeeded. One of the four forms is set.
struct RouteAnswer {
  std::string json{};  // or the text of OperationInfo::content_type
  Payload raw{};
  std::shared_ptr<LineQueue> lines{};
  const LineRing* ring = nullptr;  // the notices or the log, from the line `follow` on
  std::uint64_t follow = 0;        // the number of the first line to send
};
// A usage failure becomes the status 400. OperationInfo has the statuses of other failures.
using Respond = std::function<void(const Fallible<RouteAnswer>&)>;

// The running node, for one request.
class RouteContext {
 public:
  struct Named {
    NodeId id;
    std::string name;
  };
  using Sink = std::function<void(const OperationNews&)>;
  using LineWriter = void (*)(const OperationNews& news, LineQueue& lines);
  using Watcher = std::function<void(const Report& event, const Services& services, LineQueue& lines)>;

  virtual const Services& services() const = 0;
  virtual const std::string& label() const = 0;  // of the cluster
  virtual Instant now() const = 0;
  virtual WallTime wall_now() const = 0;
  virtual Stats stats() const = 0;
  virtual void for_each_member(const std::function<void(const MemberView&)>& visit) const = 0;
  // Fails unless this process supports all these features. `needed_by` is the subject of the message.
  virtual Fallible<void> check_features(std::string_view needed_by, Features features) const = 0;
  // The member with this name or id; this node if `member` is empty. Fails with `not_found`.
  virtual Fallible<Named> find_member(const std::string& member) const = 0;
  // Starts the operation in the core. Unless that fails at once, `sink` gets the result.
  virtual Fallible<void> begin(AnyOperation operation, Sink sink) const = 0;
  // The same for an operation with several results. `write` gets each, until the client has dropped the lines.
  virtual Fallible<void> stream(AnyOperation operation, const std::shared_ptr<LineQueue>& lines,
                                LineWriter write) const = 0;
  // Calls `watcher` with each later event, until the client has dropped the lines. No event can fall between what a
  // route has read and this call.
  virtual void watch(const std::shared_ptr<LineQueue>& lines, Watcher watcher) const = 0;

 protected:
  ~RouteContext() = default;
};

struct RequestText {
  std::string_view query{};
  std::string_view body{};
  Payload raw{};  // owns `body` if the route takes bytes; never null then
};

struct HttpRequest {
  OperationInfo info{};
  std::string target{};
  Payload body{};
};

// Made by route_of (route_of.h).
struct ServiceRoute {
  using Serve = std::function<void(const RouteContext&, const Respond&)>;  // responds once, perhaps later

  OperationInfo info{};
  std::vector<std::string> fields{};  // of the request
  bool takes_query = false;
  bool takes_bytes = false;
  // Checks a request completely, without a node.
  Fallible<Serve> (*parse)(const RequestText&) = nullptr;
  HttpRequest (*from_arguments)(const UrlQuery&) = nullptr;  // only with OperationInfo::command
};

struct Gauge {
  std::string_view name;  // without "quorumor_"
  std::string_view help;
  std::uint64_t value = 0;
};

// One line of `quorumor check`.
struct CheckResult {
  std::string subject;  // "quorum"
  bool is_well = false;
  std::string text;
  bool is_warning = false;  // well, but the operator should read it

  static CheckResult warning(std::string subject, std::string text) {
    return {std::move(subject), /*is_well=*/true, std::move(text), /*is_warning=*/true};
  }
};

// A service's field in GET /v1/status, and what `quorumor status` and `quorumor check` make of it. All are required.
struct StatusSection {
  std::string_view key;
  boost::json::value (*json)(const Services&);  // null: the field is left out
  const char* title;                            // of its line; at most 11 characters
  std::string (*line)(const boost::json::value&);
  CheckResult (*check)(const boost::json::value&);
};

struct ServiceInterface {
  std::vector<ServiceRoute> routes{};
  std::vector<NoticeType> notices{};
  std::vector<Gauge> (*gauges)(const Services&) = nullptr;
  std::vector<StatusSection> status{};
  // While this fails, the route /readyz reports that the node is not ready. `quorumor wait` asks that route only in a
  // cluster with agreed views.
  Fallible<void> (*check_ready)(const Services&) = nullptr;
};

}  // namespace quorumor
