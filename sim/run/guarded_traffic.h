// The traffic of a run with [[allow]] rules (cast/guards.h). Any member sends guarded data, liars and revoked members
// too, while renewals give and take the role ops. It draws from a generator of its own, and lasts until the healing.
//
// Two kinds of sender try to keep a right. In the swarm of operations, one member ignores the renewal that takes its
// role. And a member that is being revoked sends an event that has to wait at its readers.
#pragma once

#include "sim/cast/audience.h"
#include "sim/run/draws.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumor::sim {

class GuardedTraffic final : public Watcher {
 public:
  using Index = World::Index;
  using NextSerial = std::function<Serial(Index)>;  // for a renewal that is issued now

  GuardedTraffic(const Stage& stage, Audience& audience, std::uint64_t seed, NextSerial next_serial)
      : stage_(stage),
        audience_(audience),
        draw_(seed, "guarded traffic"),
        defiance_(seed, "ignored renewal"),
        next_serial_(std::move(next_serial)) {}

  void on_phase(const Stage& stage, Phase phase) override;
  void on_action(const Stage& stage, const std::string& what, Index node) override;

 private:
  // The member's core waits for the write of its renewal, which a meddler withholds.
  struct Ignorer {
    Index member = 0;
    std::uint64_t meddler = 0;
    Serial serial{};         // on its disk
    std::uint64_t boot = 0;  // of the withheld write
    std::vector<Output> withheld{}, passed{};
  };

  void plan_step();
  void step(Index member);
  void send_guarded(Index member, std::uint64_t kind, std::uint64_t number, Draws& draw);
  void send_event(Index from, const std::string& name);
  void change_role(Index member, Draws& draw);
  void begin_ignoring();
  void keep_ignoring(std::uint64_t steps_left);
  void end_ignoring();
  std::optional<Index> draw_member(Draws& draw);
  template <class... Arguments>
  void call(Index member, const Arguments&... arguments);

  const Stage& stage_;
  Audience& audience_;
  Draws draw_, defiance_;
  NextSerial next_serial_;
  std::optional<Ignorer> ignorer_;
  bool is_working_ = false;
  std::uint64_t steps_ = 0;
};

}  // namespace quorumor::sim
