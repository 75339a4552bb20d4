#include "services/coordinates/vivaldi.h"

#include <algorithm>
#include <cmath>
#include <span>

namespace quorumor {

namespace {

constexpr double kHeightMin = 10;        // microseconds
constexpr double kNoise = 1000;          // microseconds; errors are relative to the round trip plus this
constexpr double kGain = 0.6;            // the share of the mean force that one pass moves the point by
constexpr double kHeightGain = 0.06;     // the height changes all distances at once, so it moves more slowly
constexpr double kOutlier = 3;           // at this many median errors a sample has a quarter of its weight
constexpr double kMedianErrorMin = .03;  // so that a perfect fit still follows a change
constexpr double kErrorMin = 0.1;        // the unit in which members state their error
// Each sample moves the point towards the origin by this share, so that the cluster does not drift to the bounds.
constexpr double kGravity = 1e-5;
constexpr std::size_t kFewSamples = 4;  // a smaller window has no median of its own
constexpr int kPasses = 2;              // steps of gradient descent for each sample

// The median of a value of the samples in these windows; 0 if they are empty.
template <class Value>
double median_over(std::span<const std::vector<Vivaldi::Sample>> windows, const Value& value) noexcept {
  std::array<double, 2 * Vivaldi::kWindowSamplesMax> values{};
  std::size_t count = 0;
  for (const auto& window : windows) {
    for (const Vivaldi::Sample& sample : window) values[count++] = value(sample);
  }
  std::nth_element(values.data(), values.data() + count / 2, values.data() + count);
  return values[count / 2];
}

// Adds a move of this length to `point`, in the direction from `other` to `own`.
void push_away(Position& point, const Position& own, const Position& other, double length) noexcept {
  const double span = point_distance(own, other);
  if (span == 0) return;
  for (std::size_t i = 0; i < Position::kDimensions; ++i) {
    point.point[i] += length * (own.point[i] - other.point[i]) / span;
  }
}

}  // namespace

Vivaldi::Vivaldi(std::uint64_t seed) noexcept {
  for (double& component : position_.point) {
    seed = seed * 6364136223846793005U + 1442695040888963407U;  // Knuth's generator
    component = static_cast<double>(seed >> 57) - 63.5;         // the top seven bits, centered on zero
  }
  position_.height = kHeightMin;
}

void Vivaldi::observe(Sample sample) {
  ++samples_;
  sample.round_trip = std::clamp(sample.round_trip, 1.0, 2 * Position::kRadiusMax);
  Window& window = windows_[sample.is_near ? 1 : 0];
  // Queues only ever add delay, so a longer round trip is believed gradually and a shorter one at once.
  if (const auto last = std::ranges::find(window, sample.member, &Sample::member); last != window.end()) {
    sample.round_trip = std::min(sample.round_trip, (3 * last->round_trip + sample.round_trip) / 4);
  }
  forget(sample.member);
  if (window.size() == kWindowSamplesMax) window.erase(window.begin());
  window.reserve(kWindowSamplesMax);
  window.push_back(sample);

  const Position before = position_;
  for (int pass = 0; pass < kPasses; ++pass) descend();
  limit_step(before);
  pull_towards_origin();
}

// Applies kGravity, and keeps the position in bounds.
void Vivaldi::pull_towards_origin() noexcept {
  // Rounding for the wire must not take the position out of bounds.
  constexpr double kOwnMax = 0.99 * Position::kRadiusMax;
  const double shrink = std::min(1 - kGravity, kOwnMax / std::max(position_.radius(), 1.0));
  for (double& component : position_.point) component *= shrink;
  position_.height = std::min(position_.height, kOwnMax);
}

double Vivaldi::relative_error(const Sample& sample) const noexcept {
  return std::abs(sample.round_trip - predicted_round_trip(position_, sample.position)) / (sample.round_trip + kNoise);
}

// One step of gradient descent. Each sample is a spring whose rest length is its round trip, and the position moves
// along the weighted mean of their forces. Short springs are stiffer, because users compare near members.
void Vivaldi::descend() noexcept {
  const auto error_of = [this](const Sample& sample) { return relative_error(sample); };
  const double overall_median = median_over(windows_, error_of);
  error_ = std::min(overall_median, kErrorMax);
  const double own_error = std::max(error_, kErrorMin);
  Position force;
  double weights = 0;
  for (const Window& window : windows_) {
    const double median = window.size() < kFewSamples ? overall_median : median_over({&window, 1}, error_of);
    for (const Sample& sample : window) {
      // `fit` falls from 1 towards 0 as the sample becomes an outlier in its window.
      const double excess = relative_error(sample) / (kOutlier * std::max(median, kMedianErrorMin));
      const double fit = 1 / (1 + excess * excess);
      // This is the paper's weight, but capped at one half, so that claiming a tiny error gains nothing.
      const double confidence = own_error / (own_error + std::max(sample.error, own_error));
      const double weight = fit * fit * confidence / std::sqrt(sample.round_trip + kNoise);
      const double stretch = sample.round_trip - predicted_round_trip(position_, sample.position);
      push_away(force, position_, sample.position, weight * stretch);
      force.height += weight * stretch;
      weights += weight;
    }
  }
  for (std::size_t i = 0; i < Position::kDimensions; ++i) position_.point[i] += kGain * force.point[i] / weights;
  position_.height = std::max(position_.height + kHeightGain * force.height / weights, kHeightMin);
}

// Shortens the move that began at `from` to kStepMax of the larger of the windows' median round trips.
void Vivaldi::limit_step(const Position& from) noexcept {
  double median = 0;
  for (const Window& window : windows_) {
    median = std::max(median, median_over({&window, 1}, [](const Sample& sample) { return sample.round_trip; }));
  }
  const double step = point_distance(position_, from) + std::abs(position_.height - from.height);
  if (step <= kStepMax * median) return;
  const auto shortened = [share = kStepMax * median / step](double start, double end) {
    return start + share * (end - start);
  };
  for (std::size_t i = 0; i < Position::kDimensions; ++i) {
    position_.point[i] = shortened(from.point[i], position_.point[i]);
  }
  position_.height = shortened(from.height, position_.height);
}

// The paper's update rule (its figure 3). One sample changes the position and the error by at most 0.25 of the
// difference. The small lower bounds only prevent a division by zero.
void Vivaldi::observe_undefended(const Sample& sample) noexcept {
  ++samples_;
  const double predicted = predicted_round_trip(position_, sample.position);
  const double stretch = sample.round_trip - predicted;
  const double share = 0.25 * error_ / std::max(error_ + sample.error, 1e-6);
  error_ = std::min(error_ + share * (std::abs(stretch) / std::max(sample.round_trip, 1.0) - error_), kErrorMax);
  const Position before = position_;
  const double height_share = (before.height + sample.position.height) / predicted;
  push_away(position_, before, sample.position, share * stretch * (1 - height_share));
  position_.height = std::max(before.height + share * stretch * height_share, kHeightMin);
}

void Vivaldi::update(std::uint64_t member, const Position& position, double error) noexcept {
  for (Window& window : windows_) {
    const auto sample = std::ranges::find(window, member, &Sample::member);
    if (sample == window.end()) continue;
    sample->position = position;
    sample->error = error;
  }
}

void Vivaldi::forget(std::uint64_t member) noexcept {
  for (Window& window : windows_) std::erase_if(window, [member](const Sample& s) { return s.member == member; });
}

}  // namespace quorumor
