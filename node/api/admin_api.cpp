#include "node/api/admin_api.h"

#include "node/api/json/answers.h"
#include "node/api/json/requests.h"
#include "node/api/metrics.h"

#include "base/names.h"

#include <charconv>

namespace quorumor {
namespace {

constexpr std::string_view kAccepted = R"({"accepted":true})";

struct Context {
  AdminHandler& handler;
  const EventRing& events;
  std::string_view query;
  std::string_view body;
  const std::function<void(const AdminAnswer&)>& later;
};

AdminAnswer refused(const Failure& why) { return admin_error(why.usage ? 400 : 409, why.message); }

// For an operation that waits for the disk. Its answer is deferred, unless it ends before `begin` returns.
AdminAnswer when_done(const Context& c, const std::function<void(AdminHandler::Done)>& begin) {
  const auto returned = std::make_shared<std::optional<AdminAnswer>>();
  begin([returned, later = c.later](const Fallible<void>& result) {
    AdminAnswer answer = result ? AdminAnswer{202, std::string(kAccepted), {}, {}} : refused(result.error());
    if (!*returned) {
      *returned = std::move(answer);
    } else if (later) {
      later(answer);
    }
  });
  if (!*returned) {
    *returned = AdminAnswer{};
    (*returned)->is_deferred = true;
  }
  return **returned;
}

AdminAnswer members(const Context& c) { return {200, c.handler.members(), {}, {}}; }
AdminAnswer status(const Context& c) { return {200, c.handler.status(), {}, {}}; }
AdminAnswer peers(const Context& c) { return {200, c.handler.peers(), {}, {}}; }
AdminAnswer syncs(const Context& c) { return {200, c.handler.syncs(), {}, {}}; }
AdminAnswer metrics(const Context& c) { return {200, c.handler.metrics(), {}, {}, kMetricsContentType}; }

AdminAnswer follow(const LineRing& lines, std::string_view query) {
  AdminAnswer out;
  out.lines = &lines;
  if (query.empty()) {
    out.follow = lines.newest() + 1;
    return out;
  }
  constexpr std::string_view kSince = "since=";
  const std::string_view digits = query.substr(query.substr(0, kSince.size()) == kSince ? kSince.size() : 0);
  std::uint64_t since = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), since);
  if (digits.size() == query.size() || error != std::errc{} || end != digits.data() + digits.size()) {
    return admin_error(400, "the only query is ?since=N, N the sequence number that was seen last");
  }
  out.follow = lines.next_after(since);
  return out;
}

AdminAnswer follow_events(const Context& c) { return follow(c.events, c.query); }

AdminAnswer follow_log(const Context& c) {
  const LogRing* const log = c.handler.log();
  if (log == nullptr) return admin_error(409, "this node runs inside a program, which has its log");
  return follow(*log, c.query);
}

std::string array_of(const LineRing& lines) {
  std::string out;
  for (std::uint64_t i = lines.oldest(); i <= lines.newest(); ++i) out += (out.empty() ? "" : ",") + lines.line(i);
  return "[" + out + "]";
}

AdminAnswer history(const Context& c) {
  const LogRing* const log = c.handler.log();
  return {200,
          "{\"events\":" + array_of(c.events) + ",\"log\":" + (log == nullptr ? "[]" : array_of(*log)) + "}",
          {},
          {}};
}

// Names need no escapes in a URL: what has any is no name.
std::optional<std::string_view> member_of(std::string_view query) {
  constexpr std::string_view kName = "name=";
  const bool is_name = query.substr(0, kName.size()) == kName && is_valid_name(query.substr(kName.size()));
  return is_name ? std::optional(query.substr(kName.size())) : std::nullopt;
}
constexpr std::string_view kNoMember = "the query must be ?name=NAME, NAME a member's name or id";

template <Fallible<std::string> (AdminHandler::*tell)(std::string_view member)>
AdminAnswer tell_of(const Context& c) {
  const auto member = member_of(c.query);
  if (!member) return admin_error(400, kNoMember);
  auto told = (c.handler.*tell)(*member);
  if (!told) return admin_error(404, told.error().message);
  return {200, std::move(told).value(), {}, {}};
}

AdminAnswer forget(const Context& c) {
  const auto member = member_of(c.query);
  if (!member) return admin_error(400, kNoMember);
  if (const auto empty = parse_empty(c.body); !empty) return admin_error(400, empty.error().message);
  const auto forgotten = c.handler.forget(*member);
  if (!forgotten) return refused(forgotten.error());
  return {200, std::string(kAccepted), {}, {}};
}

AdminAnswer sync(const Context& c) {
  const auto member = member_of(c.query);
  if (!member) return admin_error(400, kNoMember);
  if (const auto empty = parse_empty(c.body); !empty) return admin_error(400, empty.error().message);
  auto begun = c.handler.sync(*member);
  if (!begun) return refused(begun.error());
  return {202, std::move(begun).value(), {}, {}};
}

AdminAnswer join(const Context& c) {
  auto endpoints = parse_join(c.body);
  if (!endpoints) return admin_error(400, endpoints.error().message);
  c.handler.join(std::move(endpoints).value());
  return {202, std::string(kAccepted), {}, {}};
}

AdminAnswer leave(const Context& c) {
  if (const auto empty = parse_empty(c.body); !empty) return admin_error(400, empty.error().message);
  c.handler.leave();
  return {202, std::string(kAccepted), {}, {}};
}

AdminAnswer event(const Context& c) {
  const auto order = parse_event(c.body);
  if (!order) return admin_error(400, order.error().message);
  const auto sent = c.handler.broadcast(order.value());
  if (!sent) return refused(sent.error());
  return {202, std::string(kAccepted), {}, {}};
}

AdminAnswer query(const Context& c) {
  auto question = parse_question(c.body);
  if (!question) return admin_error(400, question.error().message);
  auto lines = c.handler.ask(std::move(question).value());
  if (!lines) return refused(lines.error());
  AdminAnswer out;
  out.kept = std::move(lines).value();
  out.lines = out.kept.get();
  out.follow = 1;
  return out;
}

template <Fallible<void> (AdminHandler::*obey)(Bytes record)>
AdminAnswer order(const Context& c) {
  const auto order = parse_order(c.body);
  if (!order) return admin_error(400, order.error().message);
  // First, or the order would count for nothing. They stay whatever becomes of it: an authority signed them too.
  const auto endorsed = c.handler.endorse(order.value().endorsements);
  if (!endorsed) return refused(endorsed.error());
  const auto obeyed = (c.handler.*obey)(order.value().record);
  if (!obeyed) return refused(obeyed.error());
  return when_done(c, [&](AdminHandler::Done done) { c.handler.when_verdicts_stored(std::move(done)); });
}

AdminAnswer enable(const Context& c) {
  if (!c.query.empty() && c.query != "force=true") return admin_error(400, "the only query is ?force=true");
  const auto given = parse_order(c.body);
  if (given && c.query.empty()) {
    if (const auto supported = c.handler.check_members_support(given.value().record); !supported) {
      return refused(supported.error());
    }
  }
  return order<&AdminHandler::enable>(c);
}

AdminAnswer renew(const Context& c) {
  if (const auto empty = parse_empty(c.body); !empty) return admin_error(400, empty.error().message);
  auto renewed = c.handler.renew();
  if (!renewed) return refused(renewed.error());
  return {200, std::move(renewed).value(), {}, {}};
}

AdminAnswer change_tags(const Context& c) {
  const auto changes = parse_tag_changes(c.body);
  if (!changes) return admin_error(400, changes.error().message);
  return when_done(c, [&](AdminHandler::Done done) { c.handler.change_tags(changes.value(), std::move(done)); });
}

AdminAnswer keys(const Context& c) { return {200, c.handler.keys(), {}, {}}; }

AdminAnswer rotate(const Context& c) {
  const auto options = parse_rotate(c.body);
  if (!options) return admin_error(400, options.error().message);
  const auto epoch = c.handler.rotate(options.value());
  if (!epoch) return refused(epoch.error());
  return {202, rotated_json(epoch.value()), {}, {}};
}

AdminAnswer retire(const Context& c) {
  const auto through = parse_retire(c.body);
  if (!through) return admin_error(400, through.error().message);
  const auto announced = c.handler.retire(through.value());
  if (!announced) return refused(announced.error());
  return {202, std::string(kAccepted), {}, {}};
}

AdminAnswer adopt(const Context& c) {
  const auto chain = parse_adopt(c.body);
  if (!chain) return admin_error(400, chain.error().message);
  const auto wanted = c.handler.adopt_chain(chain.value());
  if (!wanted) return refused(wanted.error());
  return {202, std::string(kAccepted), {}, {}};
}

struct Path {
  std::string_view path;
  std::string_view method;
  bool takes_query;
  AdminAnswer (*serve)(const Context&);
};
// scripts/reference turns these rows and their comments into docs/reference/http-api.md.
constexpr Path kPaths[] = {
    // Returns an array with one object per member, as this node sees it.
    {"/v1/members", "GET", false, members},
    // Returns this node's state, tags, quorum, counters and problems.
    {"/v1/status", "GET", false, status},
    // Streams membership changes and events, one JSON object per line. `?since=N` starts after sequence number N, and
    // `?since=0` with the oldest entry kept. A reader that falls behind gets a last line with `error`.
    {"/v1/events", "GET", true, follow_events},
    // Streams the agent's log at all levels, one JSON object per line. Takes `?since=N`. An embedded node answers 409.
    {"/v1/log", "GET", true, follow_log},
    // Returns the entries that the event and log streams still hold, as the arrays `events` and `log`.
    {"/v1/history", "GET", false, history},
    // Adds addresses to join through. Body: `{"endpoints": ["HOST:PORT"]}`. The results appear under `seeds` in the
    // status.
    {"/v1/join", "POST", false, join},
    // Leaves the cluster and stops the agent. No body.
    {"/v1/leave", "POST", false, leave},
    // Returns the metrics in Prometheus's text format.
    {"/v1/metrics", "GET", false, metrics},
    // Returns `peers`: for each member, the requests `used` and `refused` by channel, and the `share` of its rate limit
    // in use (0 to 1).
    {"/v1/peers", "GET", false, peers},
    // Returns `syncs`: the latest joins and syncs, newest first, each with its `member`, `cause`, `result` and cost.
    {"/v1/syncs", "GET", false, syncs},
    // Starts a sync with the member `?name=NAME`. No body. The answer has the `stream` number of its entry in
    // `/v1/syncs`.
    {"/v1/sync", "POST", true, sync},
    // Sends an event. Body: `{"name": "deploy", "payload": "v2", "payload_encoding": "text", "ttl_ms": 60000, "quorum":
    // false}`. Only `name` is required. The encoding is `text` or `base64`.
    {"/v1/event", "POST", false, event},
    // Sends a query. Body: `{"name": "load", "payload": "", "payload_encoding": "text", "timeout_ms": 10000, "nodes":
    // ["n2"], "tags": {"role": ["web"]}, "acks": true}`. Only `name` is required. Streams one line per answer
    // (`member`, `status`, `payload`, `truncated`), then a summary (`asked`, `answered`, `no_answer`).
    {"/v1/query", "POST", false, query},
    // Explains the state of the member `?name=NAME` (a name or an id). Answers 404 for an unknown member.
    {"/v1/why", "GET", true, tell_of<&AdminHandler::why>},
    // Returns `why` as above, the `authority` key and a `certificate` (hex, or null) for the member `?name=NAME`.
    {"/v1/audit", "GET", true, tell_of<&AdminHandler::audit>},
    // Removes the member `?name=NAME` from this node's list, unless it is alive. No body.
    {"/v1/forget", "POST", true, forget},
    // Loads the renewed credential from the node's directory and describes it. No body.
    {"/v1/renew", "POST", false, renew},
    // Changes this node's tags. Body: `{"set": {"role": "web"}, "delete": ["old"]}`. Both keys are optional.
    {"/v1/tags", "POST", false, change_tags},
    // Publishes a revocation. Body: `{"record": "HEX"}`, plus `"endorsements": ["HEX"]` if a standby authority signed
    // it.
    {"/v1/revoke", "POST", false, order<&AdminHandler::revoke>},
    // Returns the epochs, how many members hold each key, and the members that lag. Never returns a key.
    {"/v1/keys", "GET", false, keys},
    // Starts a rotation on a keymaster and returns the new `epoch`. Optional body, with any of these keys: `{"suite":
    // "aes-256-gcm", "beta": "0.1", "epsilon": "1e-4", "defense": true, "path_attacker": false, "epoch_interval_min":
    // "5m"}`.
    {"/v1/keys/rotate", "POST", false, rotate},
    // Retires all epochs up to a number. Body: `{"through": "6"}`.
    {"/v1/keys/retire", "POST", false, retire},
    // Replaces this node's keys with another chain. Body: `{"chain": "3fa9c04d2e11b7a8"}`.
    {"/v1/keys/adopt", "POST", false, adopt},
    // Publishes a forced leave. Same body as `/v1/revoke`.
    {"/v1/force-leave", "POST", false, order<&AdminHandler::force_leave>},
    // Publishes a feature order. Same body as `/v1/revoke`. Answers 409 and names the live members that are too old,
    // unless `?force=true` is given.
    {"/v1/enable", "POST", true, enable},
};

}  // namespace

AdminAnswer admin_error(unsigned status, std::string_view message) {
  AdminAnswer out;
  out.status = status;
  out.body = error_json(message);
  return out;
}

AdminAnswer answer_admin(AdminHandler& handler, const EventRing& events, const AdminRequest& request) {
  const std::size_t mark = request.target.find('?');
  const std::string_view path = request.target.substr(0, mark);
  const bool has_query = mark != std::string_view::npos;
  for (const Path& p : kPaths) {
    if (p.path != path) continue;
    if (p.method != request.method) {
      AdminAnswer out = admin_error(405, "this path takes " + std::string(p.method) + " only");
      out.allow = p.method;
      return out;
    }
    if (has_query && !p.takes_query) return admin_error(400, "this path takes no query");
    const std::string_view query = has_query ? request.target.substr(mark + 1) : std::string_view{};
    return p.serve({handler, events, query, request.body, request.later});
  }
  return admin_error(404,
                     "no such path; there are /v1/members, /v1/status, /v1/peers, /v1/syncs, /v1/sync, /v1/metrics, "
                     "/v1/events, /v1/log, "
                     "/v1/history, /v1/event, /v1/query, /v1/why, /v1/audit, /v1/keys, /v1/keys/rotate, "
                     "/v1/keys/retire, /v1/keys/adopt, /v1/join, /v1/leave, "
                     "/v1/tags, /v1/revoke, /v1/force-leave, /v1/enable, /v1/forget and /v1/renew");
}

}  // namespace quorumor
