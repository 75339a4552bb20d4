// The calls that this node serves: from the request to AnswerCall. A request that exceeds a limit stays in its channel.
//
//  * A caller has call_slots slots. Only AnswerCall frees one, so a caller gains nothing by cancelling or reconnecting.
//    Its rate limits outlive the connection too.
//  * The slots make callers take turns: a driver reads its sockets between a delivery and its AnswerCall, so other
//    callers and probes wait for one round of slots at most. Requests that take no slot have rate limits instead.
//  * The calls that two full nodes' handlers make would wait behind requests that wait for those handlers. So a caller
//    gets a *reserve* of slots if its handlers have stalled while they may be waiting for calls of this node. The
//    node then sends that caller a probe, which each full node passes on to the callers that it holds back (edge
//    chasing, after Chandy, Misra and Haas). The reserve grows slowly. A probe that returns is no proof, because a node
//    cannot tell which thread has made a call. So it only makes the growth faster, for as long as no handler ends.
//  * A caller that leaves call_slots answers unread, or whose large answers fill its share (served_call.h), gets no
//    further slot.
//  * Large requests may use half of payload_memory. A caller's requests are read only while they and its answers stay
//    within a quarter. When memory is full, a lagging request or the caller with the most unread answers gives way.
//  * A leaving node refuses all requests, and tells its callers. It stays until they confirm that they have all their
//    answers, because they close the connection as soon as they learn of the leave.
//  * The rules are applied before memory is reserved, and again when a large request is complete.
#pragma once

#include "services/calls/call_limits.h"
#include "services/calls/call_writer.h"
#include "services/calls/served_call.h"
#include "services/calls/stray_messages.h"

#include <set>

namespace quorumor {

class EventGate;
class OutgoingCalls;

class IncomingCalls {
 public:
  IncomingCalls(const ServiceHost& host, std::size_t memory_max, OutgoingCalls& outgoing, StrayMessages& strays);

  // Takes a request or a piece of one. Empty if the member has broken the protocol.
  std::optional<Reading> on_message(const Member& from, const CallMessage& message);
  Reading on_signal(const NodeId& from, const CallMessage& message);
  void on_own_call(CallId id, const CallMember& call);
  bool cancel_running(const NodeId& from, CallId id);  // false if there is no such call, or it was cancelled before
  void answer(const AnswerCall& given);

  // See served_call.h.
  std::shared_ptr<ServedCall> served(Sequence call) const;
  void watch(std::function<void(WatchCalls::Change)> wake) { wake_ = std::move(wake); }
  void expire_abandoned_calls() noexcept { expires_abandoned_calls_ = true; }
  void wake_application();

  void drain();  // call it after each change while this node leaves
  bool delays_leave() const noexcept;

  void write(const NodeId& to);
  void on_closed(const NodeId& member);
  void resume_waiting();
  std::optional<Instant> next_deadline() const { return resume_at_; }
  // Drops expired transfers, keeps connections open, and adds the members whose transfers have stalled.
  void sweep(std::set<NodeId>& stalled);

  bool is_unused() const noexcept { return callers_.empty(); }
  std::size_t running() const noexcept { return running_.size(); }
  std::size_t memory_used() const noexcept { return requests_.used + answers_->used; }

 private:
  // What an answer needs to know of its request.
  struct Request {
    NodeId from{};
    CallId id = 0;
    Instant deadline{};
  };
  struct Running {
    Request request;
    std::uint64_t connection;  // Caller::connection when the request came
    CallCharge charge;
    std::shared_ptr<ServedCall> served;
    bool needs_answer = true;  // false after an answer or a cancellation
  };
  using RunningMap = std::map<std::uint64_t, Running>;  // by Delivery::sequence
  struct ArrivingRequest {
    Request request;
    Delivery delivery;
    ArrivingPayload payload;
  };
  // One of a caller's two channels for requests.
  struct Inbox {
    std::optional<Instant> arrived_at;        // an estimate, for the last request that was seen
    std::optional<std::size_t> waiting_size;  // of that request, if it is still in the channel
    CallId last_read = 0;                     // ids rise within a channel
    std::set<CallId> cancelled;               // requests that a cancellation has overtaken

    Instant note_arrival(const CallMessage& request, Instant now);
    bool note_read(CallId id);  // false if that request is cancelled
  };
  struct Caller {
    CallAccount requests;
    std::shared_ptr<AnswerShare> answers;         // never null
    std::map<CallId, std::uint64_t> cancellable;  // the keys in `running_` of the calls of this connection
    std::size_t running = 0;
    bool has_progress = false;  // since the last sweep, a handler has ended, or has begun without the reserve
    std::size_t reserve = 0, reserve_step = kCallReserveStep;
    bool has_probe_returned = false;  // since the last sweep
    std::optional<CallId> probe;      // this node's search for a cycle, while the caller is stalled
    Gcra calls, refusals, expiries;
    std::uint64_t connection = 0;  // counts closed connections: an id means nothing on the next one
    Inbox small_requests, large_requests;
    std::optional<ArrivingRequest> arriving;
    CallWriter small_answers{kAnswerChannel}, large_answers{kLargeAnswerChannel};

    std::size_t memory_used() const noexcept { return requests.used + answers->used(); }
    bool has_waiting_request() const noexcept { return small_requests.waiting_size || large_requests.waiting_size; }
    bool is_busy() const noexcept;
  };

  Caller& caller_of(const NodeId& id);
  bool has_room(const Caller& caller, std::size_t size) const noexcept;
  std::size_t room_for_requests() const noexcept;
  Instant rates_allow_at(const Caller& caller) const noexcept;
  bool may_wait_in_cycle(const NodeId& id, const Caller& caller) const;
  void update_reserve(const NodeId& id, Caller& caller);
  void on_probe(const NodeId& from, CallId probe);
  void on_early_cancel(const NodeId& from, const CallMessage& cancel);
  bool take_turn(const NodeId& id, Caller& caller, std::size_t size);
  void on_request(const Member& from, Caller& caller, const CallMessage& message, Instant deadline);
  std::optional<Reading> on_piece(Caller& caller, Bytes piece);
  Delivery delivery_from(const Member& from, std::string_view name) const;
  bool admit(Caller& caller, const Request& request, Delivery& delivery);
  void deliver(Caller& caller, const Request& request, Delivery delivery);
  void reply(Caller& caller, const Request& request, CallEnding ending, Payload payload = nullptr,
             CallCharge charge = {});
  void send_answer(Running& call, const AnswerCall& given);
  void abandon(Running& call);
  void free_slot(RunningMap::iterator call);
  void sweep_running();
  void displace_lagging_request();
  void keep_room_for_answer();
  void signal(const NodeId& to, const CallMessage& message);
  bool owes_answers() const noexcept;

  Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsLeaving, UsesOutputs, UsesServices> s_;
  OwnCounters<kCallCounters> counters_;
  EventGate& gate_;
  OutgoingCalls& outgoing_;
  StrayMessages& strays_;
  std::size_t slots_, memory_max_;
  Rate rate_;
  CallAccount requests_;
  std::shared_ptr<CallAccount> answers_ = std::make_shared<CallAccount>();
  CallMemoryQueue memory_queue_;
  std::map<NodeId, Caller> callers_;  // has the caller of each running call; only `sweep` removes entries
  RunningMap running_;
  std::set<std::pair<NodeId, bool>> paused_;  // the inboxes that wait for a limit of their caller; true: the large one
  std::optional<Instant> resume_at_;
  std::uint64_t last_number_ = 0;      // of a delivery, an answer or a probe
  std::set<CallId> forwarded_probes_;  // since the last sweep
  std::set<NodeId> undrained_;  // the members that have called on their present connection, and not sent `drained`
  std::optional<Instant> drain_until_;  // set once this node leaves
  std::function<void(WatchCalls::Change)> wake_;
  bool has_withdrawn_ = false;  // a call, since the application was last told
  bool is_purge_due_ = false;   // only sweeps and the leave set it, because a purge reads the whole queue
  bool expires_abandoned_calls_ = false;
};

}  // namespace quorumor
