#include "node/api/admin_api.h"

#include "base/names.h"
#include "base/text.h"
#include "membership/state/forget_member.h"
#include "node/api/admin_command.h"
#include "node/api/data_routes.h"
#include "node/api/feature_check.h"
#include "node/api/json/answers.h"
#include "node/api/json/requests.h"
#include "node/api/metrics.h"
#include "node/api/runtime_admin.h"
#include "node/api/service_routes.h"
#include "node/core/services.h"
#include "node/io/runtime/member_presence.h"
#include "node/io/store/first_release.h"
#include "services/joining/commands.h"
#include "services/revocation/commands.h"
#include "services/state/operations.h"
#include "wire/event_names.h"

#include <algorithm>
#include <charconv>
#include <memory>
#include <span>
#include <vector>

namespace quorumor {
namespace {

using route::accept_if;
using route::accepted;
using route::AdminCommand;
using route::Context;
using route::ignore_body;
using route::Input;
using route::Reply;

// --- parameters ---

// Empty: only new lines.
using Since = std::optional<std::uint64_t>;

Fallible<Since> parse_since(const Input& in) {
  constexpr std::string_view kSince = "since=";
  if (in.query.empty()) return Since{};
  if (in.query.starts_with(kSince)) {
    std::uint64_t since = 0;
    const char* const end = in.query.data() + in.query.size();
    const auto [last, error] = std::from_chars(in.query.data() + kSince.size(), end, since);
    if (error == std::errc{} && last == end) return Since{since};
  }
  return misuse("the only query is ?since=N, N the sequence number that was seen last");
}

// A valid name needs no escapes in a URL.
Fallible<std::string> parse_member(const Input& in) {
  constexpr std::string_view kName = "name=";
  std::string name = member_name_from(in.query.starts_with(kName) ? in.query.substr(kName.size()) : "");
  if (!is_valid_member_name(name)) return misuse("the query must be ?name=NAME, NAME a member's name or id");
  return name;
}

Fallible<std::string> parse_member_without_body(const Input& in) {
  BOOST_OUTCOME_TRY(std::string member, parse_member(in));
  BOOST_OUTCOME_TRYV(parse_empty(in.body));
  return member;
}

struct MemberSelection {
  bool is_usable = false;
  std::vector<std::string> healthy{};  // these checks must be passing

  bool matches(bool usable, const CheckResults& checks) const {
    const auto is_passing = [&checks](const std::string& name) { return checks.contains(name) && checks.at(name); };
    return (usable || !is_usable) && std::ranges::all_of(healthy, is_passing);
  }
};

Fallible<MemberSelection> parse_member_selection(const Input& in) {
  BOOST_OUTCOME_TRY(const UrlQuery query, parse_url_query(in.query, {"usable", "healthy"}));
  MemberSelection out{.is_usable = !query.empty()};
  if (query.contains("usable") && query.at("usable") != "true") return misuse("write usable=true, or leave it out");
  if (!query.contains("healthy")) return out;
  const std::string& names = query.at("healthy");
  for (std::size_t from = 0, end = 0; from <= names.size(); from = end + 1) {
    end = std::min(names.find(',', from), names.size());
    if (out.healthy.size() == kChecksMax || !is_check_name(out.healthy.emplace_back(names, from, end - from))) {
      return misuse("healthy takes up to " + std::to_string(kChecksMax) +
                    " names of checks, separated by commas; a name has " + kCheckNameRule);
    }
  }
  return out;
}

struct EnableOrder {
  AuthorityOrder order;
  bool is_forced = false;
};

Fallible<EnableOrder> parse_enable(const Input& in) {
  if (!in.query.empty() && in.query != "force=true") return misuse("the only query is ?force=true");
  BOOST_OUTCOME_TRY(AuthorityOrder order, parse_order(in.body));
  return EnableOrder{std::move(order), !in.query.empty()};
}

// --- handlers ---

AdminAnswer ok(std::string json) { return {200, std::move(json)}; }

// The ids of the members that are up for the handlers, sorted.
std::vector<NodeId> usable_members(const NodeCore& core) {
  const auto table = [&core](const auto& visit) { core.for_each_member(visit); };
  Presence own = core.stats().joined ? Presence::up : Presence::unconfirmed;
  const auto status_of = [&own](const MemberView& member) {
    if (member.superseded) return Presence::unconfirmed;
    return presence_of(member, member.state == MemberState::left ? Presence::left : own);
  };
  PresentMembers names = present_members(table, status_of);
  if (own == Presence::unconfirmed && is_any_up(names)) {
    own = Presence::up;
    names = present_members(table, status_of);
  }
  std::vector<NodeId> out;
  for (const auto& [name, present] : names) {
    if (present.status == Presence::up) out.push_back(present.view.id);
  }
  std::sort(out.begin(), out.end());
  return out;
}

// Writes a long member list over several turns of the event loop, so that probes are answered meanwhile. It has the
// members that were known at the request, in the table's order, except those that are forgotten before their turn.
struct MemberListing {
  static constexpr std::size_t kMembersPerTurn = 1000;

  void write_slice(const Runtime& runtime) {
    const auto slice = std::span(ids).subspan(written, std::min(kMembersPerTurn, ids.size() - written));
    written += slice.size();
    std::sort(slice.begin(), slice.end());
    MembersJson out(runtime.now());
    runtime.core().for_each_member([&](const MemberView& member) {
      if (!std::binary_search(slice.begin(), slice.end(), id_prefix(member.id))) return;
      const bool is_usable = std::binary_search(usable.begin(), usable.end(), member.id);
      const CheckResults checks = runtime.core().read(ReadChecks{member.id});
      if (selection.matches(is_usable, checks)) out.add(member, is_usable, checks);
    });
    const std::string array = std::move(out).finish();
    if (text.size() > 1 && array != "[]") text += ',';
    text.append(array, 1, array.size() - 2);
  }

  MemberSelection selection;
  std::vector<NodeId> usable;      // at the request
  std::vector<std::uint64_t> ids;  // prefixes
  std::size_t written = 0;
  std::string text = "[";
};

void continue_listing(Runtime& runtime, const std::shared_ptr<MemberListing>& listing, const route::Later& answer) {
  listing->write_slice(runtime);
  if (listing->written == listing->ids.size()) return answer(ok(std::move(listing->text) + ']'));
  runtime.post([&runtime, listing, answer] { continue_listing(runtime, listing, answer); });
}

Reply members(const Context& c, const MemberSelection& selection) {
  const auto listing = std::make_shared<MemberListing>();
  listing->selection = selection;
  listing->usable = usable_members(c.core);
  c.core.for_each_member([&listing](const MemberView& member) { listing->ids.push_back(id_prefix(member.id)); });
  return route::when_answered(c, [&](const route::Later& answer) { continue_listing(c.runtime, listing, answer); });
}

Reply peers(const Context& c) {
  PeersJson out;
  c.core.for_each_peer(c.runtime.now(), [&out](const PeerView& peer) { out.add(peer); });
  return ok(std::move(out).finish());
}

Reply status(const Context& c) { return ok(status_json(c.admin.view())); }
Reply syncs(const Context& c) { return ok(syncs_json(c.core.read(ReadSyncs{}), c.runtime.now())); }
Reply keys(const Context& c) { return ok(keys_json(keys_report(c.core, c.runtime.wall_now()))); }

AdminAnswer follow(const LineRing& lines, Since since) {
  return {.follow = since ? lines.next_after(*since) : lines.newest() + 1, .lines = &lines};
}

Reply follow_events(const Context& c, Since since) { return follow(c.admin.events(), since); }

Reply follow_log(const Context& c, Since since) {
  if (c.admin.program().log == nullptr) return fail("this node runs inside a program, which has its log");
  return follow(*c.admin.program().log, since);
}

std::string array_of(const LineRing& lines) {
  std::string out;
  for (std::uint64_t i = lines.oldest(); i <= lines.newest(); ++i) out += (out.empty() ? "" : ",") + lines.line(i);
  return "[" + out + "]";
}

Reply history(const Context& c) {
  const LogRing* const log = c.admin.program().log;
  return ok("{\"events\":" + array_of(c.admin.events()) + ",\"log\":" + (log == nullptr ? "[]" : array_of(*log)) + "}");
}

Reply why(const Context& c, const std::string& member) {
  const auto e = explain(c, member);
  return e ? ok(why_json(e.value(), c.runtime.wall_now())) : admin_error(404, e.error().message);
}

Reply audit(const Context& c, const std::string& member) {
  const auto e = explain(c, member);
  if (!e) return admin_error(404, e.error().message);
  return ok(
      audit_json(e.value(), c.runtime.wall_now(), c.core.authorities().term().authority, c.core.certify(e.value().id)));
}

Reply start_sync(const Context& c, const std::string& member) {
  BOOST_OUTCOME_TRY(const Explanation e, explain(c, member));
  StreamId stream = 0;
  BOOST_OUTCOME_TRYV(c.runtime.command("no sync has begun", BeginSync{e.id, stream}));
  return AdminAnswer{202, api::json_text(api::SyncBegun{api::U64(stream)})};
}

Reply forget(const Context& c, const std::string& member) {
  return accept_if(c.runtime.command("it is forgotten until this node restarts", ForgetMember{member}), 200);
}

Reply join(const Context& c, const std::vector<std::string>& endpoints) {
  c.admin.join(endpoints);
  return accepted();
}

Reply leave(const Context& c) {
  c.admin.program().leave();
  return accepted();
}

Reply renew(const Context& c) {
  BOOST_OUTCOME_TRYV(c.runtime.renew());
  c.admin.program().renewed();
  return ok(credential_text(c.runtime.credential(), c.runtime.wall_now()));
}

Reply take_renewals(const Context& c) { return accept_if(c.runtime.take_renewals()); }

Reply change_tags(const Context& c, const TagChanges& changes) {
  for (const auto& [key, value] : changes) {
    if (!value || !is_tag_key(key) || !tag_needs_protocol_2(key) || has_all(c.core.stats().features, kProtocol2))
      continue;
    return fail("tag " + key + ": a key with ':' needs protocol-2; rename it, or " + kEnableProtocol2);
  }
  return when_done(c, [&](Runtime::Completion done) { c.runtime.change_tags(changes, std::move(done)); });
}

// The endorsements come first, because the order's signature may need them. They stay if the order is refused.
template <RumorKind Kind>
Reply publish(const Context& c, const AuthorityOrder& order) {
  BOOST_OUTCOME_TRYV(c.runtime.command(kInForce, Endorse{order.endorsements}));
  BOOST_OUTCOME_TRYV(c.runtime.command(kInForce, PublishOrder{Kind, order.record}));
  return when_done(c, [&](Runtime::Completion done) { c.runtime.when_verdicts_stored(std::move(done)); });
}

Reply enable(const Context& c, const EnableOrder& given) {
  const Bytes record = given.order.record;
  if (is_record_size(RumorKind::features, record.size())) {
    const auto order = decode_feature_order(content_of(record));
    BOOST_OUTCOME_TRYV(check_supported("the order", order ? order.value().features : 0));
  }
  if (!given.is_forced) {
    BOOST_OUTCOME_TRYV(check_members_support(c.core, record));
  }
  return publish<RumorKind::features>(c, given.order);
}

Reply rotate(const Context& c, const RotateOptions& options) {
  BOOST_OUTCOME_TRY(const Epoch epoch, c.runtime.rotate(options));
  return AdminAnswer{202, rotated_json(epoch)};
}

Reply retire(const Context& c, Epoch through) { return accept_if(c.runtime.retire(through)); }

Reply adopt(const Context& c, std::uint64_t chain) {
  return accept_if(c.runtime.command("this node keeps its chain", AdoptChain{chain}));
}

Reply list_commands(const Context& c);

Reply list_notices(const Context& /*c*/) {
  const auto convert = [](const DeclaredNotice& notice) {
    return api::NoticeText{notice.word, std::string(notice.text)};
  };
  return ok(api::json_text(api::list_of(declared_notices(), convert)));
}

// --- probes: they get the node as const, and no parameter (docs/adr/0124) ---

AdminAnswer metrics(const RuntimeAdmin& admin) {
  return {200, metrics_text(admin.view(), admin.gauges()), kMetricsContentType};
}
Reply v1_metrics(const Context& c) { return metrics(c.admin); }

// The answer comes from the protocol's own thread, so it proves that the event loop runs.
AdminAnswer liveness(const RuntimeAdmin& /*admin*/) { return ok(R"({"ok":true})"); }

AdminAnswer readiness(const RuntimeAdmin& admin) {
  const auto& is_leaving = admin.program().is_leaving;
  if (is_leaving && is_leaving()) return admin_error(503, "this node is leaving the cluster");
  const StatusView status = admin.view();
  if (!status.stats.joined) return admin_error(503, "this node has not joined; `quorumor status` says why");
  if (const auto ready = admin.check_services_ready(); !ready) return admin_error(503, ready.error().message);
  return ok(R"({"ok":true})");
}

// --- the table ---

std::vector<AdminCommand> data_commands() {
  return {
      {"POST", "/v1/event", parse_event, route::send_event,
       R"(Sends an event. Body: `{"name": "deploy", "payload": "v2", "payload_encoding": "text", "ttl_ms": 60000, )"
       R"("quorum": false}`. Only `name` is required. The encoding is `text` or `base64`. For a payload of more than )"
       R"(512 bytes, the answer has its `size` and `root`. With `zone`, only the members of that zone get the event.)"},
      {"POST", "/v1/event/raw", route::parse_raw_event, route::send_event,
       "Sends the body, up to 16 MiB, as the payload of the event `?name=NAME`. Also takes `ttl_ms`, `quorum` and "
       "`zone`."},
      {"POST", "/v1/query", parse_question, route::send_query,
       R"(Sends a query. Body: `{"name": "load", "payload": "", "payload_encoding": "text", "timeout_ms": 10000, )"
       R"("nodes": ["n2"], "tags": {"role": ["web"]}, "acks": true, "large_answers": false}`. Only `name` is )"
       R"(required. Streams one line per answer (`member`, `status`, `payload`, `truncated`), then a summary )"
       R"((`asked`, `answered`, `no_answer`). Without `large_answers`, an answer is cut to 900 bytes. With it, )"
       R"(an answer may have 16 MiB, and all large answers together 64 MiB. With `zone`, only the members of that )"
       R"(zone are asked. An answer from another pool has `pool`.)"},
      {"GET", "/v1/payloads", ignore_body, route::list_payloads,
       "Returns an array of the large payloads that this node holds or fetches: `root`, `size`, `member`, `own`, and "
       "the bytes `held` and `uploaded`."},
      {"GET", "/v1/payload", route::parse_root, route::get_payload,
       "Returns the bytes of the payload `?root=HEX`. Answers 404 unless this node holds all of it."},
  };
}

// Adds the rows of the other routes files, and the routes of services.
std::vector<AdminCommand> completed(std::vector<AdminCommand> table) {
  const auto add = [&table](std::vector<AdminCommand> rows) { std::ranges::move(rows, std::back_inserter(table)); };
  add(data_commands());
  add(route::service_commands());
  return table;
}

const std::vector<AdminCommand>& commands() {
  static const std::vector<AdminCommand> table = completed({
      {"GET", "/v1/members", parse_member_selection, members,
       "Returns an array with one object per member, as this node sees it. `?usable=true` selects the members that can "
       "take work, and `?healthy=NAME,NAME` those of them whose named `checks` are all passing."},
      {"GET", "/v1/status", ignore_body, status, "Returns this node's state, tags, quorum, counters and problems."},
      {"GET", "/v1/peers", ignore_body, peers,
       "Returns `peers`: for each member, the requests `used` and `refused` by channel, and the `share` of its rate "
       "limit in use (0 to 1)."},
      {"GET", "/v1/syncs", ignore_body, syncs,
       "Returns `syncs`: the latest joins and syncs, newest first, each with its `member`, `cause`, `result` and "
       "cost."},
      {"POST", "/v1/sync", parse_member_without_body, start_sync,
       "Starts a sync with the member `?name=NAME`. No body. The answer has the `stream` number of its entry in "
       "`/v1/syncs`."},
      {"GET", "/v1/metrics", ignore_body, v1_metrics, "Returns the metrics in Prometheus's text format."},
      {"GET", "/v1/events", parse_since, follow_events,
       "Streams membership changes and events, one JSON object per line. `?since=N` starts after sequence number N, "
       "and `?since=0` with the oldest entry kept. A reader that falls behind gets a last line with `error`."},
      {"GET", "/v1/log", parse_since, follow_log,
       "Streams the agent's log at all levels, one JSON object per line. Takes `?since=N`. An embedded node answers "
       "409."},
      {"GET", "/v1/history", ignore_body, history,
       "Returns the entries that the event and log streams still hold, as the arrays `events` and `log`."},
      {"GET", "/v1/why", parse_member, why,
       "Explains the state of the member `?name=NAME` (a name or an id). Answers 404 for an unknown member."},
      {"GET", "/v1/audit", parse_member, audit,
       "Returns `why` as above, the `authority` key and a `certificate` (hex, or null) for the member `?name=NAME`."},
      {"GET", "/v1/keys", ignore_body, keys,
       "Returns the epochs, how many members hold each key, and the members that lag. Never returns a key."},
      {"POST", "/v1/keys/rotate", parse_rotate, rotate,
       R"(Starts a rotation on a keymaster and returns the new `epoch`. Optional body, with any of these keys: )"
       R"(`{"suite": "aes-256-gcm", "beta": "0.1", "epsilon": "1e-4", "defense": true, "path_attacker": false, )"
       R"("epoch_interval_min": "5m"}`.)"},
      {"POST", "/v1/keys/retire", parse_retire, retire,
       R"(Retires all epochs up to a number. Body: `{"through": "6"}`.)"},
      {"POST", "/v1/keys/adopt", parse_adopt, adopt,
       R"(Replaces this node's keys with another chain. Body: `{"chain": "3fa9c04d2e11b7a8"}`.)"},
      {"POST", "/v1/join", parse_join, join,
       R"(Adds addresses to join through. Body: `{"endpoints": ["HOST:PORT"]}`. The results appear under `seeds` in )"
       R"(the status.)"},
      {"POST", "/v1/leave", parse_empty, leave, "Leaves the cluster and stops the agent. No body."},
      {"POST", "/v1/tags", parse_tag_changes, change_tags,
       R"(Changes this node's tags. Body: `{"set": {"role": "web"}, "delete": ["old"]}`. Both keys are optional.)"},
      {"POST", "/v1/revoke", parse_order, publish<RumorKind::revocation>,
       R"(Publishes a revocation. Body: `{"record": "HEX"}`, plus `"endorsements": ["HEX"]` if a standby authority )"
       R"(signed it.)"},
      {"POST", "/v1/force-leave", parse_order, publish<RumorKind::force_leave>,
       "Publishes a forced leave. Same body as `/v1/revoke`."},
      {"POST", "/v1/enable", parse_enable, enable,
       "Publishes a feature order. Same body as `/v1/revoke`. Answers 409 and names the live members that are too old, "
       "unless `?force=true` is given."},
      {"POST", "/v1/forget", parse_member_without_body, forget,
       "Removes the member `?name=NAME` from this node's list, unless it is alive. No body."},
      {"POST", "/v1/renew", parse_empty, renew, "Loads and describes the node directory's new credential. No body."},
      {"POST", "/v1/renewals", parse_empty, take_renewals, "Spreads the renewals in the node's directory. No body."},
      {"GET", "/v1/commands", ignore_body, list_commands,
       "Returns an array with the `method`, `path` and `description` of each route."},
      {"GET", "/v1/notices", ignore_body, list_notices,
       "Returns an array with the `name` and `description` of each notice that a service declares."},
      {"/metrics", metrics, "The same as `/v1/metrics`."},
      {"/healthz", liveness, "Answers 200 while the event loop runs, even if the node is cut off."},
      {"/readyz", readiness,
       "Answers 200 once the node has joined, and 503 before that and while it leaves. With agreed views, it also "
       "waits "
       "up to 30 probe periods for the view to list the node."},
  });
  return table;
}

Reply list_commands(const Context& /*c*/) {
  std::vector<api::Route> out;
  for (const AdminCommand& row : commands()) out.push_back({std::string(row.method), row.path, row.text});
  return ok(api::json_text(out));
}

const AdminCommand* find_row(std::string_view method, std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  const auto found = std::ranges::find_if(commands(), [&](const AdminCommand& row) {
    return row.method == method && row.path == path;
  });
  return found != commands().end() ? &*found : nullptr;
}

}  // namespace

AdminAnswer admin_error(unsigned status, std::string_view message) { return {status, error_json(message)}; }

bool takes_raw_body(std::string_view method, std::string_view target) {
  const AdminCommand* const row = find_row(method, target);
  return row != nullptr && row->is_raw;
}

bool sends_message(std::string_view method, std::string_view target) {
  const AdminCommand* const row = find_row(method, target);
  return row != nullptr && row->waits_for_members;
}

Result<AdminAction, AdminAnswer> parse_admin_request(const AdminRequest& request) {
  const std::size_t mark = request.target.find('?');
  const bool has_query = mark != std::string_view::npos;
  const auto exists = [&](const AdminCommand& row) {
    return row.is_probe || request.entrance == Entrance::admin_socket;
  };
  for (const AdminCommand& command : commands()) {
    if (!exists(command) || command.path != request.target.substr(0, mark)) continue;
    if (command.method != request.method) {
      AdminAnswer out = admin_error(405, "this path takes " + std::string(command.method) + " only");
      out.allow = command.method;
      return out;
    }
    if (has_query && !command.takes_query) return admin_error(400, "this path takes no query");
    auto parsed = command.parse({has_query ? request.target.substr(mark + 1) : "", request.body}, request.raw);
    if (!parsed) return admin_error(400, parsed.error().message);
    return AdminAction([action = std::move(parsed).value(), later = request.later](RuntimeAdmin& admin) {
      return route::to_answer(action({admin, admin.runtime(), admin.runtime().core(), later}));
    });
  }
  std::vector<std::string> paths;
  for (const AdminCommand& command : commands()) {
    if (exists(command)) paths.push_back(command.path);
  }
  const std::string last = paths.back();
  paths.pop_back();
  return admin_error(404, "no such path; there are " + comma_list(paths) + " and " + last);
}

}  // namespace quorumor
