// A network coordinate: a point in five dimensions, and a height. The height models the delay of the member's own
// network link, which is part of each of its round trips. All values are in microseconds.
#pragma once

#include <array>
#include <cstddef>

namespace quorumor {

struct Position {
  static constexpr std::size_t kDimensions = 5;
  static constexpr double kRadiusMax = 2e6;  // limits both the radius and the height

  std::array<double, kDimensions> point{};
  double height = 0;

  double radius() const noexcept;  // the point's distance from the origin
  bool is_in_bounds() const noexcept { return radius() <= kRadiusMax && height <= kRadiusMax; }
  friend bool operator==(const Position&, const Position&) = default;
};

// The distance between the points, without the heights.
double point_distance(const Position& a, const Position& b) noexcept;
// The round trip that two positions predict.
inline double predicted_round_trip(const Position& a, const Position& b) noexcept {
  return point_distance(a, b) + a.height + b.height;
}
// The median of each component, so one position of the three cannot move the result beyond the other two.
Position median_position(const Position& a, const Position& b, const Position& c) noexcept;

}  // namespace quorumor
