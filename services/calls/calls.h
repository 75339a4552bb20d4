// The call service: one member asks another on their connection, and gets one answer (docs/protocol/data.md). Start
// reading this folder here.
//
// A call runs at most once. A request or an answer is *small* if it fits in one message, and otherwise *large*. Each of
// these four kinds has its own channel. So small calls arrive in order, a large transfer does not hold them up, and a
// node that has stopped reading requests still reads answers.
//
// An attacker can still: use its own slots and share of memory for ever, and so all idle CPU time; hold that memory by
// sending just fast enough not to lag (call_memory.h); and answer a call with anything, including a false outcome.
//
// Files:
//  * operations.h has what applications use, and call_limits.h the limits, settings and counters.
//  * outgoing_calls.h is the caller's side, and incoming_calls.h the receiver's.
//  * call_message.h has the messages, call_writer.h sends them, and call_memory.h accounts for large payloads.
//  * served_call.h is for applications that queue calls, or answer them on other threads.
//  * stray_messages.h limits the messages that belong to no call.
#pragma once

#include "services/calls/incoming_calls.h"
#include "services/calls/outgoing_calls.h"

namespace quorumor {

class Calls final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit Calls(const ServiceHost& host);

  // Exactly one OperationNews follows. Requires: CallMember::check has passed.
  void begin(const CallMember& call, Ticket ticket);

  Reading on_channel_message(const Member& from, Bytes bytes) override;
  void on_channel_room(const Member& to) override;
  void on_channel_closed(const NodeId& member) override;
  void on_timer() override;
  std::optional<Instant> next_deadline() const override;
  void on_call_end() override;
  bool delays_leave(LeaveStep step) const noexcept override;

  StrayMessages strays;
  OutgoingCalls outgoing;
  IncomingCalls incoming;

 private:
  std::optional<Reading> dispatch(const Member& from, const CallMessage& message);

  Needs<ReadsClock, ReadsSelf, ReadsLeaving, ReadsSilent, UsesPublicRng, UsesServices> s_;
  OwnCounters<kCallCounters> counters_;
  std::set<NodeId> to_close_;  // at the next timer, because a connection must not close while it is read
  std::optional<Instant> sweep_at_;
};

}  // namespace quorumor
