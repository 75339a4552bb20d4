// The calls that this node serves: from the request to AnswerCall. A request that exceeds a limit stays in its channel.
//
//  * A caller has call_slots slots. Only AnswerCall frees one, so a caller gains nothing by cancelling or reconnecting.
//    Its rate limits outlive the connection too.
//  * The calls that two full nodes' handlers make would wait behind requests that wait for those handlers. So a caller
//    gets a *reserve* of slots if its handlers have stalled while they may be waiting for calls of this node. The
//    reserve covers all calls that an honest caller can have open.
//  * A caller that leaves call_slots answers unread gets no further slot.
//  * Large requests and unsent large answers share payload_memory. Requests may use half of it, and so may one caller.
//    A caller's requests are read only up to a quarter, which leaves room for answers of unknown size.
//  * The rules are applied before memory is reserved, and again when a large request is complete.
#pragma once

#include "services/calls/call_limits.h"
#include "services/calls/call_writer.h"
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
  void on_own_call(CallId id, const CallMember& call);
  void answer(const AnswerCall& given);

  void write(const NodeId& to);
  void on_closed(const NodeId& member);
  void resume_waiting();
  std::optional<Instant> next_deadline() const { return resume_at_; }
  // Drops expired transfers, keeps connections open, and adds the members whose transfers have stalled.
  void sweep(std::set<NodeId>& stalled);

  bool is_unused() const noexcept { return callers_.empty(); }
  bool owes_answers() const noexcept;
  std::size_t running() const noexcept { return running_.size(); }
  std::size_t memory_used() const noexcept { return requests_.used + answers_.used; }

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
  };
  struct ArrivingRequest {
    Request request;
    Delivery delivery;
    ArrivingPayload payload;
  };
  // One of a caller's two channels for requests.
  struct Inbox {
    std::optional<Instant> arrived_at;        // an estimate, for the last request that was seen
    std::optional<std::size_t> waiting_size;  // of that request, if it is still in the channel

    Instant note_arrival(const CallMessage& request, Instant now);
  };
  struct Caller {
    CallAccount requests, answers;
    std::size_t running = 0;
    bool has_progress = false;  // a handler has begun or ended since the last sweep
    bool has_reserve = false;
    Gcra calls, refusals;
    std::uint64_t connection = 0;  // counts closed connections: an id means nothing on the next one
    Inbox small_requests, large_requests;
    std::optional<ArrivingRequest> arriving;
    CallWriter small_answers{kAnswerChannel}, large_answers{kLargeAnswerChannel};

    std::size_t memory_used() const noexcept { return requests.used + answers.used; }
    bool is_busy() const noexcept;
  };

  Caller& caller_of(const NodeId& id);
  bool has_room(const Caller& caller, std::size_t size) const noexcept;
  std::size_t room_for_requests() const noexcept;
  void update_reserve(const NodeId& id, Caller& caller) const;
  bool take_turn(const NodeId& id, Caller& caller, std::size_t size);
  void on_request(const Member& from, Caller& caller, const CallMessage& message, Instant deadline);
  std::optional<Reading> on_piece(Caller& caller, Bytes piece);
  Delivery delivery_from(const Member& from, std::string_view name) const;
  bool admit(Caller& caller, const Request& request, Delivery& delivery);
  void deliver(Caller& caller, const Request& request, Delivery delivery);
  void reply(Caller& caller, const Request& request, CallEnding ending, Payload payload = nullptr);

  Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsLeaving, UsesOutputs, UsesServices> s_;
  OwnCounters<kCallCounters> counters_;
  EventGate& gate_;
  OutgoingCalls& outgoing_;
  StrayMessages& strays_;
  std::size_t slots_, memory_max_;
  Rate rate_;
  CallAccount requests_, answers_;
  CallMemoryQueue memory_queue_;
  std::map<NodeId, Caller> callers_;          // has the caller of each running call; only `sweep` removes entries
  std::map<std::uint64_t, Running> running_;  // by Delivery::sequence
  std::set<std::pair<NodeId, bool>> paused_;  // the inboxes that wait for a limit of their caller; true: the large one
  std::optional<Instant> resume_at_;
  std::uint64_t last_number_ = 0;  // of a delivery or an answer
};

}  // namespace quorumor
