// The place where an embedded node's core runs: a thread with a Runtime (thread_host.cpp), or a machine of a simulated
// cluster (sim/embed). The base class calls the program's callbacks, and keeps its open operations (task.h).
//
// A *sink* is code that the driver calls while it carries out the core's outputs, such as a callback. The core is not
// reentrant, so commands from a sink are deferred or not allowed.
//
// Unless the node is polled, callbacks share the thread with the protocol. Once they have used the time of a *turn*,
// further reports wait in a backlog (report_backlog.h) until the thread has served its sockets and timers.
#pragma once

#include "base/rate_limiter.h"
#include "node/embed/errors.h"
#include "node/embed/held_leases.h"
#include "node/embed/waiting.h"
#include "node/io/runtime/driver.h"
#include "quorumor/node.h"

#include <atomic>
#include <list>
#include <memory>
#include <mutex>

namespace quorumor {

class Mailbox;
class ReportBacklog;
class Task;
struct QueuedData;

class Host : public std::enable_shared_from_this<Host> {
 public:
  using Work = std::function<void()>;

  virtual ~Host() = default;

 protected:
  // Use the driver only inside `run` or a callback, except for Driver::post.
  virtual Driver& driver() = 0;
  virtual bool is_in_callback() const = 0;
  virtual const char* outside_callbacks() const = 0;  // where a program may wait, for an error message
  // Runs `work` where the core runs, perhaps as a sink, and waits for it. Its exception reaches the caller.
  virtual void run(const Work& work) = 0;
  // Lets the node run until the latch is set or `limit` has passed. Not from a callback. May throw CircularWait.
  virtual void wait(Latch& latch, Duration limit) = 0;
  // Runs `work` after `delay`, outside any sink. A closed host may drop it. Call it where the core runs.
  virtual void after(Duration delay, Work work) = 0;
  // Runs `work`, which calls the callback of this name, as a sink of the driver. False if the host has caught an
  // exception from it.
  virtual bool guard(const char* callback, const Work& work) = 0;
  virtual void close() = 0;
  virtual Duration boot_time() const = 0;  // a monotonic clock that counts suspended time; on any thread
  virtual bool is_in_forked_child() const { return false; }
  virtual void log(const Notice& /*about_process*/) {}

  // A subclass calls these four in this order.
  void adopt(const NodeOptions& options, Callbacks callbacks);  // before the first event
  void connect();                                               // once the driver exists
  void stop_taking();  // before the driver closes in order: gives it the program's last takes; idempotent
  void finish();       // once the driver is closed: ends the open operations and the mailbox; idempotent
  // No callback starts after this. Waits for a polled callback that runs on another thread.
  void silence();
  void mute();  // the node itself calls the program no more, but `dispatch` still works; never waits

  // Passes an event of the core to the program, now or in a later turn, and answers it if it is a query or a call.
  void tell(const Report& report, WallTime at);
  void tell_log(const LogEntry& entry);
  // A notice about this process: `note`, `error` or `stopped`.
  void say(const char* kind, const std::string& line);
  // Runs the waiting callbacks that keep their order. After the driver's close, events and messages are left out.
  void flush_backlog();
  void note_seldom(const std::string& topic, const std::string& line);  // once in five minutes for each topic
  void check_process() const;                                           // throws Error in a child of fork()
  bool has_left() const noexcept { return leave_ != Leave::not_done; }

  std::uint64_t callback_failures_ = 0;

 private:
  friend class Facade;
  friend class Task;
  class OpenQuery;
  class OpenCall;

  // Every callback goes through here. False if it has thrown, or the host is silent.
  bool invoke(const char* callback, FunctionRef<void()> work);
  void notice(const Notice& notice);
  std::shared_ptr<QueuedData> source_of(const Report& report);
  bool must_queue(const Report& report);
  bool tell_next_waiting();  // false if nothing can start
  void plan_turn();
  void take_turn(unsigned polls_left);
  void on_calls_changed();
  void tell_notice(const Event& event, WallTime at);
  void tell_delivery(const Report& report, WallTime at, const std::shared_ptr<QueuedData>& source);
  void tell_item(const Delivery& item);
  void tell_query(const Delivery& query);
  void tell_question(const Delivery& query);
  void tell_call(const Delivery& call, std::shared_ptr<QueuedData> source);
  void tell_result(Work done);  // runs the `done` of an operation as a callback
  void tell_held_results();
  void collect_taken();
  void plan_review();
  void review_mailbox();
  void refuse(const QueuedData& dropped);

  // These work on any thread.
  void check_room_for_task();                             // throws Error
  Cancellation begin(const std::shared_ptr<Task>& task);  // throws Error after `finish`
  void cancel(std::uint64_t task_number);
  void forget(std::uint64_t task_number);

  Callbacks callbacks_;
  std::shared_ptr<Mailbox> mailbox_;        // only with NodeOptions::polled
  bool is_review_due_ = false;              // of the mailbox
  std::shared_ptr<ReportBacklog> backlog_;  // only without a mailbox
  Duration turn_time_{};                    // that callbacks have used since the last turn began
  bool is_turn_planned_ = false;
  bool are_calls_changed_ = false, has_withdrawn_calls_ = false;  // until on_calls_changed has run
  std::atomic<bool> results_skip_mailbox_ = false;
  std::atomic<bool> is_silent_ = false;
  std::atomic<bool> drops_results_ = false;  // the Node is being destroyed, so a `done` could not use it
  bool is_invoking_ = false;
  std::list<Work> held_results_;  // of operations that ended while a callback ran, such as one that closed the node

  std::mutex tasks_mutex_;                                // guards the next three
  std::map<std::uint64_t, std::shared_ptr<Task>> tasks_;  // see check_room_for_task
  std::uint64_t tasks_begun_ = 0;
  bool has_finished_ = false;

  HeldLeases leases_;
  RateLimiter notes_{RateLimiter::kNotes};
  std::string join_problem_ = "no member has answered";  // the last one

  enum class Leave : std::uint8_t { not_done, unacknowledged, acknowledged };
  std::atomic<Leave> leave_ = Leave::not_done;
};

}  // namespace quorumor
