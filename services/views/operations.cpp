#include "services/views/operations.h"

#include "base/beta_text.h"
#include "services/operations/route_of.h"
#include "services/views/chain/view_order.h"
#include "services/views/view_reports.h"
#include "services/views/views.h"

#include <algorithm>

namespace quorumor {
namespace {

// 0 if the text is no number.
std::size_t replicas_of(const GetOwners& request) {
  return parse_unsigned<std::uint32_t>(request.replicas.value_or("1")).value_or(0);
}

// Stricter than other routes: it refuses `force=false`, and a body.
Fallible<ServiceRoute::Serve> parse_retirement(const RequestText& text) {
  if (!text.query.empty() && text.query != "force=true") return misuse("the only query is ?force=true");
  BOOST_OUTCOME_TRYV(parse_empty(text.body));
  return parse_operation<RetireVote>(text);
}

Fallible<ViewStatus> status_with_view(const Services& services) {
  ViewStatus status = services.get<Views>().status();
  if (!status.view) return fail(status.is_on ? ErrorCode::unavailable : ErrorCode::unsupported, status.reason);
  return status;
}

Failure none_matches(const AgreedView& view, const Among& among) {
  std::string wanted = among.role.empty() ? "" : " the role " + among.role;
  if (!among.zone.empty()) wanted += (wanted.empty() ? " the zone " : " and the zone ") + among.zone;
  return not_found("no member of view " + to_string(view.number) + " has" + wanted +
                   "; `quorumor view` lists the members");
}

api::ViewEntry view_entry_of(const AgreedView& view, const ViewMember& member, const NodeId& self) {
  return {.name = member.name,
          .id = to_hex(member.id),
          .zone = member.zone,
          .roles = member.roles,
          .rank = member.rank,
          .voter = view.voter_index(member.id).has_value(),
          .self = member.id == self};
}

// Requires: the status has a view.
api::WholeView whole_view_of(const ViewStatus& status, const Among& among) {
  const AgreedView& view = *status.view;
  api::WholeView out{.view = to_string(view.number),
                     .token = view.number.token(),
                     .era = view.number.era,
                     .count = view.number.count,
                     .digest = to_hex(view.digest),
                     .size = view.members.size(),
                     .voters = view.voters.size(),
                     .quorum = view.quorum(),
                     .tolerated = view.tolerated,
                     .liars = view.liars,
                     .beta = beta_text(view.beta_ppm),
                     .in_touch = status.in_touch,
                     .reason = api::only_if(!status.reason.empty(), status.reason)};
  out.lease_ms = view.lease.count();
  out.voting = view.voting == Voting::named ? "named" : "everybody";
  if (const ViewMember* const leader = leader_of(view, among)) out.leader = leader->name;
  for (const ViewMember& member : view.members) {
    if (among.matches(member)) out.members.push_back(view_entry_of(view, member, status.self));
  }
  std::ranges::stable_sort(out.members, {}, &api::ViewEntry::rank);
  return out;
}

}  // namespace

ViewStatus ReadViewStatus::read(const Services& services) const { return services.get<Views>().status(); }

Fallible<void> GetView::validate() const { return check_among(*this); }

Fallible<api::WholeView> GetView::read(const Services& services) const {
  BOOST_OUTCOME_TRY(const ViewStatus status, status_with_view(services));
  api::WholeView out = whole_view_of(status, among_of(*this));
  if (status.view->voting == Voting::named) {
    const Views& views = services.get<Views>();
    for (const ViewVoter& voter : status.view->voters) {
      out.named_voters.push_back({views.name_of(voter), to_hex(voter.id), views.is_reachable(voter)});
    }
    std::ranges::sort(out.named_voters, {}, &api::NamedVoter::name);
  }
  return out;
}

// A watcher may wait for the first view.
Fallible<RouteAnswer> GetView::serve(const RouteContext& context) const {
  const Views& views = context.services().get<Views>();
  if (!watch || !views.is_on()) return answer_of(read(context.services()));
  const auto add_line = [among = among_of(*this)](ViewStatus status, const ViewPtr& view, LineQueue& to) {
    status.view = view;  // the node may already hold a later one
    to.add(api::json_text(whole_view_of(status, among)));
  };
  const auto lines = std::make_shared<LineQueue>(kBacklog);
  if (const ViewStatus status = views.status(); status.is_confirmed) add_line(status, status.told, *lines);
  context.watch(lines, [add_line](const Report& event, const Services& services, LineQueue& to) {
    if (event->kind == kViewNotice)
      add_line(services.get<Views>().status(), event.notice().details<NewView>().view, to);
  });
  return RouteAnswer{.lines = lines};
}

Fallible<void> GetLeader::validate() const { return check_among(*this); }

Fallible<api::ViewLeader> GetLeader::read(const Services& services) const {
  BOOST_OUTCOME_TRY(const ViewStatus status, status_with_view(services));
  const Among among = among_of(*this);
  const ViewMember* const leader = leader_of(*status.view, among);
  if (leader == nullptr) return none_matches(*status.view, among);
  return api::ViewLeader{.leader = leader->name,
                         .id = to_hex(leader->id),
                         .self = leader->id == status.self,
                         .view = to_string(status.view->number),
                         .token = status.view->number.token(),
                         .in_touch = status.in_touch,
                         .reason = api::only_if(!status.reason.empty(), status.reason)};
}

Fallible<void> GetOwners::validate() const {
  BOOST_OUTCOME_TRYV(check_among(*this));
  if (replicas_of(*this) == 0) return misuse("replicas must be a whole number above 0");
  return success();
}

Fallible<api::KeyOwners> GetOwners::read(const Services& services) const {
  BOOST_OUTCOME_TRY(const ViewStatus status, status_with_view(services));
  const AgreedView& view = *status.view;
  const Among among = among_of(*this);
  api::KeyOwners out{.view = to_string(view.number),
                     .token = view.number.token(),
                     .in_touch = status.in_touch,
                     .reason = api::only_if(!status.reason.empty(), status.reason)};
  for (const ViewMember* const owner : owners_of(view, as_bytes(key), replicas_of(*this), among)) {
    out.owners.push_back(view_entry_of(view, *owner, status.self));
  }
  if (out.owners.empty()) return none_matches(view, among);
  return out;
}

Fallible<Payload> ExportViews::read(const Services& services) const {
  BOOST_OUTCOME_TRYV(status_with_view(services));
  return make_payload(Bytes(services.get<Views>().export_chain()));
}

Fallible<void> TakeViewOrder::validate() const {
  if (!as_text(bytes_of(order)).starts_with(kViewOrderMagic)) return misuse("the body is not an order for views");
  return success();
}

Fallible<NoResult> TakeViewOrder::run(const Services& services) const {
  BOOST_OUTCOME_TRYV(services.get<Views>().take_order(bytes_of(order)));
  return NoResult{};
}

Fallible<void> RetireVote::begin(const Services& services, Ticket ticket) const {
  return services.get<Views>().retire(force, ticket);
}

const ServiceInterface& views_interface() {
  static const ServiceInterface offered = [] {
    ServiceRoute retire = route_of<RetireVote>();
    retire.parse = parse_retirement;
    ServiceInterface out = view_reports();
    out.routes = {route_of<GetView>(),     route_of<GetLeader>(),     route_of<GetOwners>(),
                  route_of<ExportViews>(), route_of<TakeViewOrder>(), retire};
    return out;
  }();
  return offered;
}

}  // namespace quorumor
