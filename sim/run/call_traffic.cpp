#include "sim/run/call_traffic.h"

#include "services/calls/call_message.h"

#include <vector>

namespace quorumor::sim {
namespace {

// These limits keep a run cheap.
constexpr std::size_t kDrawnCallsMax = 1'200, kCallFloodsMax = 2, kFloodCallsMax = 100;
constexpr std::size_t kGreedyCalls = 120;
constexpr Duration kSerialHandlerTime = 500ms, kGreedTimeMax = kAmpleCallTimeout + 5s;
static_assert(kGreedyCalls * kSerialHandlerTime > kGreedTimeMax, "without turns, the third member's call must fail");

}  // namespace

std::unique_ptr<Checker> CallTraffic::make_checker() {
  auto checker = std::make_unique<CallChecker>();
  checker_ = checker.get();
  return checker;
}

void CallTraffic::on_phase(const Stage& /*stage*/, Phase phase) {
  is_working_ = phase == Phase::measured;
  if (is_working_) plan_step();
}

void CallTraffic::plan_step() {
  const Duration pause_max = std::max<Duration>(2s, stage_.scenario.duration / 40);
  stage_.world.call_at(stage_.world.now() + draw_.between(1ms, pause_max), [this] {
    if (!is_working_ || plans_.size() >= kDrawnCallsMax) return;
    step();
    plan_step();
  });
}

// The receiver may have stopped.
void CallTraffic::step() {
  if (!has_greed_ && stage_.cast.size() >= 3 && draw_greed_.chance(3)) begin_greed();
  const Index from = draw_.below(stage_.cast.size());
  const Index to = draw_.below(stage_.cast.size());
  if (floods_ < kCallFloodsMax && draw_.chance(5)) return flood(from, to);
  for (std::size_t left = draw_.between(1, 4); left > 0; --left) draw_call(from, to);
}

void CallTraffic::flood(Index first, Index second) {
  ++floods_;
  const bool calls_back = draw_.chance(50);
  const bool is_mutual = draw_.chance(60);
  for (std::size_t left = draw_.between(20, kFloodCallsMax); left > 0; --left) {
    Plan plan{{kNoTicket, first, second, draw_.below(600), draw_.below(600)}, draw_.between(1ms, 20ms)};
    plan.call.calls_back = calls_back;
    begin(plan);
    std::swap(plan.call.from, plan.call.to);
    if (is_mutual) begin(plan);
  }
}

void CallTraffic::begin_greed() {
  has_greed_ = true;
  const Index to = draw_greed_.below(stage_.cast.size());
  const Index greedy = (to + 1) % stage_.cast.size(), quiet = (to + 2) % stage_.cast.size();
  if (checker_ != nullptr) checker_->on_greed(greedy, to);
  const Ticket first = last_ticket_ + 1;
  for (std::size_t i = 0; i < kGreedyCalls; ++i) {
    begin({.call = {kNoTicket, greedy, to, 0, 0, 2 * kAmpleCallTimeout},
           .handler_time = kSerialHandlerTime,
           .is_serial = true});
  }
  const auto end_greed = [this, greedy, first] {
    if (checker_ != nullptr) checker_->on_greed_end();
    run_later(greedy, Duration{}, [this, greedy, first] {
      for (Ticket ticket = first; ticket < first + kGreedyCalls; ++ticket) cancel(greedy, ticket);
    });
  };
  stage_.world.call_at(stage_.world.now() + kGreedTimeMax, end_greed);
  const Plan plan{.call = {kNoTicket, quiet, to},
                  .handler_time = kSerialHandlerTime,
                  .then = end_greed,
                  .is_serial = true};
  run_later(quiet, draw_greed_.between(200ms, 2s), [this, plan] { begin(plan); });
}

void CallTraffic::run_serially(Index member, SerialHandler& handler) {
  const auto next = handler.queue.pop([](const SerialRun& /*run*/) { return true; });
  handler.is_running = next.has_value();
  if (!next) return;
  run_later(member, next->served->is_abandoned() ? Duration{} : next->time,
            [this, member, &handler, answer = next->answer] {
              answer();
              run_serially(member, handler);
            });
}

void CallTraffic::cancel(Index from, Ticket ticket) {
  if (checker_ != nullptr) checker_->on_cancel(ticket);
  operate(from, CancelCall{ticket});
}

void CallTraffic::draw_call(Index from, Index to) {
  Plan plan{{kNoTicket, from, to, draw_size(), draw_size()}, draw_.between(Duration{}, 2s)};
  plan.call.calls_back = draw_.chance(10);
  plan.call.is_guarded = stage_.scenario.has_rules && draw_.chance(40);
  if (draw_.chance(15)) plan.call.timeout = std::chrono::ceil<std::chrono::milliseconds>(draw_.between(1ms, 1s));
  begin(plan);
  if (!draw_.chance(10)) return;
  run_later(from, draw_.between(Duration{}, 200ms), [this, from, handle = last_ticket_] { cancel(from, handle); });
}

// Mostly small, and otherwise around the sizes at which the product changes its path.
std::size_t CallTraffic::draw_size() {
  const std::uint64_t kind = draw_.below(100);
  if (kind < 75) return draw_.below(200);
  if (kind < 88) return limits::kEventPayload + draw_.below(2);
  if (kind == 99) return draw_.between(kCallPieceMax, 14 * kCallPieceMax);
  const std::size_t pieces = draw_.between(1, 2);
  return pieces * kCallPieceMax + draw_.below(3) - 1;
}

void CallTraffic::begin(Plan plan) {
  plan.call.ticket = ++last_ticket_;
  const TestCall call = plan.call;
  if (!stage_.world.is_running(call.from) || stage_.world.is_paused(call.from)) return;
  plans_[call.ticket] = std::move(plan);
  if (checker_ != nullptr) checker_->on_begin(stage_, call);
  const std::string to = to_hex(stage_.world.id(call.to));
  operate(call.from, CallMember{to, call.name(), make_payload(call.request()), call.timeout, call.ticket}, call.ticket);
}

void CallTraffic::on_event(const Stage& /*stage*/, const Recorded& r) {
  if (r.event.kind != kCallNotice) return;
  const auto found = plans_.find(TestCall::ticket_in(r.delivery));
  if (found == plans_.end()) return;
  const Plan& plan = found->second;
  const auto answer = [this, call = plan.call, node = r.node, number = r.delivery.sequence] {
    if (checker_ != nullptr && node == call.to) checker_->on_handler_end(stage_, call);
    operate(node, AnswerCall{number, CallEnding::answered, make_payload(call.answer())});
  };
  if (plan.is_serial) {
    SerialHandler& handler = serial_handlers_[stage_.world.boot(r.node)];
    // The core is still making its outputs, so it is asked afterwards.
    return run_later(r.node, Duration{}, [this, &handler, &plan, answer, node = r.node, number = r.delivery.sequence] {
      const auto served = stage_.world.peek(node).read(ReadServedCall{number});
      handler.queue.push_request(plan.call.from, {served, plan.handler_time, answer});
      if (!handler.is_running) run_serially(node, handler);
    });
  }
  if (!plan.call.calls_back) return run_later(r.node, plan.handler_time, answer);
  const Plan back{.call = {kNoTicket, r.node, plan.call.from}, .then = answer};
  run_later(r.node, plan.handler_time, [this, back] { begin(back); });
}

void CallTraffic::on_message_end(const Stage& /*stage*/, const OperationNews& news) {
  const auto found = plans_.find(news.ticket);
  if (found == plans_.end() || !found->second.then) return;
  run_later(found->second.call.from, Duration{}, std::exchange(found->second.then, nullptr));
}

// The work waits while the member's process is paused, and ends with that process.
void CallTraffic::run_later(Index member, Duration delay, std::function<void()> work) {
  World& world = stage_.world;
  world.call_at(world.now() + delay, [this, &world, member, boot = world.boot(member), then = std::move(work)] {
    if (world.boot(member) != boot || !world.is_running(member)) return;
    world.is_paused(member) ? run_later(member, 500ms, then) : then();
  });
}

void CallTraffic::operate(Index member, const AnyOperation& operation, Ticket ticket) {
  stage_.world.act(member,
                   [&](NodeCore& core) { return core.call(stage_.world.now_of(member), operation, ticket).value(); });
}

}  // namespace quorumor::sim
