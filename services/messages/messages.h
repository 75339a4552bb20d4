// Acknowledged messages from one member's application to another's (docs/protocol/data.md).
//
// Terms:
//   letter    any datagram of this service: a message, a knock or a receipt
//   receipt   the receiver's answer. It is *final* unless its status is `pending`.
//   open      a message whose sender still waits for a final receipt
//   large     a message whose letter has only the *manifest*: the size and hash of the payload (services/payloads)
//   slot      a number that an open message occupies, by which the receiver detects repetitions
//   knock     a short letter that only asks for a receipt (the glossary's address knock)
//
// This is the file to start with. sending.cpp is the sending side, messages.cpp the receiving side, letter.h has the
// wire format, and operations.h has what applications can ask.
//
//  * A message is one datagram, which is repeated until a final receipt comes or the timeout ends. Messages are not
//    ordered.
//  * A payload of more than limits::kEventPayload bytes travels as a manifest, and the receiver fetches it privately.
//    Until then its receipts count the chunks that it has, and each increase restarts the timeout of all
//    large messages to that member, which may wait for each other.
//  * Each datagram causes at most one receipt, so a member's receipts leave room for its own messages.
//  * The sender of a large message also dials the receiver, if no connection exists after two repetitions.
//  * A leaving node waits for its open messages to end, within the setting `leave_linger`.
//  * Each open message to a member has one of kSlots slots. The receiver remembers the newest message of each slot, and
//    its result. So it delivers a message once, with bounded memory, and a slow message delays no other.
//  * A message names the receiver's generation. A restarted receiver has lost its slots, so it does not deliver it.
//  * A message also names the sender's generation, and is not repeated in a later one: it could be delivered twice.
//  * An address that is not validated gets only short datagrams, at kKnockRate. A receipt starts its validation.
//  * A message stays pending until the receiver's application has taken it (services/events/inbox.h). The letter that
//    causes the offer gets its receipt then.
//  * The receiver's rules for event names apply. A message has one signer, so a name that needs a quorum is refused.
//
// An attacker can still: send messages within its budget; acknowledge a message that it drops; and keep a large
// message to it open for one timeout for each chunk.
#pragma once

#include "base/backoff.h"
#include "membership/spread/sender.h"
#include "services/events/event_gate.h"
#include "services/messages/letter.h"
#include "services/messages/operations.h"
#include "services/payloads/payloads.h"

#include <bitset>

namespace quorumor {

inline constexpr MessageKind kLetterMessage{66};

class Messages final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr std::size_t kSlots = 256;     // open messages to one member
  static constexpr std::size_t kOpenMax = 4096;  // to all members
  static constexpr std::chrono::milliseconds kTimeoutMax = 1h;
  // The pause between two repetitions of a message doubles from the first value to the second.
  static constexpr Duration kRepeatPause = 200ms, kRepeatPauseMax = 2s;
  static constexpr Duration kFetchFor = 10s;    // a fetch continues this long after the last letter
  static constexpr Duration kKeptFor = 60s;     // a delivered large message, for clients of the API
  static constexpr Rate kBudget{100, 1s, 320};  // datagrams from one member, with receipts
  static constexpr Rate kKnockRate{1, 1s, 8};

  static constexpr ServiceCounter kCounters[] = {
      {"direct_messages_sent", "Messages that this node's application has sent to one member."},
      {"direct_messages_failed", "Those of them that were refused or not acknowledged."},
      {"direct_messages_abandoned", "Messages that were still open when this node left."},
      {"direct_messages_delivered", "Messages to this node that its application has got."},
  };

  explicit Messages(const ServiceHost& host);

  // Exactly one OperationNews follows. On error nothing has changed.
  Fallible<void> send(const DirectMessage& message, Ticket ticket);
  // For a gateway: sends a query's answer for another pool, under the reserved name kForwardedAnswerName. No
  // OperationNews follows. Returns false if there is no room now.
  bool send_forwarded_answer(const NodeId& to, const Payload& payload, std::chrono::milliseconds timeout);
  std::size_t open() const noexcept { return open_.size(); }

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  void on_term(const Succession& succession) override;
  void on_timer() override;
  std::optional<Instant> next_deadline() const override { return wake_at_; }
  bool delays_leave(LeaveStep) const noexcept override { return !open_.empty(); }
  void on_call_end() override;

 private:
  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsGeneration, ReadsAddresses, UsesTable, ReadsContacts,
                      ReadsRing, ReadsVerdicts, ReadsJoined, ReadsLeaving, ReadsSilent, UsesOutputs>;

  enum class Ending : std::uint8_t {
    delivered,      // the member's application has it
    refused,        // by the member's rules for names
    timed_out,      // no receipt came in time; the member may have it
    not_taken,      // the same, but the member has answered that the whole message is pending
    receiver_gone,  // restarted, left, dead, evicted or forgotten; the member may have the message
    sender_reset    // this node has begun a new generation or term; the member may have the message
  };
  struct Caller {
    Ticket ticket = kNoTicket;
    std::string member{};  // the receiver, as the caller has named it
  };
  struct OpenMessage {
    std::optional<Caller> caller{};  // empty for a forwarded answer, whose result nobody awaits
    NodeId to{};
    Generation generation{};  // of the receiver
    std::uint8_t slot = 0;
    ByteVector letter{};                 // encoded; empty once the message must not be repeated
    std::optional<Manifest> manifest{};  // only for a large message
    Duration timeout{};
    Backoff backoff{};
    Instant expires_at{}, send_at{};
    std::optional<Instant> knocked_at{};        // when the last unanswered knock was sent
    bool is_pending = false;                    // the receiver has said so, and has the whole payload
    std::size_t chunks_fetched = 0;             // according to the receipts
    std::optional<Instant> unanswered_since{};  // the first letter after the last receipt
  };
  using OpenMap = std::map<LetterId, OpenMessage>;
  // The sender's state for one receiver.
  struct Outbox {
    std::bitset<kSlots> used_slots;
    Gcra knocks;
  };
  // The receiver's record of the newest message in one of a sender's slots.
  struct Slot {
    LetterId id{};
    Letter::Status status = Letter::Status::pending;
  };
  // A large message to this node whose payload is still being fetched.
  struct Fetch {
    LetterId id{};
    std::string name{};
    Manifest manifest{};
    Instant until{};
    Signatory sender{};  // the sender's rights when the letter first arrived
  };

  // A message to this node that the application has been offered, and has not taken yet.
  struct Untaken {
    std::uint8_t slot = 0;
    std::optional<Endpoint> from{};  // of its letter; empty if the end of a fetch has caused the offer
  };

  // sending.cpp
  Fallible<Member*> find_receiver(const std::string& name);
  Fallible<void> send_to_self(const DirectMessage& message, const Caller& caller);
  Fallible<void> check_open_limit() const;
  Fallible<void> open_message(Member& to, const DirectMessage& message, std::optional<Caller> caller);
  std::optional<Ending> advance(const LetterId& id, OpenMessage& message);
  void transmit(Member& to, const LetterId& id, OpenMessage& message);
  void on_receipt(const Member& from, const Letter& receipt);
  void restart_large_timeouts(const NodeId& to);
  OpenMap::iterator finish(OpenMap::iterator message, Ending result);
  void report(const Caller& caller, Ending result);

  // messages.cpp
  bool send_letter(Member& to, Bytes letter, const Sender::Options& options);
  bool is_in_progress(const Member& from, const Letter& letter) const;
  Letter::Status receive(const Member& from, const Endpoint& address, const Letter& letter);
  bool would_accept(const Member& from, std::string_view name) const;
  Letter::Status deliver(const Member& from, Signatory sender, const LetterId& id, std::string_view name,
                         const Payload& payload, const Manifest& manifest, const Untaken& reply);
  void on_taken(const NodeId& sender, const LetterId& id, Inbox::Outcome outcome);
  void on_payload(const Manifest& manifest, const Payload& payload);

  Needs s_;
  OwnCounters<kCounters> counters_;
  Sender& sender_;
  Payloads& payloads_;
  EventGate& gate_;  // applies the rules for event names and senders, and passes deliveries to the application
  OpenMap open_;
  std::uint64_t next_number_ = 1;
  PerMember<Outbox> outboxes_{s_.table};
  PerMember<std::vector<Slot>> slots_{s_.table};              // of senders; up to the highest slot that each has used
  std::map<std::pair<NodeId, std::uint8_t>, Fetch> fetches_;  // by sender and slot
  std::map<std::pair<NodeId, LetterId>, Untaken> untaken_;    // the inbox limits their number
  std::optional<Instant> wake_at_;
};

}  // namespace quorumor
