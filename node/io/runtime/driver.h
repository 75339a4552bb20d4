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
#include "wire/tags.h"

#include <functional>
#include <map>
#include <vector>

namespace quorumor {

class Driver {
 public:
  using QuerySink = std::function<void(const QueryNews& news)>;
  using MessageSink = std::function<void(Fallible<void> delivered)>;
  using StateSink = std::function<void(const Fallible<void>& stored)>;

  virtual ~Driver() = default;

  // These functions, up to `change_state`, are deferred if a sink calls them.
  void leave();  // Event::left follows
  // Sends an event to every member's application. The failure has `usage` if no node could send the event; otherwise
  // the cause is this node's state.
  Fallible<void> broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                           EventPolicy policy = EventPolicy::origin_signed);
  // The same without a copy of a large payload. With `zone`, only the members of that zone deliver the event.
  Fallible<void> broadcast_payload(std::string_view name, const Payload& payload, std::chrono::milliseconds ttl,
                                   EventPolicy policy = EventPolicy::origin_signed, std::string_view zone = {});
  // Answers a query that the event sink has received; see NodeCore. An event sink must answer every query.
  void answer(const Event& query, AnswerStatus status, Bytes payload = {});
  // Sends a message to one member. `sink` is called exactly once, perhaps before this function returns: with success
  // when the member has acknowledged the message, otherwise with one line that says why not.
  void send(DirectMessage message, MessageSink sink);
  // Changes this node's state; see NodeCore. The change takes effect when it is on disk. If it is accepted, `sink` is
  // called once with the result of the write, perhaps before this function returns. Without `sink`, a failure after
  // that is only reported to the operator.
  Fallible<void> change_state(std::vector<StateChange> changes, StateSink sink = {});
  // Sends a query. `sink` gets every answer and the query's end, perhaps before this function returns. It is destroyed
  // after the end, or when this node closes. Fails as `broadcast` does. Do not call from a sink.
  Fallible<void> ask(Question question, QuerySink sink);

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
  template <class Make>
  auto attempt(const Make& make) {
    std::optional<typename std::invoke_result_t<Make, NodeCore&, Instant>::error_type> error;
    call([&](NodeCore& core, Instant now) -> std::span<const Output> {
      const auto done = make(core, now);
      if (done) return done.value();
      error = done.error();
      return {};
    });
    return error;
  }
  void tell_asker(const QueryNews& news);
  void tell_sender(const MessageNews& news);
  // Ends the changes of the state that a write has decided. `written`: the result that the core has just been given.
  void tell_state_sinks(const Fallible<void>& written);
  void mark_closed();

  bool in_sink_ = false;  // a sink may be running, so the core must not be called
  bool closed_ = false;

 private:
  std::map<std::uint64_t, QuerySink> queries_;  // open queries by ticket; at most Queries::kOpenMost
  struct OpenMessage {
    std::string member;
    MessageSink sink;
  };
  std::map<std::uint64_t, OpenMessage> messages_;  // by ticket; the core limits their number
  struct OpenChange {
    std::uint64_t version;
    StateSink sink;
  };
  static constexpr std::size_t kOpenChangesMax = 1024;
  std::vector<OpenChange> changes_;  // of the state, which wait for the disk
  std::uint64_t next_ticket_ = 1;
};

}  // namespace quorumor
