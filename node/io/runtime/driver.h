// An application's commands to a running core. They are the same for the real runtime (runtime.h) and for a simulated
// machine (sim/embed): a subclass only provides the core, carries out its outputs, and runs deferred work.
//
// The core is not reentrant, and sinks run while its outputs are carried out. So a command from a sink is either
// deferred until the sink has returned, or not allowed; each function says which. Not thread-safe.
//
// A *sink* is a function of the application that gets reports or results. An operation's OperationInfo has the texts of
// its errors: `if_closed` if the node has closed before it, `if_ended` if the node closes during it, and `without_disk`
// if a write fails. Without that last text, a failed write is no error. Success waits until the `awaited_file` is on
// disk.
#pragma once

#include "base/failure.h"
#include "base/function_ref.h"
#include "node/core/core.h"
#include "node/io/driver_counters.h"
#include "services/events/inbox_commands.h"
#include "wire/tags.h"

#include <deque>
#include <functional>
#include <map>
#include <vector>

namespace quorumor {

class Driver {
 public:
  using Sink = std::function<void(const OperationNews& news)>;
  using Completion = std::function<void(const Fallible<void>& result)>;

  virtual ~Driver() = default;

  // These functions, up to `begin_if_open`, are deferred if a sink calls them.
  void leave();  // Event::left follows
  // Carries out an operation of a service (services/operations/operation.h). On error nothing has changed, and `sink`
  // is dropped. Otherwise `sink` gets the result, perhaps before this function returns, and at the latest when this
  // node closes. It also gets the error of a deferred operation, which becomes a note if there is no sink.
  Fallible<void> begin(AnyOperation operation, Sink sink = {});
  // The same for an operation that can fail only because this node has closed, which needs no reaction.
  void begin_if_open(AnyOperation operation) { static_cast<void>(begin(std::move(operation))); }

  // Begins an operation in a later turn of the loop, in one call of the core with others, which costs less. It still
  // precedes the operations that are begun after it. `sink` gets every error.
  // Requires: no sink runs; the operation has no `set_up` and no `without_disk`; with a sink, it ends later (`begin`).
  void begin_soon(AnyOperation operation, Sink sink = {});

  // Confirm an offered event or message by its Delivery::inbox_number (services/events/inbox.h), and ignore 0. A sink
  // may call them. The core gets all confirmations of one turn of the loop in one call.
  void take(std::uint64_t number) { confirm(confirmed_.taken, number); }
  void refuse(std::uint64_t number) { confirm(confirmed_.refused, number); }  // its sender has lost the right

  // Carries out a command (services/operations/operation.h). If a write fails, the message begins with `without_disk`,
  // which says what holds then. Do not call from a sink.
  template <class Command>
  Fallible<void> command(std::string_view without_disk, const Command& given) {
    start_all_queued();
    if (closed_) return fail(ErrorCode::closed, "this node has ended");
    if (const auto error = attempt(given)) return to_failure(*error);
    if (write_failure_) return disk_failure(without_disk, write_failure_->message);
    return success();
  }
  // The same for a command that cannot fail.
  template <IsCommand Command>
  void call(const Command& command) {
    call([&](NodeCore& core, Instant now) { return core.call(now, command); });
  }

  virtual void join(std::vector<std::string> endpoints) = 0;  // HOST:PORT; an unusable address becomes a note
  // Replaces the configured tags; members get them with this node's next claim. On error nothing has changed.
  virtual Fallible<void> configure_tags(const Tags& configured) = 0;
  // Adopts the credential that an operator has installed. Do not call from a sink.
  virtual Fallible<void> renew() = 0;
  // Runs `then` later, outside any sink, unless this object is destroyed first. Any thread may call this.
  virtual void post(std::function<void()> then) = 0;

  virtual const NodeCore& core() const = 0;
  virtual std::vector<Endpoint> listening() const = 0;  // with port 0 resolved
  virtual DriverCounters counters() const = 0;
  virtual std::size_t open_streams() const = 0;
  virtual WallTime wall_now() const = 0;
  bool is_closed() const noexcept { return closed_; }
  bool is_in_sink() const noexcept { return in_sink_; }
  // Runs an application's code as a sink: its commands are deferred, so no other sink runs inside it.
  void run_as_sink(FunctionRef<void()> work);

 protected:
  using Call = FunctionRef<std::span<const Output>(NodeCore& core, Instant now)>;

  // Calls the core and carries out its outputs. Requires: this node is not closed, and no sink runs.
  virtual void perform(const Call& call) = 0;
  virtual void note(const std::string& line) = 0;  // for the operator
  // Calls `done` once, when the queued writes of this file have ended, perhaps before the function returns.
  virtual void when_written(Persist::What file, Completion done) = 0;

  // Every call into the core goes through here. It does nothing after `mark_closed`.
  void call(const Call& make) {
    if (!closed_) perform(make);
  }
  // A call that the core may refuse. Returns the core's error, if any.
  template <class... Arguments>
  auto attempt(const Arguments&... arguments) {
    std::optional<typename decltype(std::declval<NodeCore&>().call(Instant{}, arguments...))::error_type> error;
    call([&](NodeCore& core, Instant now) -> std::span<const Output> {
      const auto done = core.call(now, arguments...);
      if (done) return done.value();
      error = done.error();
      return {};
    });
    return error;
  }
  void tell_caller(const OperationNews& news);
  // Gives the core the waiting confirmations before an orderly end. A sink may run and close this node meanwhile.
  void confirm_last();
  // The callers of the `spared` results wait on, until `tell_caller` or the next call of this function.
  void mark_closed(std::span<const OperationNews> spared = {});

  bool in_sink_ = false;  // a sink may be running, so the core must not be called
  bool closed_ = false;
  std::optional<Failure> write_failure_;  // the first failed write with before_sending of the last call
  std::string disk_error_ = "the disk has refused the write";  // of the last queued write that has failed

 private:
  struct Pending {
    Sink sink;
    OperationInfo info{};
  };
  struct Queued {
    AnyOperation operation;
    Ticket ticket = kNoTicket;
  };
  // The first operations of a long queue reach the other member while this node starts the next ones.
  static constexpr std::size_t kStartedTogetherMax = 16;

  void plan_queued();
  void start_queued();
  void start_all_queued();
  static Failure disk_failure(std::string_view without_disk, const std::string& reason);
  void confirm(std::vector<std::uint64_t>& list, std::uint64_t number);
  Fallible<void> start(const AnyOperation& operation, Ticket ticket);
  void tell_after_write(const Pending& pending, const OperationNews& news, const Fallible<void>& written);

  std::map<Ticket, Pending> pending_;  // each service limits the number of its open operations
  std::deque<Queued> queued_;          // by `begin_soon`; bounded by the open tasks and calls
  Ticket next_ticket_ = kNoTicket + 1;
  TakeDeliveries confirmed_;  // since the last call of the core with them
};

}  // namespace quorumor
