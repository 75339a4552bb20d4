// The operations that read the node as a whole (operations.h).
#pragma once

#include "node/api/json/objects.h"
#include "node/api/metrics.h"
#include "services/operations/request_text.h"
#include "services/state/check_results.h"

namespace quorumor {

class NodeContext;

// The filter of GET /v1/members.
struct MemberSelection {
  bool only_usable = false;
  std::vector<std::string> healthy{};     // these checks must be passing
  std::vector<std::string> name_parts{};  // the name contains one of these, or one is the id; empty: any member

  bool matches(bool usable, const CheckResults& checks) const;
};

namespace api {

// --- members ---

struct GetMembers {
  QUORUMOR_FIELDS(GetMembers, (Omittable<Text>, usable), (Omittable<Text>, healthy), (Omittable<Text>, match));
  static constexpr std::size_t kMatchesMax = 16;
  MemberSelection selection{};
  using Result = Members;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/members",
      .text =
          "Returns an array with one object per member, as this node sees it. `?usable=true` selects the members that "
          "can "
          "take work, and `?healthy=NAME,NAME` those of them whose named `checks` are all passing. "
          "`?match=TEXT,TEXT` selects the members whose name contains one of the texts, or whose id is one."};

  Fallible<void> validate();
  void serve(const NodeContext& c, const Respond& respond) const;
};

QUORUMOR_JSON_OBJECT(MembersDigest, (Text, digest));

// Lets a program sleep until it must read the members again. Notices end the stream at once. The digest covers the
// changes that have no notice, such as an address at which a member has answered.
struct AwaitChange {
  QUORUMOR_FIELDS(AwaitChange, (bool, addresses));
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/changes",
      .text =
          "Streams one line with a `digest` of the members, without their times and paths. The stream ends when a "
          "member, its state, its checks or the view may have changed. With `addresses=true`, the digest also covers "
          "the answer of `/v1/addresses`. Repeat the request every few seconds, and compare the digests."};

  Fallible<RouteAnswer> serve(const NodeContext& c) const;
};

struct GetPeers {
  using Result = Peers;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/peers",
      .text =
          "Returns `peers`: for each member, the requests `used` and `refused` by channel, and the `share` of its rate "
          "limit in use (0 to 1)."};

  static RouteAnswer serve(const NodeContext& c);
};

struct GetWhy {
  QUORUMOR_FIELDS(GetWhy, (Text, name));
  using Result = Why;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/why",
      .text = "Explains the state of the member `?name=NAME` (a name or an id). Answers 404 for an unknown member."};

  Fallible<void> validate();
  Fallible<RouteAnswer> serve(const NodeContext& c) const;
};

struct GetAudit {
  QUORUMOR_FIELDS(GetAudit, (Text, name));
  using Result = Audit;
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/v1/audit",
                                       .text =
                                           "Returns `why` as above, the `authority` key and a `certificate` (hex, or "
                                           "null) for the member `?name=NAME`."};

  Fallible<void> validate();
  Fallible<RouteAnswer> serve(const NodeContext& c) const;
};

// --- this node ---

struct GetStatus {
  using Result = Status;
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/v1/status",
                                       .text = "Returns this node's state, tags, quorum, counters and problems."};

  static RouteAnswer serve(const NodeContext& c);
};

struct GetMetrics {
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/v1/metrics",
                                       .text = "Returns the metrics in Prometheus's text format.",
                                       .content_type = kMetricsContentType};

  static RouteAnswer serve(const NodeContext& c);
};

struct GetCommands {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/commands",
      .text = "Returns an array with the `method`, `path` and `description` of each route."};

  static std::vector<Route> serve(const NodeContext& c);
};

struct GetNotices {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/notices",
      .text = "Returns an array with the `name` and `description` of each notice that a service declares."};

  static std::vector<NoticeText> serve(const NodeContext& c);
};

// --- streams ---

// Without `since`, only new lines.
struct RingRequest {
  QUORUMOR_FIELDS(RingRequest, (Omittable<Text>, since));

  std::optional<std::uint64_t> seen() const;
  Fallible<void> validate() const;
  RouteAnswer follow(const LineRing& lines) const;
};

struct FollowEvents : RingRequest {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/events",
      .text =
          "Streams membership changes and events, one JSON object per line. `?since=N` starts after sequence number N, "
          "and `?since=0` with the oldest entry kept. A reader that falls behind gets a last line with `error`."};

  RouteAnswer serve(const NodeContext& c) const;
};

struct FollowLog : RingRequest {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/log",
      .text =
          "Streams the agent's log at all levels, one JSON object per line. Takes `?since=N`. An embedded node answers "
          "409."};

  Fallible<RouteAnswer> serve(const NodeContext& c) const;
};

struct GetHistory {
  using Result = History;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/history",
      .text = "Returns the entries that the event and log streams still hold, as the arrays `events` and `log`."};

  static RouteAnswer serve(const NodeContext& c);
};

}  // namespace api

}  // namespace quorumor
