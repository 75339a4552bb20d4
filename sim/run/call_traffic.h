// The calls of a run, and their handlers. Any member calls, liars and revoked members too. Some calls are cancelled,
// have little time, or are guarded by a rule. In a *flood*, two members make many calls to each other at once, and
// their handlers may call back before they answer. A *greedy* caller gives a handler that runs one call at a time more
// work than fits in a timeout, until a third member's call to that handler has ended.
// It draws from generators of its own, and lasts until the healing.
#pragma once

#include "base/fair_queue.h"
#include "services/calls/served_call.h"
#include "sim/check/calls_once.h"
#include "sim/run/draws.h"

#include <functional>
#include <map>
#include <memory>

namespace quorumor::sim {

class CallTraffic final : public Watcher {
 public:
  using Index = World::Index;

  CallTraffic(const Stage& stage, std::uint64_t seed)
      : stage_(stage), draw_(seed, "call traffic"), draw_greed_(seed, "greedy caller") {}

  // Call it at most once. The checker must outlive the last step.
  std::unique_ptr<Checker> make_checker();

  void on_phase(const Stage& stage, Phase phase) override;
  void on_event(const Stage& stage, const Recorded& r) override;
  void on_message_end(const Stage& stage, const OperationNews& news) override;

 private:
  struct Plan {
    TestCall call{};
    Duration handler_time{};
    std::function<void()> then{};  // runs at the caller after the result
    bool is_serial = false;        // its handler runs one call at a time
  };
  struct SerialRun {
    std::shared_ptr<ServedCall> served;
    Duration time{};
    std::function<void()> answer;
  };
  struct SerialHandler {
    FairQueue<Index, SerialRun> queue;
    bool is_running = false;
  };

  void plan_step();
  void step();
  void flood(Index first, Index second);
  void begin_greed();
  void run_serially(Index member, SerialHandler& handler);
  void cancel(Index from, Ticket ticket);
  void draw_call(Index from, Index to);
  std::size_t draw_size();
  void begin(Plan plan);
  void run_later(Index member, Duration delay, std::function<void()> work);
  void operate(Index member, const AnyOperation& operation, Ticket ticket = kNoTicket);

  const Stage& stage_;
  Draws draw_, draw_greed_;
  CallChecker* checker_ = nullptr;
  std::map<Ticket, Plan> plans_;
  Ticket last_ticket_ = 1'000'000'000;  // apart from the tickets of other applications
  std::size_t floods_ = 0;
  bool has_greed_ = false;
  std::map<std::uint64_t, SerialHandler> serial_handlers_;  // by the boot of the greedy caller's receiver
  bool is_working_ = false;
};

}  // namespace quorumor::sim
