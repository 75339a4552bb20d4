// The operations of the node itself that change nothing (operations.h).
#include "node/api/node_context.h"
#include "node/core/services.h"
#include "node/io/runtime/member_presence.h"
#include "services/access/access.h"
#include "services/joining/commands.h"
#include "services/payloads/payloads.h"
#include "services/state/operations.h"

#include <algorithm>

namespace quorumor {
namespace {

using api::Omittable;

// --- members ---

struct MemberSelection {
  bool is_usable = false;
  std::vector<std::string> healthy{};  // these checks must be passing

  bool matches(bool usable, const CheckResults& checks) const {
    const auto is_passing = [&checks](const std::string& name) { return checks.contains(name) && checks.at(name); };
    return (usable || !is_usable) && std::ranges::all_of(healthy, is_passing);
  }
};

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
    const Access& access = runtime.core().services().get<Access>();
    runtime.core().for_each_member([&](const MemberView& member) {
      if (!std::binary_search(slice.begin(), slice.end(), id_prefix(member.id))) return;
      const bool is_usable = std::binary_search(usable.begin(), usable.end(), member.id);
      const CheckResults checks = runtime.core().read(ReadChecks{member.id});
      if (!selection.matches(is_usable, checks)) return;
      out.add(member, access.find_principal(member.id).value_or(Principal{}).roles, is_usable, checks);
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

void continue_listing(Runtime& runtime, const std::shared_ptr<MemberListing>& listing, const Respond& respond) {
  listing->write_slice(runtime);
  if (listing->written == listing->ids.size()) return respond(RouteAnswer{std::move(listing->text) + ']'});
  runtime.post([&runtime, listing, respond] { continue_listing(runtime, listing, respond); });
}

struct GetMembers {
  QUORUMOR_FIELDS(GetMembers, (Omittable<api::Text>, usable), (Omittable<api::Text>, healthy));
  MemberSelection selection{};
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/members",
      .text =
          "Returns an array with one object per member, as this node sees it. `?usable=true` selects the members that "
          "can "
          "take work, and `?healthy=NAME,NAME` those of them whose named `checks` are all passing."};

  Fallible<void> validate() {
    selection.is_usable = usable || healthy;
    if (usable.value_or("true") != "true") return misuse("write usable=true, or leave it out");
    if (!healthy) return success();
    const std::string& names = *healthy;
    for (std::size_t from = 0, end = 0; from <= names.size(); from = end + 1) {
      end = std::min(names.find(',', from), names.size());
      if (selection.healthy.size() == kChecksMax ||
          !is_check_name(selection.healthy.emplace_back(names, from, end - from))) {
        return misuse("healthy takes up to " + std::to_string(kChecksMax) +
                      " names of checks, separated by commas; a name has " + kCheckNameRule);
      }
    }
    return success();
  }
  void serve(const NodeContext& c, const Respond& respond) const {
    const auto listing = std::make_shared<MemberListing>();
    listing->selection = selection;
    listing->usable = usable_members(c.core);
    c.core.for_each_member([&listing](const MemberView& member) { listing->ids.push_back(id_prefix(member.id)); });
    continue_listing(c.runtime, listing, respond);
  }
};

struct GetPeers {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/peers",
      .text =
          "Returns `peers`: for each member, the requests `used` and `refused` by channel, and the `share` of its rate "
          "limit in use (0 to 1)."};

  static RouteAnswer serve(const NodeContext& c) {
    PeersJson out;
    c.core.for_each_peer(c.runtime.now(), [&out](const PeerView& peer) { out.add(peer); });
    return {std::move(out).finish()};
  }
};

struct GetSyncs {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/syncs",
      .text =
          "Returns `syncs`: the latest joins and syncs, newest first, each with its `member`, `cause`, `result` and "
          "cost."};

  static RouteAnswer serve(const NodeContext& c) { return {syncs_json(c.core.read(ReadSyncs{}), c.runtime.now())}; }
};

struct GetWhy {
  QUORUMOR_FIELDS(GetWhy, (api::Text, name));
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/why",
      .text = "Explains the state of the member `?name=NAME` (a name or an id). Answers 404 for an unknown member."};

  Fallible<void> validate() { return read_member_name("name", name); }
  Fallible<RouteAnswer> serve(const NodeContext& c) const {
    BOOST_OUTCOME_TRY(const Explanation e, c.explain(name));
    return RouteAnswer{why_json(e, c.wall_now())};
  }
};

struct GetAudit {
  QUORUMOR_FIELDS(GetAudit, (api::Text, name));
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/v1/audit",
                                       .text =
                                           "Returns `why` as above, the `authority` key and a `certificate` (hex, or "
                                           "null) for the member `?name=NAME`."};

  Fallible<void> validate() { return read_member_name("name", name); }
  Fallible<RouteAnswer> serve(const NodeContext& c) const {
    BOOST_OUTCOME_TRY(const Explanation e, c.explain(name));
    return RouteAnswer{audit_json(e, c.wall_now(), c.core.authorities().term().authority, c.core.certify(e.id))};
  }
};

// --- this node ---

struct GetStatus {
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/v1/status",
                                       .text = "Returns this node's state, tags, quorum, counters and problems."};

  static RouteAnswer serve(const NodeContext& c) { return {status_json(c.admin.view())}; }
};

struct GetKeys {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/keys",
      .text = "Returns the epochs, how many members hold each key, and the members that lag. Never returns a key."};

  static RouteAnswer serve(const NodeContext& c) { return {keys_json(keys_report(c.core, c.wall_now()))}; }
};

struct GetMetrics {
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/v1/metrics",
                                       .text = "Returns the metrics in Prometheus's text format.",
                                       .content_type = kMetricsContentType};

  static RouteAnswer serve(const NodeContext& c) { return {metrics_text(c.admin.view(), c.admin.gauges())}; }
};

struct GetPayloads {
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/v1/payloads",
                                       .text =
                                           "Returns an array of the large payloads that this node holds or fetches: "
                                           "`root`, `size`, `member`, `own`, and "
                                           "the bytes `held` and `uploaded`."};

  static std::vector<api::HeldPayload> serve(const NodeContext& c) {
    const auto convert = [](const PayloadView& view) {
      return api::HeldPayload{
          to_hex(view.manifest.root), view.manifest.size, view.member, view.is_own, view.held, view.uploaded};
    };
    return api::list_of(c.services().get<Payloads>().views(), convert);
  }
};

struct GetPayload {
  QUORUMOR_FIELDS(GetPayload, (api::Text, root));
  Digest digest{};
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/payload",
      .text = "Returns the bytes of the payload `?root=HEX`. Answers 404 unless this node holds all of it."};

  Fallible<void> validate() {
    const auto given = array_from_hex<sizeof(Digest)>(root);
    if (!given) return misuse("root must be 64 hexadecimal digits");
    digest = *given;
    return success();
  }
  Fallible<Payload> read(const Services& services) const {
    if (Payload payload = services.get<Payloads>().find(digest)) return payload;
    return not_found("this node does not hold all of that payload; it may have expired or been evicted");
  }
};

struct GetCommands {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/commands",
      .text = "Returns an array with the `method`, `path` and `description` of each route."};

  static std::vector<api::Route> serve(const NodeContext& /*c*/) {
    return api::list_of(all_routes(), [](const ServiceRoute& route) {
      return api::Route{api::Text(route.info.method), api::Text(route.info.path), api::Text(route.info.text)};
    });
  }
};

struct GetNotices {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/notices",
      .text = "Returns an array with the `name` and `description` of each notice that a service declares."};

  static std::vector<api::NoticeText> serve(const NodeContext& /*c*/) {
    return api::list_of(declared_notices(), [](const DeclaredNotice& notice) {
      return api::NoticeText{notice.word, api::Text(notice.text)};
    });
  }
};

// --- streams ---

// Without `since`, only new lines.
struct RingRequest {
  QUORUMOR_FIELDS(RingRequest, (Omittable<api::Text>, since));

  std::optional<std::uint64_t> seen() const { return parse_unsigned<std::uint64_t>(since.value_or("")); }
  Fallible<void> validate() const {
    if (since && !seen()) return misuse("the only query is ?since=N, N the sequence number that was seen last");
    return success();
  }
  RouteAnswer follow(const LineRing& lines) const {
    const auto last = seen();
    return {.ring = &lines, .follow = last ? lines.next_after(*last) : lines.newest() + 1};
  }
};

struct FollowEvents : RingRequest {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/events",
      .text =
          "Streams membership changes and events, one JSON object per line. `?since=N` starts after sequence number N, "
          "and `?since=0` with the oldest entry kept. A reader that falls behind gets a last line with `error`."};

  RouteAnswer serve(const NodeContext& c) const { return follow(c.admin.events()); }
};

struct FollowLog : RingRequest {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/log",
      .text =
          "Streams the agent's log at all levels, one JSON object per line. Takes `?since=N`. An embedded node answers "
          "409."};

  Fallible<RouteAnswer> serve(const NodeContext& c) const {
    if (c.admin.program().log == nullptr) return fail("this node runs inside a program, which has its log");
    return follow(*c.admin.program().log);
  }
};

std::string array_of(const LineRing& lines) {
  std::string out;
  for (std::uint64_t i = lines.oldest(); i <= lines.newest(); ++i) out += (out.empty() ? "" : ",") + lines.line(i);
  return "[" + out + "]";
}

struct GetHistory {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/history",
      .text = "Returns the entries that the event and log streams still hold, as the arrays `events` and `log`."};

  static RouteAnswer serve(const NodeContext& c) {
    const LogRing* const log = c.admin.program().log;
    return {"{\"events\":" + array_of(c.admin.events()) + ",\"log\":" + (log == nullptr ? "[]" : array_of(*log)) + "}"};
  }
};

// --- probes ---

// A probe gets the node as const, and no parameter (docs/adr/0124).
template <class Probe>
struct Probed {
  static constexpr OperationInfo kInfo = Probe::kInfo;
  static auto serve(const NodeContext& c) { return Probe::probe(std::as_const(c.admin)); }
};

struct MetricsProbe {
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/metrics",
                                       .text =
                                           "The same as `/v1/metrics`."
                                           " Also served on the port of `--http`.",
                                       .content_type = kMetricsContentType};

  static RouteAnswer probe(const RuntimeAdmin& admin) { return {metrics_text(admin.view(), admin.gauges())}; }
};

// The answer comes from the protocol's own thread, so it proves that the event loop runs.
struct Liveness {
  static constexpr OperationInfo kInfo{.method = "GET",
                                       .path = "/healthz",
                                       .text =
                                           "Answers 200 while the event loop runs, even if the node is cut off."
                                           " Also served on the port of `--http`."};

  static RouteAnswer probe(const RuntimeAdmin& /*admin*/) { return {R"({"ok":true})"}; }
};

struct Readiness {
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/readyz",
      .text =
          "Answers 200 once the node has joined, and 503 before that and while it leaves. With agreed views, it also "
          "waits "
          "up to 30 probe periods for the view to list the node."
          " Also served on the port of `--http`.",
      .failure_status = 503};

  static Fallible<RouteAnswer> probe(const RuntimeAdmin& admin) {
    const auto& is_leaving = admin.program().is_leaving;
    if (is_leaving && is_leaving()) return fail(ErrorCode::closed, "this node is leaving the cluster");
    if (!admin.view().stats.joined)
      return fail(ErrorCode::not_joined, "this node has not joined; `quorumor status` says why");
    BOOST_OUTCOME_TRYV(admin.check_services_ready());
    return Liveness::probe(admin);
  }
};

}  // namespace

std::vector<ServiceRoute> reading_routes() {
  return node_routes<GetMembers, GetStatus, GetPeers, GetSyncs, GetMetrics, FollowEvents, FollowLog, GetHistory, GetWhy,
                     GetAudit, api::GetAccess, GetKeys, GetPayloads, GetPayload, GetCommands, GetNotices>();
}

std::vector<ServiceRoute> probe_routes() {
  return node_routes<Probed<MetricsProbe>, Probed<Liveness>, Probed<Readiness>>();
}

}  // namespace quorumor
