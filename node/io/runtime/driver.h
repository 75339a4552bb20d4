// An application's commands to a running core. They are the same for the real runtime (runtime.h) and for a simulated
// machine (sim/embed): a subclass only provides the core, carries out its outputs, and runs deferred work.
//
// The core is not reentrant, and sinks run while its outputs are carried out. So a command from a sink is either
// deferred until the sink has returned, or not allowed; each function says which. Not thread-safe.
#pragma once

#include "base/failure.h"
#include "base/function_ref.h"
#include "node/core/core.h"
#include "node/io/driver_counters.h"
#include "services/events/selection.h"
#include "services/keys/keys.h"
#include "wire/tags.h"

#include <functional>
#include <map>
#include <vector>

namespace quorumor {

class Driver {
 public:
  using QuerySink = std::function<void(const QueryNews& news)>;
  using Sink = std::function<void(const OperationNews& news)>;

  virtual ~Driver() = default;

  // These functions, up to `begin`, are deferred if a sink calls them.
  void leave();  // Event::left follows
  // Sends an event to every member's application. The failure has `usage` if no node could send the event; otherwise
  // the cause is this node's state.
  Fallible<void> broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                           EventPolicy policy = EventPolicy::origin_signed);
  // The same without a copy of a large payload. With `zone`, only the members of that zone deliver the event.
  Fallible<void> broadcast_payload(std::string_view name, const Payload& payload, std::chrono::milliseconds ttl,
                                   EventPolicy policy = EventPolicy::origin_signed, std::string_view zone = {});
  // Answers a query that the event sink has received; see NodeCore. An event sink must answer every query.
  void answer(const Delivery& query, AnswerStatus status, Bytes payload = {});
  // Carries out an operation of a service (services/operations/operation.h). On error nothing has changed, and `sink`
  // is dropped. Otherwise `sink` gets the result, perhaps before this function returns, and at the latest when this
  // node closes. It also gets the error of a deferred operation, which becomes a note if there is no sink.
  Fallible<void> begin(AnyOperation operation, Sink sink = {});
  // Sends a query. `sink` gets every answer and the query's end, perhaps before this function returns. It is destroyed
  // after the end, or when this node closes. Fails as `broadcast` does. Do not call from a sink.
  Fallible<void> ask(Question question, QuerySink sink);

  // Carries out a command (services/operations/operation.h). If a write fails, the message begins with `without_disk`,
  // which says what holds then. Do not call from a sink.
  template <class Command>
  Fallible<void> command(const char* without_disk, const Command& given) {
    if (closed_) return fail(ErrorCode::closed, "this node has ended");
    if (const auto error = attempt(given)) return fail(to_string(*error));
    if (write_failure_) return fail(std::string(without_disk) + ": " + write_failure_->message);
    return success();
  }
  // The same for a command that cannot fail.
  template <IsCommand Command>
  void call(const Command& command) {
    call([&](NodeCore& core, Instant now) { return core.call(now, command); });
  }
  // These first repeat a failed write that the announcement would wait for: the operator may just have freed the disk.
  Fallible<Epoch> rotate(const RotateOptions& options);
  Fallible<void> retire(Epoch through);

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
  // Runs an application's code as a sink: its commands are deferred, so no other sink runs inside it.
  void run_as_sink(FunctionRef<void()> work);

 protected:
  using Call = FunctionRef<std::span<const Output>(NodeCore& core, Instant now)>;

  // Calls the core and carries out its outputs. Requires: this node is not closed, and no sink runs.
  virtual void perform(const Call& call) = 0;
  virtual void note(const std::string& line) = 0;  // for the operator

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
  void mark_closed();

  bool in_sink_ = false;  // a sink may be running, so the core must not be called
  bool closed_ = false;
  std::optional<Failure> write_failure_;  // the first failed write with before_sending of the last call
  std::string disk_error_ = "the disk has refused the write";  // of the last queued write that has failed

 private:
  struct Pending {
    Sink sink;
    OperationInfo info{};
  };
  Fallible<void> check_keymaster_role() const;
  Fallible<void> start(const AnyOperation& operation, Ticket ticket);

  std::map<Ticket, Pending> pending_;  // each service limits the number of its open operations
  Ticket next_ticket_ = kNoTicket + 1;
};

}  // namespace quorumor
