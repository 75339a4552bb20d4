#include "services/coordinates/coordinates.h"
#include "membership/spread/zone_lab.h"
#include "services/coordinates/operations.h"

namespace quorumor::test {
namespace {

TEST_CASE("coordinates: a member estimates the round trip between two others, and sorts by it") {
  ZoneLab lab({6, 6});
  lab.world.run_for(120s);
  const NodeCore& reader = lab.world.peek(0);
  const auto across = reader.read(RoundTripBetween{lab.world.id(1), lab.world.id(7)});
  const auto inside = reader.read(RoundTripBetween{lab.world.id(8), lab.world.id(7)});
  REQUIRE((across && inside));
  CHECK_FALSE(across->is_measured);
  CHECK((across->time > 72ms && across->time < 88ms));
  CHECK(inside->time < 15ms);
  CHECK(reader.read(RoundTripBetween{lab.world.id(0), lab.world.id(1)})->is_measured);

  const std::vector<Distance> sorted = reader.read(DistancesFrom{lab.world.id(7)});
  REQUIRE(sorted.size() == 12);
  CHECK(sorted[0].name == "n7");
  for (std::size_t i = 0; i < sorted.size(); ++i) CHECK(lab.crosses(7, *lab.world.find(sorted[i].id)) == (i >= 6));
}

// Bytes that each of 12 idle members sends in a period.
double idle_bytes(bool with_coordinates) {
  Site site(0);
  Coordinates::kEnabled.write(site.config, with_coordinates ? 1 : 0);
  for (int i = 0; i < 12; ++i) site.add(std::nullopt);
  site.settle(60s);
  const std::uint64_t before = site.total(&Counters::bytes_out);
  site.world.run_for(60s);
  CHECK(site.world.peek(0).read(EstimateRoundTrip{site.world.id(1), site.world.id(2)}).has_value() == with_coordinates);
  return static_cast<double>(site.total(&Counters::bytes_out) - before) / 12 / 60;
}

TEST_CASE("coordinates: they add at most 40 bytes to an idle period, and can be switched off") {
  const double added = idle_bytes(true) - idle_bytes(false);
  CHECK(added > 20);
  CHECK(added <= 40);
}

}  // namespace
}  // namespace quorumor::test
