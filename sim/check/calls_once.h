// The invariant `calls-once`, for calls between honest members:
//  * A call runs at most once, only at its receiver, and with its caller's id and bytes. Small calls of one process to
//    one member run in the order in which they were made.
//  * A call has one result, by its deadline. An answer is the handler's. A call that was not sent or refused never
//  runs.
//  * Between members that stay in touch (in_touch.h), a call with enough time is answered, unless the caller
//    cancels, a rule refuses it, or the run has given the connection a cause to close (ConnectionFaults).
//    That includes a call whose handler a greedy caller keeps busy for longer than the call's timeout. Only the calls
//    that share the greedy caller's slots during its burst are excused, and those whose handlers wait for such a call.
//  * No caller, honest or not, has more running calls at a member than call_slots, unless that member has a call open.
#pragma once

#include "services/calls/operations.h"
#include "sim/cast/application.h"
#include "sim/check/checker.h"
#include "sim/check/in_touch.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace quorumor::sim {

// Enough for the largest flood of run/call_traffic.h, at the lowest limits that the swarm draws.
inline constexpr std::chrono::milliseconds kAmpleCallTimeout = std::chrono::seconds(40);

struct TestCall {
  Ticket ticket = kNoTicket;  // rises with each call of the run
  World::Index from = 0, to = 0;
  std::size_t request_size = 0, answer_size = 0;
  std::chrono::milliseconds timeout = kAmpleCallTimeout;
  bool is_guarded = false;  // by a rule (cast/guards.h)
  bool calls_back = false;  // its handler calls the caller, and waits for the result

  std::string name() const { return (is_guarded ? "role-call-" : "call-") + std::to_string(ticket); }
  static Ticket ticket_in(const Delivery& call);
  std::string request() const { return TestData{ticket, request_size}.bytes(); }
  std::string answer() const { return TestData{~ticket, answer_size}.bytes(); }
};

class CallChecker final : public Checker {
 public:
  std::string_view promise() const noexcept override { return "calls-once"; }

  // Call each before the core hears of it.
  void on_begin(const Stage& stage, const TestCall& call);
  void on_cancel(Ticket ticket);
  void on_greed(World::Index caller, World::Index receiver);
  void on_greed_end() { greedy_pair_.reset(); }
  void on_handler_end(const Stage& stage, const TestCall& call);

  void on_event(const Stage& stage, const Recorded& r) override;
  void on_message_end(const Stage& stage, const OperationNews& news) override;
  void on_action(const Stage& stage, const std::string& what, World::Index) override { faults_.on_action(stage, what); }
  void on_second(const Stage& stage) override;
  bool is_waiting(const Stage&) const override { return !open_.empty(); }

 private:
  struct Followed {
    TestCall call{};
    std::uint64_t boot = 0;  // of the caller
    bool has_run = false, is_cancelled = false, is_behind_greed = false;
    std::optional<CallEnding> ending{};
  };
  struct Open {
    InTouch in_touch{};
    Duration awake{};  // the time for which the caller's process has run since the call
  };
  using Pair = std::tuple<World::Index, World::Index, std::uint64_t>;  // caller, receiver, and the boot of one

  void note_greed(Followed& followed) const;
  void check_slots(const Stage& stage, const TestCall& call);
  void report(const Stage& stage, const TestCall& call, const std::string& what);

  ConnectionFaults faults_;
  std::optional<std::pair<World::Index, World::Index>> greedy_pair_;  // caller and receiver, during the burst
  std::map<Ticket, Followed> followed_;
  std::map<Ticket, Open> open_;
  std::map<Pair, Ticket> last_small_;    // with the caller's boot
  std::map<Pair, std::size_t> running_;  // with the receiver's boot
};

}  // namespace quorumor::sim
