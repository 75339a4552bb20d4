// Round trips between members, as one node sees them (docs/protocol/sites.md). No operation sends anything, and
// each member in a request may be this node.
#pragma once

#include "services/coordinates/position.h"
#include "services/operations/fields.h"
#include "services/operations/interface.h"

namespace quorumor {

// Empty if this node lacks the member's coordinate, or if its owner reports that it has not settled yet.
struct PositionOf {
  NodeId member{};
  using Result = std::optional<Position>;

  Result read(const Services& services) const;
};

// The distance between two members' coordinates.
struct EstimateRoundTrip {
  NodeId a{}, b{};
  using Result = std::optional<Duration>;

  Result read(const Services& services) const;
};

struct RoundTripFigure {
  Duration time{};
  bool is_measured = false;  // by this node's own probes; otherwise it is an estimate
};

// The best figure that this node has for a pair: its own measurement if it is one of the two, otherwise the estimate.
// A member is at a measured distance of 0 from itself. Empty if one of the two is dead, has left or is evicted.
struct RoundTripBetween {
  NodeId a{}, b{};
  using Result = std::optional<RoundTripFigure>;

  Result read(const Services& services) const;
};

struct Distance {
  NodeId id{};
  std::string name{};
  std::optional<RoundTripFigure> round_trip{};
};

// All listed members: `from` first, then by their distance from it, then those without a figure. Ties go by name.
struct DistancesFrom {
  NodeId from{};
  using Result = std::vector<Distance>;

  Result read(const Services& services) const;
};

namespace api {
// From the member `from` to `member`, whose id is `id`. `round_trip_us` is null if this node has no figure.
QUORUMOR_JSON_OBJECT(MemberDistance, (Text, from), (Text, member), (Text, id), (optional<Integer>, round_trip_us),
                     (bool, measured));
using MemberDistances = vector<MemberDistance>;
}  // namespace api

struct GetRoundTrip {
  QUORUMOR_FIELDS(GetRoundTrip, (api::Omittable<api::Text>, from), (api::Omittable<api::Text>, member));
  using Result = api::MemberDistance;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/rtt",
      .text =
          "Returns the round trip between the members `?from=NAME&member=NAME`, without asking them. `from` "
          "defaults to this node. `round_trip_us` is null if there is no figure, and `measured` is false for an "
          "estimate. Answers 404 for an unknown member."};

  Fallible<void> validate();
  Fallible<RouteAnswer> serve(const RouteContext& context) const;
};

struct ListDistances {
  QUORUMOR_FIELDS(ListDistances, (api::Omittable<api::Text>, from));
  using Result = api::MemberDistances;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/distances",
      .text =
          "Returns an array of objects as in `/v1/rtt`, one per member, sorted by distance from `?from=NAME` or "
          "from this node. Members without a figure come last."};

  Fallible<void> validate();
  Fallible<RouteAnswer> serve(const RouteContext& context) const;
};

const ServiceInterface& coordinates_interface();

}  // namespace quorumor
