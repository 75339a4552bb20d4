#include "services/coordinates/position.h"

#include <algorithm>
#include <cmath>

namespace quorumor {

double Position::radius() const noexcept { return point_distance(*this, {}); }

double point_distance(const Position& a, const Position& b) noexcept {
  double sum = 0;
  for (std::size_t i = 0; i < Position::kDimensions; ++i) sum += (a.point[i] - b.point[i]) * (a.point[i] - b.point[i]);
  return std::sqrt(sum);
}

Position median_position(const Position& a, const Position& b, const Position& c) noexcept {
  const auto median = [](double x, double y, double z) { return std::clamp(z, std::min(x, y), std::max(x, y)); };
  Position out;
  for (std::size_t i = 0; i < Position::kDimensions; ++i) out.point[i] = median(a.point[i], b.point[i], c.point[i]);
  out.height = median(a.height, b.height, c.height);
  return out;
}

}  // namespace quorumor
