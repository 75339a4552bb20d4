// The calls that this node makes: from CallMember to their one result.
//
//  * A request stays here until the connection is open and its channel has room. Until its last byte is in the channel,
//    the call can end as `not_sent`. No request is sent twice.
//  * A member that many dial at once refuses some of them. So an unsent call outlasts failed dials, until its deadline
//    or until the member is listed as failed.
//  * Small answers are always read. A large one waits only for other large answers to arrive, never for a handler.
//  * Unsent large requests may use payload_memory, and those to one member half of it. Arriving large answers have
//    a separate half.
//  * The member is told of a sent call that is cancelled or times out, so that it does not start the handler.
//  * Once a member says that it leaves, no request is sent to it. It is told when its last answer has arrived.
#pragma once

#include "services/calls/call_limits.h"
#include "services/calls/call_writer.h"
#include "services/calls/stray_messages.h"

#include <set>

namespace quorumor {

class OutgoingCalls {
 public:
  OutgoingCalls(const ServiceHost& host, std::size_t memory_max, StrayMessages& strays);

  // Returns the id if this node calls itself: the caller of this function must then deliver the request.
  // `may_be_nested`: a handler of this node is running, and may wait for this call.
  std::optional<CallId> begin(const CallMember& call, Ticket ticket, bool may_be_nested);
  void cancel(std::uint64_t handle);
  void end_all();
  // Does nothing unless that call to that member is open.
  void on_answer(const NodeId& from, CallId id, CallEnding ending, Payload payload);

  // Takes an answer or a piece of one. Empty if the member has broken the protocol.
  std::optional<Reading> on_message(const Member& from, const CallMessage& message);
  Reading on_leaving(const NodeId& member);
  void confirm_drained();
  // The calls of this node to itself that it has given up since the last call of this function.
  std::vector<CallId> take_cancelled_own_calls() { return std::exchange(cancelled_own_calls_, {}); }
  void write(const NodeId& to);
  void on_closed(const NodeId& member);
  void resume_waiting();
  void expire();
  std::optional<Instant> next_deadline() const;
  // Dials again, keeps connections open, and adds the members whose transfers have stalled.
  void sweep(std::set<NodeId>& stalled);

  bool is_unused() const noexcept { return callees_.empty(); }
  std::size_t open() const noexcept { return open_.size(); }
  std::size_t nested() const noexcept { return nested_; }
  bool has_nested_call_to(const NodeId& member) const;
  std::size_t memory_used() const noexcept { return requests_.used + answers_.used; }

 private:
  struct Open {
    Ticket ticket = kNoTicket;
    std::uint64_t handle = 0;
    NodeId to{};
    Instant deadline{};
    Instant earliest_deadline{};  // by the member's clock, which may be faster
    bool may_be_nested = false;
    std::uint32_t size = 0;  // of the request
  };
  using OpenMap = std::map<CallId, Open>;
  struct ArrivingAnswer {
    CallId id;
    CallEnding ending;
    ArrivingPayload payload;
  };
  struct Callee {
    std::string name;
    std::size_t open = 0, nested = 0;
    CallAccount requests;
    CallWriter small{kRequestChannel}, large{kLargeRequestChannel};
    std::optional<ArrivingAnswer> arriving;

    bool is_unsent(CallId id) const { return small.holds(id) || large.holds(id); }
  };

  Fallible<const Member*> find_callee(const CallMember& call) const;
  Fallible<void> check_room(const NodeId& to, std::size_t size) const;
  bool is_open(const NodeId& to, CallId id) const;
  std::optional<Reading> on_piece(const NodeId& from, Callee& callee, Bytes piece);
  void give_up(OpenMap::iterator call, ErrorCode code, std::string_view why);
  void tell_cancelled(CallId id, const Open& call);
  void cancel_ownerless();
  void displace_lagging_answer();
  void give_up_on(const NodeId& member, ErrorCode code, std::string_view why);
  void finish(OpenMap::iterator call, CallNews news);
  void report(Ticket ticket, CallNews news);

  Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsJoined, ReadsLeaving, ReadsSilent, UsesOutputs, UsesServices> s_;
  OwnCounters<kCallCounters> counters_;
  StrayMessages& strays_;
  std::size_t memory_max_;
  CallAccount requests_, answers_;
  CallMemoryQueue memory_queue_;
  std::map<NodeId, Callee> callees_;  // has the member of each open call; only `sweep` removes entries
  OpenMap open_;
  std::set<std::pair<Instant, CallId>> deadlines_;
  std::map<CallId, std::weak_ptr<const void>> owners_;  // of the open calls that have one
  Instant check_owners_at_{};
  std::vector<CallId> cancelled_own_calls_;
  std::map<NodeId, bool> leavers_;  // until their connections close; true once they have got `drained`
  std::size_t nested_ = 0;
  CallId last_id_ = 0;
};

}  // namespace quorumor
