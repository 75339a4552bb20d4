#include "node/embed/host.h"

#include "node/embed/cancel_scope.h"
#include "node/embed/mailbox.h"
#include "node/embed/notice_kinds.h"
#include "node/embed/queued_data.h"
#include "node/embed/report_backlog.h"
#include "node/embed/task.h"
#include "node/embed/told.h"
#include "node/embed/told_views.h"
#include "node/io/runtime/event_name.h"
#include "services/access/access.h"
#include "services/calls/operations.h"
#include "services/events/inbox_commands.h"
#include "services/events/operations.h"
#include "services/messages/operations.h"
#include "services/state/state_change.h"
#include "services/views/view_notices.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr const char* kDoneName = "an operation's `done`";
// Twice the limit on a node's open calls. Tasks beyond the services' limits only queue for the node's thread, and delay
// its probes.
constexpr std::size_t kTasksMax = 16'384;
// Calls and queries wait once the callbacks of a turn have taken this long. A short turn lets a new caller be read
// soon.
constexpr Duration kTurnTime = 1ms;
// Other deliveries wait only after this time, so that a program with quick callbacks gets them at once.
constexpr Duration kTurnTimeMax = 50ms;
// How often the loop polls its sockets between two turns. A handshake or a transfer takes one step in each poll.
constexpr unsigned kPollsBetweenTurns = 8;

// Applies what a review has removed from the source of a delivery.
Delivery reviewed_delivery(const Delivery& waiting, const QueuedData& source) {
  Delivery out = source.event;
  out.payload = waiting.payload;
  out.large = waiting.large;
  return out;
}

}  // namespace

// An answer that counts against its caller's memory until the service has it.
struct ChargedAnswer : AnswerCall {
  std::shared_ptr<ServedCall> served;

  Fallible<Result> run(const Services& services) const {
    Fallible<Result> result = AnswerCall::run(services);
    served->take_charge();  // the service has forgotten an expired call
    return result;
  }
};

// A query that waits for its Reply. Any thread may use it, and it may outlive the host.
class Host::OpenQuery {
 public:
  OpenQuery(std::weak_ptr<Host> host, Delivery query) : host_(std::move(host)), query_(std::move(query)) {}
  OpenQuery(const OpenQuery&) = delete;
  OpenQuery& operator=(const OpenQuery&) = delete;
  ~OpenQuery() {
    try {
      end(AnswerStatus::failed, {});
    } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch)
      // Out of memory: the asker's timeout ends the query.
    }
  }

  void end(AnswerStatus status, std::string payload) {
    const std::shared_ptr<Host> host = host_.lock();
    if (has_ended_.exchange(true) || !host) return;
    Driver& driver = host->driver();
    driver.post([&driver, query = query_, status, bytes = make_payload(std::move(payload))] {
      driver.begin_if_open(SendAnswer{query, status, bytes});
    });
  }
  // Requires: called where the core runs, outside any sink. So it precedes a later answer, and never follows one.
  void tell_working(Driver& driver) const {
    if (!has_ended_) driver.begin_if_open(SendAnswer{query_, AnswerStatus::working});
  }

 private:
  std::weak_ptr<Host> host_;
  Delivery query_;
  std::atomic<bool> has_ended_ = false;
};

// A call that waits for its Reply, like OpenQuery. It answers on every path, because that frees the caller's slot.
class Host::OpenCall {
 public:
  OpenCall(std::weak_ptr<Host> host, Sequence number, std::shared_ptr<ServedCall> served,
           std::shared_ptr<QueuedData> source)
      : host_(std::move(host)), number_(number), served_(std::move(served)), source_(std::move(source)) {}
  OpenCall(const OpenCall&) = delete;
  OpenCall& operator=(const OpenCall&) = delete;
  ~OpenCall() {
    try {
      // Only the first `end` of a call has an effect.
      if (source_ && source_->is_skipped) end(CallEnding::not_sent, {});
      end(source_ && source_->is_dropped ? CallEnding::refused : CallEnding::failed, {});
    } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch)
      // Out of memory: the caller's timeout ends the call.
    }
  }

  void end(CallEnding ending, std::string payload) {
    if (has_ended_.exchange(true)) return;
    const std::shared_ptr<Host> host = host_.lock();
    if (!host) return;
    AnswerCall answer = served_->count_answer(payload.size())
                            ? AnswerCall{number_, ending, make_payload(std::move(payload))}
                            : AnswerCall{number_, CallEnding::may_have_run};
    Driver& driver = host->driver();
    driver.post([&driver, charged = ChargedAnswer{std::move(answer), served_}]() mutable {
      driver.begin_soon(std::move(charged));
    });
  }
  bool skip_if_withdrawn() {
    if (!served_->is_withdrawn() && !(source_ && source_->has_expired())) return false;
    end(CallEnding::not_sent, {});
    return true;
  }

 private:
  std::weak_ptr<Host> host_;
  Sequence number_;
  std::shared_ptr<ServedCall> served_;
  std::shared_ptr<QueuedData> source_;  // only if the call was queued
  std::atomic<bool> has_ended_ = false;
};

// --- start and end ---

void Host::adopt(const NodeOptions& options, Callbacks callbacks) {
  if (callbacks.on_ready && !options.polled) throw UsageError("Callbacks::on_ready needs NodeOptions::polled");
  if (options.polled) {
    mailbox_ = std::make_shared<Mailbox>(std::move(callbacks), [this] { driver().post([this] { collect_taken(); }); });
    callbacks_ = mailbox_->queueing();
  } else {
    callbacks_ = std::move(callbacks);
    if (!backlog_) backlog_ = std::make_shared<ReportBacklog>();
  }
}

// The core may outlive a simulated host.
void Host::connect() {
  driver().post([this] {
    driver().call(WatchCalls{[weak = weak_from_this()](WatchCalls::Change change) {
      const auto host = weak.lock();
      if (!host) return;
      if (change == WatchCalls::Change::withdrawn) host->has_withdrawn_calls_ = true;
      if (!std::exchange(host->are_calls_changed_, true))
        host->driver().post([&self = *host] { self.on_calls_changed(); });
    }});
    if (!mailbox_) return;
    // The core calls this when a member may have lost a right.
    driver().call(WatchRights{[weak = weak_from_this()] {
      if (const auto host = weak.lock()) host->plan_review();
    }});
  });
}

void Host::stop_taking() {
  if (!mailbox_) return;
  mailbox_->drop_untaken();
  collect_taken();
}

void Host::collect_taken() {
  if (!mailbox_) return;
  for (const std::uint64_t number : mailbox_->collect_taken()) driver().take(number);
}

void Host::finish() {
  std::unique_lock lock{tasks_mutex_};
  if (std::exchange(has_finished_, true)) return;
  const auto open = std::exchange(tasks_, {});
  lock.unlock();
  stop_taking();
  flush_backlog();
  for (const auto& [number, task] : open) task->abort(NodeEnded());
  if (mailbox_) mailbox_->end();
}

void Host::silence() {
  is_silent_ = true;
  if (mailbox_) mailbox_->discard();
}

void Host::mute() {
  is_silent_ = true;
  if (mailbox_) mailbox_->mute();
}

// The child has no node thread, and may have inherited a locked mutex.
void Host::check_process() const {
  if (is_in_forked_child()) throw Error("this node belongs to the parent process; start nodes after fork()");
}

// --- tasks ---

void Host::check_room_for_task() {
  const std::lock_guard lock{tasks_mutex_};
  if (tasks_.size() < kTasksMax) return;
  throw Error(ErrorCode::busy,
              std::to_string(kTasksMax) + " operations of this node are open; wait until some have ended");
}

Cancellation Host::begin(const std::shared_ptr<Task>& task) {
  {
    const std::lock_guard lock{tasks_mutex_};
    if (has_finished_) throw NodeEnded();
    task->host_ = this;
    task->number_ = ++tasks_begun_;
    tasks_.emplace_hint(tasks_.end(), task->number_, task);
  }
  driver().post([task] {
    if (task->can_run()) task->start();
  });
  return Cancellation([weak = weak_from_this(), number = task->number_] {
    if (const auto host = weak.lock(); host && !host->is_in_forked_child()) host->cancel(number);
  });
}

void Host::cancel(std::uint64_t task_number) {
  const std::lock_guard lock{tasks_mutex_};
  const auto found = tasks_.find(task_number);
  if (found == tasks_.end()) return;
  driver().post([task = found->second] {
    if (task->can_run()) task->abort(Cancelled());
  });
}

void Host::forget(std::uint64_t task_number) {
  const std::lock_guard lock{tasks_mutex_};
  tasks_.erase(task_number);
}

// --- callbacks ---

bool Host::invoke(const char* callback, FunctionRef<void()> work) {
  if (is_silent_) return false;
  if (std::exchange(is_invoking_, true)) return guard(callback, work);
  const auto clear = [](bool* flag) { *flag = false; };
  const std::unique_ptr<bool, decltype(clear)> until_return(&is_invoking_, clear);
  const Duration began = backlog_ ? boot_time() : Duration{};
  const bool has_returned = guard(callback, work);
  tell_held_results();
  if (backlog_) turn_time_ += boot_time() - began;
  if (turn_time_ >= kTurnTime) plan_turn();
  return has_returned;
}

void Host::tell_result(Work done) {
  if (drops_results_) return;
  if (mailbox_ && !results_skip_mailbox_) return mailbox_->push_result(std::move(done));
  if (is_invoking_) return held_results_.push_back(std::move(done));
  invoke(kDoneName, done);
}

void Host::tell_held_results() {
  while (!held_results_.empty()) {
    const Work done = std::move(held_results_.front());
    held_results_.pop_front();
    if (!is_silent_) guard(kDoneName, done);
  }
}

void Host::plan_review() {
  if (std::exchange(is_review_due_, true)) return;
  driver().post([this] { review_mailbox(); });
}

void Host::review_mailbox() {
  is_review_due_ = false;
  if (!mailbox_) return;
  std::size_t lost = 0;
  for (const auto& dropped : mailbox_->review(driver().core().services())) {
    refuse(*dropped);
    if (!dropped->is_below_quorum) ++lost;
  }
  if (lost == 0) return;
  say("note", std::to_string(lost) + " waiting callbacks are dropped, because their senders have lost the right");
}

// The command is posted, because a sink may be running.
void Host::refuse(const QueuedData& dropped) {
  if (!dropped.is_below_quorum) return driver().refuse(dropped.event.inbox_number);
  driver().post([this, command = RefuseBelowQuorum{dropped.event}] { driver().call(command); });
}

void Host::tell_log(const LogEntry& entry) {
  if (callbacks_.on_log) invoke("on_log", [&] { callbacks_.on_log(entry); });
}

void Host::notice(const Notice& notice) {
  if (callbacks_.on_notice) invoke("on_notice", [&] { callbacks_.on_notice(notice); });
}

void Host::say(const char* kind, const std::string& line) {
  Notice out;
  out.at = std::chrono::system_clock::time_point{driver().wall_now().time_since_epoch()};
  out.kind = kind;
  out.type = to_notice_kind(kind);
  out.reason = line;
  log(out);
  notice(out);
}

void Host::note_seldom(const std::string& topic, const std::string& line) {
  if (notes_.admit(topic, Instant{driver().wall_now().time_since_epoch()})) say("note", line);
}

void Host::tell(const Report& report, WallTime at) {
  // `left` reports the end of this node's own leave.
  if (report->kind == Event::Kind::left) {
    leave_ = report.notice().reason == "acknowledged" ? Leave::acknowledged : Leave::unacknowledged;
  }
  if (must_queue(report)) {
    backlog_->push({report, at, source_of(report)});
    while (backlog_->is_overfull() && tell_next_waiting()) {
    }
    return plan_turn();
  }
  if (!report.is_delivery()) return tell_notice(report.notice(), at);
  if (!mailbox_) return tell_delivery(report, at, /*source=*/nullptr);
  const auto source = source_of(report);
  mailbox_->set_source(source);
  tell_delivery(report, at, source);
  mailbox_->set_source(nullptr);
}

std::shared_ptr<QueuedData> Host::source_of(const Report& report) {
  if (!report.is_delivery()) return nullptr;
  const Delivery& delivery = report.delivery();
  auto source = QueuedData::of(delivery, driver().core().services());
  if (source && delivery.kind == kCallNotice) {
    source->served = driver().core().read(ReadServedCall{delivery.sequence});
    source->has_expired = [weak = weak_from_this(), deadline = boot_time() + delivery.ttl] {
      const auto host = weak.lock();
      return !host || host->boot_time() >= deadline;
    };
  }
  return source;
}

// --- turns ---

bool Host::must_queue(const Report& report) {
  if (!backlog_) return false;
  if (report->kind == kMessageNotice) return !backlog_->empty() || turn_time_ >= kTurnTimeMax;
  if (!is_request(report->kind)) return backlog_->has_ordered() || (report.is_delivery() && turn_time_ >= kTurnTimeMax);
  if (!backlog_->empty() || turn_time_ >= kTurnTime) return true;
  return report->kind == kCallNotice && driver().core().read(ReadServedCall{report.delivery().sequence})->must_wait();
}

bool Host::tell_next_waiting() {
  const std::optional<ReportBacklog::Waiting> next = backlog_->pop();
  if (!next) return false;
  const auto& [report, at, source] = *next;
  const auto skip_call = [this, &call = report](CallEnding ending) {
    if (call->kind == kCallNotice) driver().begin_if_open(AnswerCall{call.delivery().sequence, ending});
  };
  if (!report.is_delivery()) {
    tell_notice(report.notice(), at);
  } else if (report.delivery().inbox_number != 0 && driver().is_closed()) {
    return true;  // its take could not be recorded, so the network keeps it
  } else if (!source) {
    tell_delivery(report, at, source);
  } else if (source->is_withdrawn() || (source->served && driver().is_closed())) {
    skip_call(CallEnding::not_sent);
  } else if (source->review(driver().core().services())) {
    tell_delivery(reviewed_delivery(report.delivery(), *source), at, source);
  } else if (source->is_below_quorum) {
    refuse(*source);
  } else {
    skip_call(CallEnding::refused);
    driver().refuse(report.delivery().inbox_number);
    if (report->kind == Delivery::Kind::query)
      driver().begin_if_open(SendAnswer{report.delivery(), AnswerStatus::failed});
    note_seldom("dropped", "waiting callbacks are dropped, because their senders have lost the right");
  }
  return true;
}

void Host::flush_backlog() {
  while (backlog_ && backlog_->has_ordered() && !is_silent_) tell_next_waiting();
}

void Host::plan_turn() {
  if (!std::exchange(is_turn_planned_, true)) driver().post([this] { take_turn(kPollsBetweenTurns); });
}

// Work that is posted runs after the loop has polled once more.
void Host::take_turn(unsigned polls_left) {
  if (driver().is_closed()) return;
  if (polls_left > 0) return driver().post([this, polls_left] { take_turn(polls_left - 1); });
  is_turn_planned_ = false;
  turn_time_ = {};
  const Duration began = boot_time();
  while (!driver().is_closed() && tell_next_waiting()) {
    if (boot_time() - began >= kTurnTime) return plan_turn();
  }
}

void Host::on_calls_changed() {
  are_calls_changed_ = false;
  const bool has_withdrawn = std::exchange(has_withdrawn_calls_, false);
  if (mailbox_) {
    if (has_withdrawn) mailbox_->drop_withdrawn();
    return mailbox_->wake();
  }
  if (!backlog_ || backlog_->empty()) return;
  if (has_withdrawn) {
    for (const auto& call : backlog_->take_withdrawn_calls())
      driver().begin_if_open(AnswerCall{call.report.delivery().sequence, CallEnding::not_sent});
  }
  plan_turn();
}

// --- deliveries and notices ---

void Host::tell_delivery(const Report& report, WallTime at, const std::shared_ptr<QueuedData>& source) {
  const Delivery& event = report.delivery();
  if (event.kind == kCallNotice) return tell_call(event, source);
  if (event.kind == Delivery::Kind::user_event || event.kind == kMessageNotice) return tell_item(event);
  if (event.kind == Delivery::Kind::query) return callbacks_.on_question ? tell_question(event) : tell_query(event);
  if (event.kind == kStateNotice) {
    if (callbacks_.on_state) invoke("on_state", [&] { callbacks_.on_state(to_state_update(event)); });
    return;
  }
  // Other deliveries, such as the results of health checks, have no callback of their own.
  tell_notice(Event{event, event_reason(report)}, at);
}

void Host::tell_notice(const Event& event, WallTime at) {
  if (const NewView* const news = new_view_in(event)) {
    if (callbacks_.on_view) invoke("on_view", [&] { callbacks_.on_view(to_view(*news->view, driver().core().id())); });
    return;
  }
  const Notice out = to_notice(event, at);
  using Kind = Event::Kind;
  if (event.kind == Kind::join_failed || event.kind == Kind::join_refused || event.kind == Kind::seed_refused) {
    join_problem_ = out.kind + " at " + out.endpoint + ": " + out.reason;
  }
  notice(out);
}

// The take precedes the callback, which may close the node. An item that no callback wants is taken too, so that it
// holds up nobody. A mailbox reports its own takes.
void Host::tell_item(const Delivery& item) {
  if (is_silent_) return;
  const bool is_message = item.kind == kMessageNotice;
  const auto& with_payload = is_message ? callbacks_.on_message : callbacks_.on_payload;
  const bool is_wanted = with_payload || (!is_message && callbacks_.on_event);
  if (!is_wanted || !mailbox_) driver().take(item.inbox_number);
  if (with_payload) {
    invoke(is_message ? "on_message" : "on_payload", [&] { with_payload(to_header(item), to_payload(item)); });
  } else if (is_wanted) {
    invoke("on_event", [&] { callbacks_.on_event(to_user_event(item)); });
  }
}

// on_query returns its answer at once. The status `received` tells the asker that no handler here answers.
void Host::tell_query(const Delivery& query) {
  std::optional<std::string> said;
  const auto ask = [&] { said = callbacks_.on_query(to_user_event(query)); };
  if (callbacks_.on_query && !invoke("on_query", ask))
    return driver().begin_if_open(SendAnswer{query, AnswerStatus::failed});
  if (!said) return driver().begin_if_open(SendAnswer{query, AnswerStatus::received});
  driver().begin_if_open(SendAnswer{query, AnswerStatus::answered, make_payload(std::move(*said))});
}

// on_question may answer later, through its Reply. Until then, the asker gets the status `working`.
void Host::tell_question(const Delivery& query) {
  const auto open = std::make_shared<OpenQuery>(weak_from_this(), query);
  const Reply reply([open](Answer answer) {
    const AnswerStatus status = answer.failed ? AnswerStatus::failed : AnswerStatus::answered;
    open->end(answer.payload ? status : AnswerStatus::received, std::move(answer.payload).value_or(""));
  });
  invoke("on_question", [&] { callbacks_.on_question(to_user_event(query), reply); });
  driver().post([this, weak = std::weak_ptr(open)] {
    if (const auto still_open = weak.lock()) still_open->tell_working(driver());
  });
}

// Released programs rely on the size limit of a query, so a large call reaches only on_call.
void Host::tell_call(const Delivery& call, std::shared_ptr<QueuedData> source) {
  auto served = source ? source->served : driver().core().read(ReadServedCall{call.sequence});
  if (served->is_withdrawn()) return driver().begin_if_open(AnswerCall{call.sequence, CallEnding::not_sent});
  const auto open = std::make_shared<OpenCall>(weak_from_this(), call.sequence, std::move(served), std::move(source));
  const auto send = [open](Answer answer) {
    if (!answer.payload) return open->end(CallEnding::no_handler, {});
    open->end(answer.failed ? CallEnding::failed : CallEnding::answered, std::move(*answer.payload));
  };
  Reply reply(send, [held = open.get()] { return held->skip_if_withdrawn(); });  // `send` keeps the call alive
  if (callbacks_.on_call) {
    invoke("on_call", [&] { callbacks_.on_call(to_header(call), to_payload(call), std::move(reply)); });
  } else if (callbacks_.on_question && !call.large) {
    invoke("on_question", [&] { callbacks_.on_question(to_user_event(call), std::move(reply)); });
  } else if (callbacks_.on_query && !call.large) {
    invoke("on_query", [&] {
      auto answer = callbacks_.on_query(to_user_event(call));
      answer ? reply.answer(std::move(*answer)) : reply.decline();
    });
  } else {
    reply.decline();
  }
}

}  // namespace quorumor
