#include "node/api/readings.h"

#include "node/api/node_context.h"
#include "node/core/services.h"
#include "node/io/runtime/member_presence.h"
#include "services/access/access.h"
#include "services/addresses/addresses.h"
#include "services/messages/operations.h"
#include "services/state/operations.h"

#include <algorithm>
#include <array>
#include <set>

namespace quorumor {
namespace {

// --- members ---

// The sorted ids of the usable members: those for which handlers got member-join, and no failure or leave since.
// If `wanted` is not null, members with other names may be left out.
std::vector<NodeId> usable_members(const NodeCore& core, const std::set<std::string_view>* wanted) {
  // `own` is the presence of this node itself. `presence_of` ignores its second argument for other members.
  Presence own = core.stats().joined ? Presence::up : Presence::unconfirmed;
  if (own != Presence::up) wanted = nullptr;
  const auto table = [&](const auto& visit) {
    core.for_each_member([&](const MemberView& member) {
      if (wanted == nullptr || wanted->contains(member.name)) visit(member);
    });
  };
  const auto status_of = [&own](const MemberView& member) {
    if (member.superseded) return Presence::unconfirmed;
    return presence_of(member, member.state == MemberState::left ? Presence::left : own);
  };
  // For each name, the one member that stands for it.
  PresentMembers names = present_members(table, status_of);
  // A restarted node can meet members before it has joined, and counts as up from then on.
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
    text.append(array, 1, array.size() - 2);  // without the brackets
  }

  MemberSelection selection;
  std::vector<NodeId> usable;      // sorted; as of the request
  std::vector<std::uint64_t> ids;  // the id_prefix of each member to list
  std::size_t written = 0;
  std::string text = "[";
};

void continue_listing(Runtime& runtime, const std::shared_ptr<MemberListing>& listing, const Respond& respond) {
  listing->write_slice(runtime);
  if (listing->written == listing->ids.size()) return respond(RouteAnswer{std::move(listing->text) + ']'});
  runtime.post([&runtime, listing, respond] { continue_listing(runtime, listing, respond); });
}

Digest digest_members(const NodeCore& core) {
  const Access& access = core.services().get<Access>();
  std::string all;
  const auto add_value = [&all](const auto& value) { all += as_text(std::as_bytes(std::span(&value, 1))); };
  const auto add_text = [&](std::string_view text) {
    add_value(text.size());
    all += text;
  };
  core.for_each_member([&](const MemberView& member) {
    add_text(as_text(member.credential));
    // New addresses and tags come with a new incarnation, but may arrive after it.
    add_value(std::array{member.at.generation.value, std::uint64_t{member.at.incarnation.value}});
    add_value(member.state);
    add_value(std::array{member.endpoints != nullptr, member.met, member.failed, member.lapsed, member.superseded});
    if (const auto principal = access.find_principal(member.id)) std::ranges::for_each(principal->roles, add_text);
    for (const auto& [check, is_passing] : core.read(ReadChecks{member.id})) {
      add_text(check);
      add_value(is_passing);
    }
  });
  return hash("quorumor member list", {as_bytes(all)});
}

void end_at_change(const Report& report, const Services& /*services*/, LineQueue& lines) {
  const Event::Kind kind = report->kind;
  if (kind != Delivery::Kind::user_event && kind != Delivery::Kind::query && kind != kMessageNotice) lines.end();
}

// --- history ---

std::string array_of(const LineRing& lines) {
  std::string out;
  for (std::uint64_t i = lines.oldest(); i <= lines.newest(); ++i) out += (out.empty() ? "" : ",") + lines.line(i);
  return "[" + out + "]";
}

// --- probes ---

// Makes a route of an HTTP probe, such as an orchestrator's. Its clients are not authenticated, so a probe gets the
// node as const, and no parameter (docs/adr/transport.md).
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

bool MemberSelection::matches(bool usable, const CheckResults& checks) const {
  const auto is_passing = [&checks](const std::string& name) { return checks.contains(name) && checks.at(name); };
  return (usable || !only_usable) && std::ranges::all_of(healthy, is_passing);
}

namespace api {

Fallible<void> GetMembers::validate() {
  selection.only_usable = usable || healthy;
  if (usable.value_or("true") != "true") return misuse("write usable=true, or leave it out");
  for (std::size_t from = 0, end = 0; match && from <= match->size(); from = end + 1) {
    end = std::min(match->find(',', from), match->size());
    if (end == from || selection.name_parts.size() == kMatchesMax)
      return misuse("match takes 1 to " + std::to_string(kMatchesMax) + " parts of names or ids, separated by commas");
    selection.name_parts.emplace_back(*match, from, end - from);
  }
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

void GetMembers::serve(const NodeContext& c, const Respond& respond) const {
  const auto listing = std::make_shared<MemberListing>();
  listing->selection = selection;
  const std::vector<std::string>& parts = selection.name_parts;
  std::set<NodeId> ids;
  for (const std::string& part : parts) {
    if (const auto id = array_from_hex<sizeof(NodeId)>(part)) ids.insert(*id);
  }
  std::set<std::string_view> names;
  c.core.for_each_member([&](const MemberView& member) {
    const auto is_in_name = [&member](const std::string& part) { return member.name.find(part) != std::string::npos; };
    if (!parts.empty() && !ids.contains(member.id) && std::ranges::none_of(parts, is_in_name)) return;
    listing->ids.push_back(id_prefix(member.id));
    if (!parts.empty()) names.insert(member.name);
  });
  listing->usable = usable_members(c.core, parts.empty() ? nullptr : &names);
  continue_listing(c.runtime, listing, respond);
}

Fallible<RouteAnswer> AwaitChange::serve(const NodeContext& c) const {
  // The operation ends within `begin`, unless the driver defers it. The digest then differs, which is safe.
  const auto answered = std::make_shared<std::string>();
  const auto add_addresses = [answered](const OperationNews& news) {
    const auto* const all = std::any_cast<AnsweredAddresses>(&news.result);
    if (all == nullptr) return;
    for (const AnsweredAddress& one : *all) answered->append(one.address.value_or("")).append(one.asking ? "?" : " ");
  };
  if (addresses) {
    BOOST_OUTCOME_TRYV(c.begin(AskAddresses{}, add_addresses));
  }
  const auto lines = std::make_shared<LineQueue>(1024);
  const Digest digest = hash("quorumor member list", {digest_members(c.core), as_bytes(*answered)});
  lines->add(json_text(MembersDigest{to_hex(digest)}));
  c.watch(lines, end_at_change);
  return RouteAnswer{.lines = lines};
}

RouteAnswer GetPeers::serve(const NodeContext& c) {
  PeersJson out;
  c.core.for_each_peer(c.runtime.now(), [&out](const PeerView& peer) { out.add(peer); });
  return {std::move(out).finish()};
}

Fallible<void> GetWhy::validate() { return read_member_name("name", name); }

Fallible<RouteAnswer> GetWhy::serve(const NodeContext& c) const {
  BOOST_OUTCOME_TRY(const Explanation e, c.explain(name));
  return RouteAnswer{why_json(e, c.wall_now())};
}

Fallible<void> GetAudit::validate() { return read_member_name("name", name); }

Fallible<RouteAnswer> GetAudit::serve(const NodeContext& c) const {
  BOOST_OUTCOME_TRY(const Explanation e, c.explain(name));
  return RouteAnswer{audit_json(e, c.wall_now(), c.core.authorities().term().authority, c.core.certify(e.id))};
}

RouteAnswer GetStatus::serve(const NodeContext& c) { return {status_json(c.admin.view())}; }

RouteAnswer GetMetrics::serve(const NodeContext& c) { return {metrics_text(c.admin.view(), c.admin.gauges())}; }

std::vector<Route> GetCommands::serve(const NodeContext& /*c*/) {
  return list_of(all_routes(), [](const ServiceRoute& route) {
    return Route{Text(route.info.method), Text(route.info.path), Text(route.info.text)};
  });
}

std::vector<NoticeText> GetNotices::serve(const NodeContext& /*c*/) {
  return list_of(declared_notices(), [](const DeclaredNotice& notice) {
    return NoticeText{notice.word, Text(notice.text)};
  });
}

std::optional<std::uint64_t> RingRequest::seen() const { return parse_unsigned<std::uint64_t>(since.value_or("")); }

Fallible<void> RingRequest::validate() const {
  if (since && !seen()) return misuse("the only query is ?since=N, N the sequence number that was seen last");
  return success();
}

RouteAnswer RingRequest::follow(const LineRing& lines) const {
  const auto last = seen();
  return {.ring = &lines, .follow = last ? lines.next_after(*last) : lines.newest() + 1};
}

RouteAnswer FollowEvents::serve(const NodeContext& c) const { return follow(c.admin.events()); }

Fallible<RouteAnswer> FollowLog::serve(const NodeContext& c) const {
  if (c.admin.program().log == nullptr) return fail("this node runs inside a program, which has its log");
  return follow(*c.admin.program().log);
}

RouteAnswer GetHistory::serve(const NodeContext& c) {
  const LogRing* const log = c.admin.program().log;
  return {"{\"events\":" + array_of(c.admin.events()) + ",\"log\":" + (log == nullptr ? "[]" : array_of(*log)) + "}"};
}

}  // namespace api

std::vector<ServiceRoute> reading_routes() {
  using namespace api;
  return node_routes<GetMembers, GetStatus, GetPeers, GetMetrics, FollowEvents, FollowLog, GetHistory, GetWhy, GetAudit,
                     GetAccess, AwaitChange, GetCommands, GetNotices>();
}

std::vector<ServiceRoute> probe_routes() {
  return node_routes<Probed<MetricsProbe>, Probed<Liveness>, Probed<Readiness>>();
}

}  // namespace quorumor
