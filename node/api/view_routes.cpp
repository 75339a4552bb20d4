#include "node/api/view_routes.h"

#include "base/names.h"
#include "node/api/json/requests.h"
#include "node/api/json/view_json.h"
#include "node/api/view_readers.h"
#include "services/operations/url_query.h"
#include "services/views/chain/view_order.h"

#include <algorithm>

namespace quorumor::route {
namespace {

struct ViewQuestion {
  Among among{};
  bool is_watch = false;
  std::string key{};
  std::size_t replicas = 1;
};

// `known`: the parameters of the route.
Fallible<ViewQuestion> parse_view_question(const Input& in, const std::vector<std::string>& known) {
  BOOST_OUTCOME_TRY(UrlQuery query, parse_url_query(in.query, known));
  for (const std::string name : {"role", "zone"}) {
    if (query.contains(name) && !is_valid_name(query[name])) return misuse(name + " is not a valid name");
  }
  ViewQuestion out{.among = {query["role"], query["zone"]}, .key = query["key"]};
  if (query.contains("watch")) {
    out.is_watch = query["watch"] == "true";
    if (!out.is_watch && query["watch"] != "false") return misuse("watch must be true or false");
  }
  if (query.contains("replicas")) out.replicas = parse_unsigned<std::uint32_t>(query["replicas"]).value_or(0);
  if (out.replicas == 0) return misuse("replicas must be a whole number above 0");
  return out;
}

Fallible<ViewQuestion> parse_view_selection(const Input& in) {
  return parse_view_question(in, {"role", "zone", "watch"});
}

Fallible<ViewQuestion> parse_leader_selection(const Input& in) { return parse_view_question(in, {"role", "zone"}); }

Fallible<ViewQuestion> parse_owners_selection(const Input& in) {
  BOOST_OUTCOME_TRY(ViewQuestion out, parse_view_question(in, {"key", "replicas", "role", "zone"}));
  if (out.key.empty()) return misuse("the query lacks key=...");
  return out;
}

Fallible<Payload> parse_view_order(const RawInput& in) {
  if (!in.query.empty()) return misuse("this path takes no query");
  if (!as_text(bytes_of(in.body)).starts_with(kViewOrderMagic)) return misuse("the body is not an order for views");
  return in.body;
}

// Returns whether it is forced.
Fallible<bool> parse_retirement(const Input& in) {
  if (!in.query.empty() && in.query != "force=true") return misuse("the only query is ?force=true");
  BOOST_OUTCOME_TRYV(parse_empty(in.body));
  return !in.query.empty();
}

Fallible<ViewStatus> status_with_view(const Context& c) {
  ViewStatus status = view_status(c.core);
  if (!status.view) return fail(status.reason);
  return status;
}

AdminAnswer none_matches(const AgreedView& view, const Among& among) {
  std::string wanted = among.role.empty() ? "" : " the role " + among.role;
  if (!among.zone.empty()) wanted += (wanted.empty() ? " the zone " : " and the zone ") + among.zone;
  return admin_error(404, "no member of view " + to_string(view.number) + " has" + wanted +
                              "; `quorumor view` lists the members");
}

Reply get_view(const Context& c, const ViewQuestion& question) {
  if (question.is_watch && view_status(c.core).is_on) {
    return AdminAnswer{.queue = c.admin.view_readers().open(c.core, question.among)};
  }
  BOOST_OUTCOME_TRY(const ViewStatus status, status_with_view(c));
  api::WholeView out = whole_view_of(status, question.among, c.core.id());
  if (status.view->voting == Voting::named) {
    for (const VoterStatus& voter : view_voters(c.core)) {
      out.named_voters.push_back({voter.name, to_hex(voter.id), voter.is_reachable});
    }
    std::ranges::sort(out.named_voters, {}, &api::NamedVoter::name);
  }
  return AdminAnswer{200, api::json_text(out)};
}

Reply get_leader(const Context& c, const ViewQuestion& question) {
  BOOST_OUTCOME_TRY(const ViewStatus status, status_with_view(c));
  const ViewMember* const leader = leader_of(*status.view, question.among);
  if (leader == nullptr) return none_matches(*status.view, question.among);
  const api::ViewLeader out{.leader = leader->name,
                            .id = to_hex(leader->id),
                            .self = leader->id == c.core.id(),
                            .view = to_string(status.view->number),
                            .token = status.view->number.token(),
                            .in_touch = status.in_touch,
                            .reason = api::only_if(!status.reason.empty(), status.reason)};
  return AdminAnswer{200, api::json_text(out)};
}

Reply get_owners(const Context& c, const ViewQuestion& question) {
  BOOST_OUTCOME_TRY(const ViewStatus status, status_with_view(c));
  const AgreedView& view = *status.view;
  api::KeyOwners out{.view = to_string(view.number),
                     .token = view.number.token(),
                     .in_touch = status.in_touch,
                     .reason = api::only_if(!status.reason.empty(), status.reason)};
  for (const ViewMember* const owner : owners_of(view, as_bytes(question.key), question.replicas, question.among)) {
    out.owners.push_back(view_entry_of(view, *owner, c.core.id()));
  }
  if (out.owners.empty()) return none_matches(view, question.among);
  return AdminAnswer{200, api::json_text(out)};
}

Reply get_view_chain(const Context& c) {
  BOOST_OUTCOME_TRYV(status_with_view(c));
  return AdminAnswer{.content_type = "application/octet-stream", .raw = make_payload(Bytes(export_views(c.core)))};
}

Reply start_views(const Context& c, const Payload& order) {
  const auto obey = [&](NodeCore& core, Instant now) { return take_view_order(core, now, bytes_of(order)); };
  return accept_if(c.runtime.command("the order is not on disk", obey));
}

Reply retire_vote(const Context& c, bool is_forced) {
  const auto retire = [&](NodeCore& core, Instant now) { return retire_voter(core, now, is_forced); };
  BOOST_OUTCOME_TRYV(c.runtime.command("this node retires all the same", retire));
  return AdminAnswer{200, api::json_text(api::VoteRetirement{view_status(c.core).is_relieved})};
}

}  // namespace

std::vector<AdminCommand> view_commands() {
  return {
      {"GET", "/v1/view", parse_view_selection, get_view,
       "Returns the agreed view: its number `view`, the fencing `token`, the `leader`, the `members` by rank, and "
       "whether this node is `in_touch` with a quorum. `role` and `zone` select members. With `watch=true`, streams "
       "the present view and each later one, one per line. Answers 409 if this node has no view."},
      {"GET", "/v1/leader", parse_leader_selection, get_leader,
       "Returns the `leader`, whether it is this node (`self`), `view`, `token` and `in_touch`. Takes `role` and "
       "`zone`, and answers 404 if no member has them."},
      {"GET", "/v1/owners", parse_owners_selection, get_owners,
       "Returns the `owners` of `?key=KEY`, the primary first, with `view`, `token` and `in_touch`. Takes `replicas`, "
       "`role` and `zone`."},
      {"GET", "/v1/view/chain", ignore_body, get_view_chain,
       "Returns the views that this node has kept and their certificates, as a file for `quorumor verify`."},
      {"POST", "/v1/view/order", parse_view_order, start_views,
       "Publishes the first view of an era. The body is the authority's order in binary form. The feature `views` must "
       "be on; `quorumor start-views FILE` does both."},
      {"POST", "/v1/view/retire", parse_retirement, retire_vote,
       "Gives up this node's named vote. No body. Repeat the request until `retired` is true, and then leave. Answers "
       "409 if no quorum would remain, unless `?force=true` is given."},
  };
}

}  // namespace quorumor::route
