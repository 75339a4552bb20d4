// Tells a node whether it knows enough of its cluster. A node whose every seed lies hears of the liars only: four liars
// and the node would be a cluster of five, in which two liars declare anybody dead.
//
// Each announcement of an epoch states a census: how many live members its signer, a keymaster, knew. A node that knows
// fewer live members than a quarter of the census is probably eclipsed: it says so, and looks for others
// (services/joining/joiner.h).
//
// A node declares no member dead until it has heard enough members itself, in this process or an earlier one: a quarter
// of the census, and more than can lie. Records do not count here, because liars can show the genuine records of
// members that this node will never reach. Once is enough: so a cluster that loses most of its members can still
// declare them dead. Below kLeast members no liar is tolerated, so nothing is asked. See
// docs/adr/eclipse-and-sybil.md.
//
// What remains: in a cluster that has just grown, the census is too small until the next rotation (is_outgrown). An
// attacker on the path can let a node hear enough members once, and cut it off afterwards. A keymaster that lies can
// state a census of 1, which protects newcomers as little as none. Or it states kMost: then nodes that start declare
// nobody dead, until the authority tells them the true number, or honest keymasters have lowered the census, to a
// quarter with each epoch. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace quorumor {

class Census {
 public:
  static constexpr std::size_t kLeast = 4;
  static constexpr std::size_t kShare = 4;       // a quarter is enough
  static constexpr std::uint32_t kMost = 16384;  // a cluster has no more members (wire/links.h)

  // Whether a census of `stated` no longer protects the newcomers of a cluster of `live` members: the members that may
  // lie there are as many as a newcomer must hear, or the cluster has grown kShare times.
  static constexpr bool is_outgrown(std::size_t stated, std::size_t live, std::uint32_t beta_ppm) noexcept {
    if (stated < kLeast) return live >= kLeast;
    return liars_of(live, beta_ppm) + 1 >= needed_of(stated, beta_ppm) || live >= kShare * stated;
  }

  // `heard_before`: most_heard() before this node's start; 0: unknown.
  explicit Census(std::size_t heard_before = 0) noexcept : most_heard_(std::max<std::size_t>(heard_before, 1)) {}

  // Of the newest epoch whose key this node holds. `beta_ppm`: the share of the members that may lie, in millionths.
  void set_stated(std::uint32_t members, std::uint32_t beta_ppm) noexcept {
    stated_ = std::min(members, kMost);
    needed_ = needed_of(stated_, beta_ppm);
    judge();
  }
  // `heard`: live members that this process has heard itself; `live`: with those that it knows from others only. Both
  // include this node.
  void on_live(std::size_t heard, std::size_t live) noexcept {
    heard_ = heard;
    most_heard_ = std::max(most_heard_, heard);
    live_ = live;
    judge();
  }
  // The authority has raised the census: what was enough before is weighed again, as after a restart. A keymaster's
  // census does not do that, because a liar could then stop all verdicts at once.
  void judge_anew() noexcept {
    has_heard_enough_ = false;
    judge();
  }
  // This node has had the time to hear the members that it was told of. Until it has heard enough, the others do not
  // count.
  void end_patience() noexcept { is_patient_ = false; }

  bool may_judge() const noexcept { return stated_ < kLeast || has_heard_enough_; }  // which members are dead
  // At present.
  bool knows_enough() const noexcept { return stated_ < kLeast || (believes_others() && kShare * live_ >= stated_); }
  std::size_t stated() const noexcept { return stated_; }
  std::size_t needed() const noexcept { return needed_; }  // heard at once, to judge: this node and one honest included
  std::size_t heard() const noexcept { return heard_; }
  std::size_t most_heard() const noexcept { return most_heard_; }  // at once, ever
  std::size_t live() const noexcept { return believes_others() ? live_ : heard_; }

 private:
  static constexpr std::size_t liars_of(std::size_t members, std::uint32_t beta_ppm) noexcept {
    return static_cast<std::size_t>(std::uint64_t{members} * beta_ppm / 1'000'000);
  }
  static constexpr std::size_t needed_of(std::size_t stated, std::uint32_t beta_ppm) noexcept {
    return std::max((stated + kShare - 1) / kShare, std::max<std::size_t>(liars_of(stated, beta_ppm), 1) + 2);
  }
  bool believes_others() const noexcept { return is_patient_ || may_judge(); }
  void judge() noexcept { has_heard_enough_ = has_heard_enough_ || (stated_ >= kLeast && most_heard_ >= needed_); }

  std::size_t most_heard_;
  std::size_t stated_ = 0, needed_ = 0, heard_ = 1, live_ = 1;
  bool has_heard_enough_ = false, is_patient_ = true;
};

// What a keymaster states that knows `live` members, where the census is `before`: never less than a quarter of that. A
// keymaster that is eclipsed must not publish the liars' world, and yet the census of a cluster that has really shrunk
// comes down with each rotation.
constexpr std::uint32_t census_to_state(std::uint32_t live, std::size_t before) noexcept {
  return std::max(live, static_cast<std::uint32_t>(before / 4));
}

}  // namespace quorumor
