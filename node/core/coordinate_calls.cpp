#include "node/core/coordinate_calls.h"

#include "node/core/impl.h"
#include "services/coordinates/coordinates.h"

#include <algorithm>
#include <tuple>

namespace quorumor {

namespace {

bool is_gone_or_unknown(const Member* member) noexcept {
  return member == nullptr || !(member->is_live() || member->state == MemberState::unreachable);
}

}  // namespace

std::optional<Duration> estimate_round_trip(const NodeCore& core, const NodeId& a, const NodeId& b) {
  const NodeParts& state = CoreAccess::impl(core).state;
  const Member* const one = state.table.find(a);
  const Member* const other = state.table.find(b);
  if (one == nullptr || other == nullptr) return std::nullopt;
  return state.services.get<Coordinates>().estimate(*one, *other);
}

std::optional<RoundTripFigure> round_trip_between(const NodeCore& core, const NodeId& a, const NodeId& b) {
  const auto& impl = CoreAccess::impl(core);
  const Member* const one = impl.state.table.find(a);
  const Member* const other = impl.state.table.find(b);
  if (is_gone_or_unknown(one) || is_gone_or_unknown(other)) return std::nullopt;
  if (one == other) return RoundTripFigure{{}, true};
  if (one == impl.state.self || other == impl.state.self) {
    const RoundTrips& trips = impl.probes.round_trips(one == impl.state.self ? *other : *one);
    if (trips.samples() > 0) return RoundTripFigure{trips.mean(), true};
  }
  const auto estimate = estimate_round_trip(core, a, b);
  return estimate ? std::optional(RoundTripFigure{*estimate, false}) : std::nullopt;
}

std::vector<Distance> distances_from(const NodeCore& core, const NodeId& from) {
  std::vector<Distance> out;
  for (const Member* member : CoreAccess::impl(core).state.table.all()) {
    if (member->state == MemberState::unknown) continue;
    const std::string name(member->credential->credential.name);
    out.push_back({member->id(), name, round_trip_between(core, from, member->id())});
  }
  std::ranges::sort(out, {}, [&from](const Distance& to) {
    const Duration time = to.round_trip ? to.round_trip->time : Duration::max();
    return std::tuple(to.id != from, time, std::string_view(to.name), to.id);
  });
  return out;
}

}  // namespace quorumor
