#include "sim/check/calls_once.h"

#include "services/calls/call_limits.h"
#include "services/calls/call_message.h"
#include "sim/cast/guards.h"
#include "sim/check/parts.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

bool denies_call_ran(CallEnding ending) { return !has_payload(ending) && ending != CallEnding::may_have_run; }

}  // namespace

Ticket TestCall::ticket_in(const Delivery& call) {
  return parse_unsigned<Ticket>(call.topic.substr(call.topic.rfind('-') + 1)).value_or(kNoTicket);
}

void CallChecker::on_begin(const Stage& stage, const TestCall& call) {
  note_greed(followed_[call.ticket] = {call, stage.world.boot(call.from)});
  open_[call.ticket] = {InTouch(stage, call.from)};
}

void CallChecker::on_greed(World::Index caller, World::Index receiver) {
  greedy_pair_.emplace(caller, receiver);
  for (const auto& entry : open_) note_greed(followed_.at(entry.first));
}

void CallChecker::note_greed(Followed& followed) const {
  const TestCall& call = followed.call;
  followed.is_behind_greed = greedy_pair_ == std::pair(call.from, call.to) ||
                             (call.calls_back && greedy_pair_ == std::pair(call.to, call.from));
}

void CallChecker::on_cancel(Ticket ticket) {
  if (const auto found = followed_.find(ticket); found != followed_.end()) found->second.is_cancelled = true;
}

void CallChecker::on_handler_end(const Stage& stage, const TestCall& call) {
  --running_[{call.from, call.to, stage.world.boot(call.to)}];
}

// A large request has got its slot earlier, when the receiver may have had a call open.
void CallChecker::check_slots(const Stage& stage, const TestCall& call) {
  const std::size_t running = ++running_[{call.from, call.to, stage.world.boot(call.to)}];
  const auto slots = static_cast<std::size_t>(kCallSlotsSetting.read(stage.world.spec(call.to).config));
  if (running <= slots || call.from == call.to || needs_pieces(call.request_size)) return;
  const auto is_open_at_receiver = [&](const auto& entry) {
    const Followed& other = entry.second;
    return other.call.from == call.to && other.boot == stage.world.boot(call.to) && !other.ending;
  };
  if (std::ranges::none_of(followed_, is_open_at_receiver)) report(stage, call, "runs without a slot");
}

void CallChecker::on_event(const Stage& stage, const Recorded& r) {
  if (r.event.kind != kCallNotice) return;
  const auto found = followed_.find(TestCall::ticket_in(r.delivery));
  if (found == followed_.end()) return;
  Followed& followed = found->second;
  const TestCall& call = followed.call;
  if (r.node == call.to) check_slots(stage, call);
  const bool has_run_before = std::exchange(followed.has_run, true);
  if (!stage.cast.is_honest(call.from) || !stage.cast.is_honest(call.to)) return;
  if (has_run_before) report(stage, call, "runs a second time");
  if (r.node != call.to) report(stage, call, "runs at " + name_of(stage, r.node));
  if (r.event.id != stage.world.id(call.from)) report(stage, call, "runs under another caller");
  if (as_text(r.delivery.data()) != call.request()) report(stage, call, "runs with other bytes");
  if (followed.ending && denies_call_ran(*followed.ending))
    report(stage, call, "runs, although its result denies that");
  if (needs_pieces(call.request_size)) return;
  if (std::exchange(last_small_[{call.from, call.to, followed.boot}], call.ticket) > call.ticket) {
    report(stage, call, "runs after a later call");
  }
}

void CallChecker::on_message_end(const Stage& stage, const OperationNews& news) {
  const auto found = followed_.find(news.ticket);
  const auto* const result = std::any_cast<CallNews>(&news.result);
  if (found == followed_.end() || result == nullptr) return;
  Followed& followed = found->second;
  const TestCall& call = followed.call;
  const auto open = open_.extract(news.ticket);
  const bool has_ended_before = std::exchange(followed.ending, result->ending).has_value();
  if (!stage.cast.is_honest(call.from) || !stage.cast.is_honest(call.to)) return;
  if (has_ended_before) report(stage, call, "ends a second time");
  if (followed.has_run && denies_call_ran(result->ending)) report(stage, call, "has run, but its result denies that");
  const bool is_answered = result->ending == CallEnding::answered;
  if (is_answered && (!followed.has_run || *result->payload != call.answer()))
    report(stage, call, "gets a wrong answer");

  // Each excuse needs a fact of the run, and covers only the result that this fact explains.
  const bool has_closed = (result->code == ErrorCode::interrupted || result->code == ErrorCode::unavailable) && open &&
                          faults_.may_have_closed(stage, call.from, call.to, open.mapped().in_touch.since());
  const bool is_cancelled = result->code == ErrorCode::cancelled && followed.is_cancelled;
  const bool is_refused = result->ending == CallEnding::refused && call.is_guarded && has_rules(stage, call.to);
  const bool is_behind_greed = result->code == ErrorCode::timed_out && followed.is_behind_greed;
  const bool is_excused =
      has_closed || is_refused || is_cancelled || is_behind_greed || call.timeout < kAmpleCallTimeout;
  const bool is_in_touch = open && std::ranges::count(open.mapped().in_touch.remaining(stage), call.to) > 0;
  if (in_force(is_in_touch && !is_excused) && !is_answered)
    report(stage, call, "fails without any fault: " + result->reason);
}

void CallChecker::on_second(const Stage& stage) {
  faults_.on_second(stage);
  for (auto& [ticket, open] : open_) {
    const World::Index caller = followed_.at(ticket).call.from;
    if (!stage.world.is_paused(caller) && !stage.world.awaits_cpu(caller)) open.awake += 1s;
  }
  std::erase_if(open_, [&](const auto& entry) {
    const Followed& followed = followed_.at(entry.first);
    const TestCall& call = followed.call;
    if (stage.world.boot(call.from) != followed.boot || !stage.cast.is_honest(call.from)) return true;
    // The caller's clock may be slow, and `awake` counts whole seconds.
    const bool is_overdue = entry.second.awake > call.timeout + call.timeout / 4 + 2s;
    if (is_overdue) report(stage, call, "outlives its deadline");
    return is_overdue;
  });
}

void CallChecker::report(const Stage& stage, const TestCall& call, const std::string& what) {
  violated(stage, call.name() + " from " + name_of(stage, call.from) + " to " + name_of(stage, call.to) + " " + what,
           {});
}

}  // namespace quorumor::sim
