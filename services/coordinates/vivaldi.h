// Moves this node's position so that distances predict round trips: Vivaldi with heights (Dabek, Cox, Kaashoek, Morris
// 2004). A *sample* is a measured round trip to a member, with the position that the member states. The paper moves the
// position for each sample as it comes, so any liar can steer it. This version differs as follows:
//
//  * The position is fitted to a window of samples, one for each member. Answering more often gains no weight.
//  * Members of this zone and of other zones have a window each, because probes of other zones are rare.
//  * A sample's weight falls to nothing as its error exceeds the median error of its window. So a minority that
//    contradicts the others has no effect, whether it jumps, drifts or delays its acks.
//  * A member that claims a smaller error than this node's own gains no weight by that.
//  * One sample moves the position by at most a quarter of the median round trip, and never out of bounds.
//
// An attacker can still: choose its own position; pull within the usual error; take over a window that it holds half
// of. Cost of a sample: two passes over the windows. It uses no random numbers and only exactly rounded operations, so
// a simulation gives the same result on every machine.
#pragma once

#include "services/coordinates/position.h"

#include <cstdint>
#include <vector>

namespace quorumor {

class Vivaldi {
 public:
  static constexpr std::size_t kWindowSamplesMax = 40;  // samples in one window
  static constexpr std::uint64_t kSamplesToSettle = 8;
  static constexpr double kErrorMax = 1.5;  // a relative error; a new node starts with it
  static constexpr double kStepMax = 0.25;  // the longest move for one sample, as a share of the median round trip

  struct Sample {
    std::uint64_t member = 0;  // the first eight bytes of the member's id
    bool is_near = true;       // in this node's zone
    Position position{};
    double error = 0;       // relative, as the member states it
    double round_trip = 0;  // microseconds
  };

  // Starts close to the origin. Members need different seeds, because coinciding points have no direction to part in.
  explicit Vivaldi(std::uint64_t seed) noexcept;

  // Adds the sample, in place of an earlier one of that member, and fits the position again.
  void observe(Sample sample);
  // The paper's rule, without any bound, for experiments (Ablation::coordinate_bounds).
  void observe_undefended(const Sample& sample) noexcept;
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
  void pull_towards_origin() noexcept;

  Position position_;
  double error_ = kErrorMax;
  std::uint64_t samples_ = 0;      // all that were ever observed
  std::array<Window, 2> windows_;  // [0]: members of other zones; [1]: members of this zone
};

}  // namespace quorumor
