// Moves this node's position so that distances predict round trips: Vivaldi with heights (Dabek, Cox, Kaashoek, Morris
// 2004). The paper follows each sample as it comes, and so follows each liar. Here:
//
//  * The position is fitted to a window of samples, one for each member. Answering more often gains no weight.
//  * Members of this zone and of other zones have a window each, because probes of other zones are rare.
//  * A sample's weight falls to nothing as its error exceeds the median error of its window. So a minority that
//    contradicts the others has no effect, whether it jumps, drifts or delays its acks.
//  * A member that claims a smaller error than this node's own gains no weight by that.
//  * One sample moves the position by at most a quarter of the median round trip, and never out of bounds.
//
// An attacker can still: choose its own position; pull within the usual error; take over a window that it holds half
// of. Cost of a sample: two passes over the windows. Nothing is drawn, and only exactly rounded operations are used.
#pragma once

#include "services/coordinates/position.h"

#include <cstdint>
#include <vector>

namespace quorumor {

class Vivaldi {
 public:
  static constexpr std::size_t kWindow = 40;
  static constexpr std::uint64_t kSamplesToSettle = 8;
  static constexpr double kErrorMax = 1.5;
  static constexpr double kStepMax = 0.25;  // of the median round trip

  struct Sample {
    std::uint64_t member = 0;
    bool is_near = true;  // in this node's zone
    Position position{};
    double error = 0;       // relative, as the member states it
    double round_trip = 0;  // microseconds
  };

  // Starts close to the origin. Members need different seeds, because coinciding points have no direction to part in.
  explicit Vivaldi(std::uint64_t seed) noexcept;

  void observe(Sample sample);
  // The paper's rule, without any bound, for experiments (Ablation::coordinate_bounds).
  void observe_plainly(const Sample& sample) noexcept;
  // A member has stated a newer position. Does nothing unless a window has a sample of it.
  void update(std::uint64_t member, const Position& position, double error) noexcept;
  void forget(std::uint64_t member) noexcept;

  const Position& position() const noexcept { return position_; }
  double error() const noexcept { return error_; }  // the median relative error of the samples
  bool is_settled() const noexcept { return samples_ >= kSamplesToSettle; }

 private:
  using Window = std::vector<Sample>;  // the oldest first

  double relative_error(const Sample& sample) const noexcept;
  void descend() noexcept;
  void limit_step(const Position& from) noexcept;

  Position position_;
  double error_ = kErrorMax;
  std::uint64_t samples_ = 0;
  std::array<Window, 2> windows_;  // far, near
};

}  // namespace quorumor
