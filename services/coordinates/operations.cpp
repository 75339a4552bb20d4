#include "services/coordinates/operations.h"

#include "membership/detect/probes.h"
#include "services/coordinates/coordinates.h"
#include "services/operations/route_of.h"

#include <algorithm>
#include <tuple>

namespace quorumor {
namespace {

// An unreachable member is not gone: it has not refuted a suspicion in time, but no quorum has declared it dead.
bool is_gone_or_unknown(const Member* member) noexcept {
  return member == nullptr || !(member->is_live() || member->state == MemberState::unreachable);
}

Fallible<void> read_if_given(const std::string& name, api::Omittable<api::Text>& member) {
  if (!member) return success();
  return read_member_name(name, *member);
}

api::MemberDistance distance_json(const std::string& from, const Distance& to) {
  api::MemberDistance out{.from = from, .member = to.name, .id = to_hex(to.id)};
  if (!to.round_trip) return out;
  out.round_trip_us = std::chrono::duration_cast<std::chrono::microseconds>(to.round_trip->time).count();
  out.measured = to.round_trip->is_measured;
  return out;
}

}  // namespace

std::optional<Position> PositionOf::read(const Services& services) const {
  const Coordinates& coordinates = services.get<Coordinates>();
  const Member* const found = coordinates.members().find(member);
  return found == nullptr ? std::nullopt : coordinates.position_of(*found);
}

std::optional<Duration> EstimateRoundTrip::read(const Services& services) const {
  const Coordinates& coordinates = services.get<Coordinates>();
  const Member* const one = coordinates.members().find(a);
  const Member* const other = coordinates.members().find(b);
  if (one == nullptr || other == nullptr) return std::nullopt;
  return coordinates.estimate(*one, *other);
}

std::optional<RoundTripFigure> RoundTripBetween::read(const Services& services) const {
  const Coordinates& coordinates = services.get<Coordinates>();
  const Member* const one = coordinates.members().find(a);
  const Member* const other = coordinates.members().find(b);
  if (is_gone_or_unknown(one) || is_gone_or_unknown(other)) return std::nullopt;
  if (one == other) return RoundTripFigure{{}, /*is_measured=*/true};
  if (coordinates.is_self(*one) || coordinates.is_self(*other)) {
    const RoundTrips& trips = services.probes().round_trips(coordinates.is_self(*one) ? *other : *one);
    if (trips.samples() > 0) return RoundTripFigure{trips.mean(), /*is_measured=*/true};
  }
  const auto estimate = coordinates.estimate(*one, *other);
  return estimate ? std::optional(RoundTripFigure{*estimate, /*is_measured=*/false}) : std::nullopt;
}

std::vector<Distance> DistancesFrom::read(const Services& services) const {
  std::vector<Distance> out;
  for (const Member* member : services.get<Coordinates>().members().all()) {
    if (member->state == MemberState::unknown) continue;
    const std::string name(member->credential->credential.name);
    out.push_back({member->id(), name, RoundTripBetween{from, member->id()}.read(services)});
  }
  std::ranges::sort(out, {}, [this](const Distance& to) {
    const Duration time = to.round_trip ? to.round_trip->time : Duration::max();
    return std::tuple(to.id != from, time, std::string_view(to.name), to.id);
  });
  return out;
}

Fallible<void> GetRoundTrip::validate() {
  BOOST_OUTCOME_TRYV(read_if_given("from", from));
  if (!member) return misuse("the query must be ?member=NAME or ?from=NAME&member=NAME");
  return read_member_name("member", *member);
}

// For `find_member`, an empty name means this node.
Fallible<RouteAnswer> GetRoundTrip::serve(const RouteContext& context) const {
  BOOST_OUTCOME_TRY(const RouteContext::Named start, context.find_member(from.value_or("")));
  BOOST_OUTCOME_TRY(const RouteContext::Named end, context.find_member(member.value_or("")));
  if (start.id == end.id) return fail("both are the member " + end.name + "; name two members");
  const auto figure = RoundTripBetween{start.id, end.id}.read(context.services());
  return answer_of(distance_json(start.name, {end.id, end.name, figure}));
}

Fallible<void> ListDistances::validate() { return read_if_given("from", from); }

Fallible<RouteAnswer> ListDistances::serve(const RouteContext& context) const {
  BOOST_OUTCOME_TRY(const RouteContext::Named start, context.find_member(from.value_or("")));
  Result out;
  for (const Distance& to : DistancesFrom{start.id}.read(context.services())) {
    out.push_back(distance_json(start.name, to));
  }
  return answer_of(out);
}

const ServiceInterface& coordinates_interface() {
  static const ServiceInterface offered{.routes = {route_of<GetRoundTrip>(), route_of<ListDistances>()}};
  return offered;
}

}  // namespace quorumor
