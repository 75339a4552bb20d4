// The traffic of a run with [[allow]] rules (cast/guards.h). Any member sends guarded data, liars and revoked members
// too, while renewals give and take the role ops. It draws from a generator of its own, and lasts until the healing.
#pragma once

#include "sim/cast/audience.h"
#include "sim/run/draws.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace quorumor::sim {

class GuardedTraffic final : public Watcher {
 public:
  using Index = World::Index;
  using NextSerial = std::function<Serial(Index)>;  // for a renewal that is issued now

  GuardedTraffic(const Stage& stage, Audience& audience, std::uint64_t seed, NextSerial next_serial)
      : stage_(stage), audience_(audience), draw_(seed, "guarded traffic"), next_serial_(std::move(next_serial)) {}

  void on_phase(const Stage& stage, Phase phase) override;

 private:
  void plan_step();
  void step(Index member);
  void send_event(Index from, const std::string& name);
  void change_role(Index member);
  std::optional<Index> draw_member();
  template <class... Arguments>
  void call(Index member, const Arguments&... arguments);

  const Stage& stage_;
  Audience& audience_;
  Draws draw_;
  NextSerial next_serial_;
  bool is_working_ = false;
  std::uint64_t steps_ = 0;
};

}  // namespace quorumor::sim
