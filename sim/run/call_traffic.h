// The calls of a run, and their handlers. Any member calls, liars and revoked members too. Some calls are cancelled,
// have little time, or are guarded by a rule. In a *flood*, two members make many calls to each other at once, and
// their handlers may call back before they answer. It draws from a generator of its own, and lasts until the healing.
#pragma once

#include "sim/check/calls_once.h"
#include "sim/run/draws.h"

#include <functional>
#include <map>
#include <memory>

namespace quorumor::sim {

class CallTraffic final : public Watcher {
 public:
  using Index = World::Index;

  CallTraffic(const Stage& stage, std::uint64_t seed) : stage_(stage), draw_(seed, "call traffic") {}

  // Call it at most once. The checker must outlive the last step.
  std::unique_ptr<Checker> make_checker();

  void on_phase(const Stage& stage, Phase phase) override;
  void on_event(const Stage& stage, const Recorded& r) override;
  void on_message_end(const Stage& stage, const OperationNews& news) override;

 private:
  struct Plan {
    TestCall call{};
    Duration handler_time{};
    bool calls_back = false;
    std::function<void()> then{};  // runs at the caller after the result
  };

  void plan_step();
  void step();
  void flood(Index first, Index second);
  void draw_call(Index from, Index to);
  std::size_t draw_size();
  void begin(Plan plan);
  void run_later(Index member, Duration delay, std::function<void()> work);
  void operate(Index member, const AnyOperation& operation, Ticket ticket = kNoTicket);

  const Stage& stage_;
  Draws draw_;
  CallChecker* checker_ = nullptr;
  std::map<Ticket, Plan> plans_;
  Ticket last_ticket_ = 1'000'000'000;  // apart from the tickets of other applications
  std::size_t floods_ = 0;
  bool is_working_ = false;
};

}  // namespace quorumor::sim
