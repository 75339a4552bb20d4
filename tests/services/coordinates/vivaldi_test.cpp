#include "services/coordinates/vivaldi.h"
#include "services/coordinates/coordinate_note.h"

#include <doctest/doctest.h>

#include <cmath>

namespace quorumor {
namespace {

// Members on a circle with a radius of 40 ms.
Position on_circle(std::uint64_t member) {
  const auto angle = static_cast<double>(member);
  return {{40'000 * std::cos(angle), 40'000 * std::sin(angle)}, 500};
}
const Position kTruePosition{{10'000, -5'000}, 500};

Vivaldi::Sample honest_sample(std::uint64_t member) {
  return {member, true, on_circle(member), 0.1, predicted_round_trip(kTruePosition, on_circle(member))};
}

double worst_error(const Vivaldi& fitted) {
  double worst = 0;
  for (std::uint64_t member = 0; member < 30; ++member) {
    const double truth = honest_sample(member).round_trip;
    worst = std::max(worst, std::abs(predicted_round_trip(fitted.position(), on_circle(member)) - truth) / truth);
  }
  return worst;
}

TEST_CASE("vivaldi: a minority that lies about its position has no effect, and misleads the paper's rule") {
  Vivaldi robust(1), plain(1);
  for (std::uint64_t i = 0; i < 600; ++i) {
    Vivaldi::Sample sample = honest_sample(i % 30);
    if (sample.member % 5 == 4) {
      sample.position.point[0] += 500'000;
      sample.error = 0;
    }
    robust.observe(sample);
    plain.observe_undefended(sample);
  }
  CHECK(worst_error(robust) < 0.05);
  CHECK(worst_error(plain) > 0.5);
}

TEST_CASE("vivaldi: one sample moves a position by a quarter of the median round trip at most") {
  Vivaldi fitted(1);
  const Position before = fitted.position();
  fitted.observe({1, true, {{1e6}, 0}, 0, 2'000});
  CHECK(point_distance(before, fitted.position()) <= 501);
  CHECK(point_distance(before, fitted.position()) > 100);
}

TEST_CASE("vivaldi: a position stays in bounds, also on the wire") {
  Vivaldi fitted(1);
  for (std::uint64_t i = 0; i < 200; ++i) fitted.observe({i, true, {{Position::kRadiusMax}, 0}, 0, 1e12});
  CHECK(PackedPosition::pack(fitted.position(), 0).position().is_in_bounds());
}

TEST_CASE("coordinate note: a position keeps 11 bits, and each form has one size") {
  const Position position{{123'456, -98'765, 3, 0, -50'000}, 7'000};
  const PackedPosition packed = PackedPosition::pack(position, 9);
  CHECK(packed.grade() == 9);
  CHECK(point_distance(packed.position(), position) < 123'456 / 1024.0);
  CHECK(std::abs(packed.position().height - position.height) <= 32);

  ByteArray<CoordinateNote::kBytesMax> buffer{};
  const std::pair<CoordinateNote, std::size_t> forms[] = {{{packed}, 10},
                                                          {{packed, 77}, 14},
                                                          {{packed, {}, CoordinateNote::Report{packed, 77}}, 22}};
  for (const auto& form : forms) {
    const Bytes encoded = encode_coordinate_note(form.first, buffer);
    CHECK(encoded.size() == form.second);
    CHECK(decode_coordinate_note(encoded) == form.first);
    CHECK_FALSE(decode_coordinate_note(encoded.first(encoded.size() - 1)));
  }
}

}  // namespace
}  // namespace quorumor
