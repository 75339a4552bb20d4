// A task is one operation of the library that takes time, such as a call or a key rotation (tasks.h). Any thread may
// make one and give it to Host::begin. From then on it runs where the core runs, never waits, and ends exactly once.
#pragma once

#include "node/embed/host.h"

#include <utility>

namespace quorumor {

class Task : public std::enable_shared_from_this<Task> {
 public:
  virtual ~Task() = default;

 protected:
  // Both run outside any sink, except `abort` for a closed node. A task may be aborted before its start.
  virtual void start() = 0;
  virtual void abort(const Error& reason) = 0;  // it is cancelled, or the node has closed

  // The next two call `then` only if the task is still open.
  // `then` gets each result of the operation, or the failure to begin it.
  template <class Then>
  void submit(AnyOperation operation, Then then) {  // NOLINT(performance-unnecessary-value-param): it is moved
    const auto begun =
        driver().begin(std::move(operation), [self = shared_from_this(), then](const OperationNews& news) {
          if (self->is_open_) then(news);
        });
    if (!begun && is_open_) then(OperationNews{.failure = begun.error()});
  }
  void after(Duration delay, Host::Work then) {
    host_->after(delay, [weak = weak_from_this(), next = std::move(then)] {
      if (const auto self = weak.lock(); self && self->can_run()) next();
    });
  }

  // False if the task had ended before.
  bool mark_ended() {
    if (!std::exchange(is_open_, false)) return false;
    host_->forget(number_);
    return true;
  }

  // What tasks may use of their host.
  std::uint64_t number() const noexcept { return number_; }  // unique in the host, and never 0
  Driver& driver() const { return host_->driver(); }
  Duration now() const { return host_->boot_time(); }
  HeldLeases& leases() const noexcept { return host_->leases_; }
  const std::string& join_problem() const noexcept { return host_->join_problem_; }
  bool has_left() const noexcept { return host_->has_left(); }
  bool is_leave_acknowledged() const noexcept { return host_->leave_ == Host::Leave::acknowledged; }
  void close_host() const { host_->close(); }

 private:
  friend class Host;

  bool can_run() const { return is_open_ && !driver().is_closed(); }

  Host* host_ = nullptr;
  std::uint64_t number_ = 0;
  bool is_open_ = true;
};

template <class T>
class TaskOf : public Task {
 public:
  // `report` gets the result where the core runs, perhaps inside a callback. Set it before the task begins.
  void report_to(OnDone<T> report) { report_ = std::move(report); }

 protected:
  void abort(const Error& reason) override { end(reason); }
  void end(Expected<T> result) {
    if (mark_ended()) std::exchange(report_, nullptr)(std::move(result));
  }
  void end_with(const Failure& failure) { end(to_error(failure)); }

 private:
  OnDone<T> report_;
};

template <class T = void>
using SharedTask = std::shared_ptr<TaskOf<T>>;

}  // namespace quorumor
