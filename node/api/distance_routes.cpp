#include "node/api/distance_routes.h"

#include "base/names.h"
#include "node/api/json/distance_objects.h"
#include "node/api/url_query.h"
#include "node/core/coordinate_calls.h"
#include "node/core/explanation.h"

namespace quorumor::route {
namespace {

struct PathEnds {
  std::string from{}, member{};  // `from` is empty for this node
};

Fallible<PathEnds> parse_path_ends(const Input& in, const std::vector<std::string>& known) {
  BOOST_OUTCOME_TRY(UrlQuery query, parse_url_query(in.query, known));
  for (auto& [key, value] : query) {
    value = member_name_from(value);
    if (!is_valid_member_name(value)) return misuse(key + " must be a member's name or id");
  }
  return PathEnds{query["from"], query["member"]};
}

Fallible<PathEnds> parse_path_start(const Input& in) { return parse_path_ends(in, {"from"}); }

Fallible<PathEnds> parse_both_ends(const Input& in) {
  BOOST_OUTCOME_TRY(PathEnds ends, parse_path_ends(in, {"from", "member"}));
  if (ends.member.empty()) return misuse("the query must be ?member=NAME or ?from=NAME&member=NAME");
  return ends;
}

Fallible<Explanation> explain_start(const Context& c, const PathEnds& ends) {
  return explain(c, ends.from.empty() ? to_hex(c.core.id()) : ends.from);
}

api::MemberDistance distance_json(const std::string& from, const Distance& to) {
  return {.from = from,
          .member = to.name,
          .id = to_hex(to.id),
          .round_trip_us = to.round_trip ? std::optional(api::to_us(to.round_trip->time)) : std::nullopt,
          .measured = to.round_trip && to.round_trip->is_measured};
}

Reply get_round_trip(const Context& c, const PathEnds& ends) {
  const auto from = explain_start(c, ends), to = explain(c, ends.member);
  if (!from || !to) return admin_error(404, (from ? to : from).error().message);
  if (from.value().id == to.value().id) return fail("both are the member " + to.value().name + "; name two members");
  const Distance distance{to.value().id, to.value().name, round_trip_between(c.core, from.value().id, to.value().id)};
  return AdminAnswer{200, api::json_text(distance_json(from.value().name, distance))};
}

Reply list_distances(const Context& c, const PathEnds& ends) {
  const auto from = explain_start(c, ends);
  if (!from) return admin_error(404, from.error().message);
  api::MemberDistances out;
  for (const Distance& to : distances_from(c.core, from.value().id)) {
    out.push_back(distance_json(from.value().name, to));
  }
  return AdminAnswer{200, api::json_text(out)};
}

}  // namespace

std::vector<AdminCommand> distance_commands() {
  return {
      {"GET", "/v1/rtt", parse_both_ends, get_round_trip,
       "Returns the round trip between the members `?from=NAME&member=NAME`, without asking them. `from` defaults to "
       "this node. `round_trip_us` is null if there is no figure, and `measured` is false for an estimate. Answers 404 "
       "for an unknown member."},
      {"GET", "/v1/distances", parse_path_start, list_distances,
       "Returns an array of objects as in `/v1/rtt`, one per member, sorted by distance from `?from=NAME` or from this "
       "node. Members without a figure come last."},
  };
}

}  // namespace quorumor::route
