// Queries: this node asks members, and each that is asked answers this node alone. The question is an event
// (events.h, EventPolicy::question), so that it is signed, passed on, recovered and limited as events are. An answer
// goes directly to the asker, sealed for it, in one datagram (MessageKind::answer).
//
// Rules:
// * Who is asked: the members that count and match the selection, as the asker knows them when it asks, this node
//   included. The query ends once each of them has answered, or when its time is over; who has not is named.
// * A replaced machine is not asked: a member that has lost its name before the query, and has failed. If it fails only
//   during the query, the wait for it ends then.
// * The question goes directly to each member that is asked, if those are Events::kDirectMost at most: so they answer
//   within a round trip. Members that say nothing get it again, kToldMost times in all. It is passed on as well, to
//   more members and to those without a proven address.
// * A member answers `received` if no handler there wants the query; else `working`, and later what the handler says.
//   So an asker knows whom to wait for.
// * The asker confirms every answer that reaches it. Until then the answer is sent again, at growing intervals, as long
//   as the query has time and the asker lives. With one datagram in five lost, one answer in 100,000 gets lost in 10 s.
// * A long answer goes only to an address that the asker is proven to have: whoever claims another's address gets no
//   member to flood it. To any other address `working` goes instead, a few times only (budgets::kKnocks), whatever is
//   asked; the asker's receipt leads to the proof (node/core/receiver.cpp).
// * An answer of more than limits::kAnswer bytes is cut. It also has a manifest, and the asker may fetch the whole
//   (services/payloads). If that fails in the query's time, the asker reports the cut answer.
// * An answer names only the query's sequence, which a restarted asker uses again. So members hold their answers back
//   once the asker has a new generation. If it is still the same process, as after a suspend, it sends reminders to
//   the members that have not answered. A reminder is a receipt that carries the question.
// * If gateways forward the query, it also waits for the members of other pools (foreign_answers.h).
//
// An attacker can still: answer with a lie about itself, or not at all; ask, within its budget of events, what handlers
// answer. An answer of a member that was not asked, or a second one, is dropped and counted.
//
// Bound: kOpenMost queries of this node, with 24 bytes for each member that is asked; kSendingMost answers on their way
// from this node. When those are full, the oldest to the asker that has the most gives way.
#pragma once

#include "membership/parts/service.h"
#include "membership/spread/sender.h"
#include "services/events/events.h"
#include "services/events/foreign_answers.h"
#include "services/events/selection.h"

namespace quorumor {

class Payloads;

// The part of an answer that fits in a datagram. Text is cut between characters, so that it stays text.
Bytes truncate_answer(Bytes answer);

class Queries final : public Service {
 public:
  static constexpr ServiceCounter kCounters[] = {
      {"queries_sent", "Queries that this node asked."},
      {"answers_taken", "Answers to this node's queries."},
      {"answers_refused", "Answers that were late, repeated, or not asked for."},
  };
  static const ServiceDeclaration kDeclaration;
  static constexpr std::size_t kOpenMost = 16;
  static constexpr std::size_t kSendingMost = 64;
  static constexpr std::size_t kLargeMost = std::size_t{64} << 20;  // bytes of large answers to one query
  static constexpr unsigned kToldMost = 5;
  static constexpr Duration kAgain = 200ms, kAgainMost = 1s;  // after the first try, and after later ones; much later
                                                              // an eighth of the answer's age, if that is more

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesTable, ReadsContacts, ReadsNextEvent, ReadsLive, ReadsRing,
                                ReadsVerdicts, ReadsGeneration, ReadsAddresses, UsesOutputs>;

  explicit Queries(const ServiceHost& host);

  // The error that prevents the query, and then nothing has changed.
  std::optional<BroadcastError> ask(const Question& question);
  // This node's own answer to a query that it was told of. A payload over limits::kLargePayload cannot be fetched.
  void answer(const Delivery& query, AnswerStatus status, Bytes payload);
  // Verified replies from other pools to the query with this sequence. `news` has the pool, the member and the status.
  void take_foreign_answer(Sequence sequence, QueryNews news, Bytes answer);
  void take_roster(Sequence sequence, const ForeignAnswers::Gateway& from, const std::vector<std::string>& members);
  // An answer to a query of this node, or a receipt for one of this node's answers.
  MessageResult on_message(Member& from, const Endpoint& at, const Message& message) override;

  void on_timer() override;
  std::optional<Instant> next_deadline() const override;
  std::size_t open() const noexcept { return open_.size(); }        // at most kOpenMost
  std::size_t sending() const noexcept { return sending_.size(); }  // at most kSendingMost
  bool is_sending_to(const NodeId& asker) const noexcept;

 private:
  struct Asked {
    NodeId id{};
    std::optional<AnswerStatus> said;
    bool was_superseded = false;  // when the query began
    bool is_done() const noexcept { return said && *said != AnswerStatus::working; }
  };
  struct Fetch {
    NodeId from{};
    Manifest manifest{};
    QueryNews news{};  // with the cut answer
  };
  struct Open {
    std::uint64_t ticket = 0;
    Sequence sequence;
    Instant until;
    std::vector<Asked> asked;  // by id
    std::size_t left = 0;      // that are not done
    unsigned told = 0;         // how often the question went directly to those that had said nothing
    Instant tell_at = Instant::max();
    std::size_t large_left = 0;    // bytes of large answers that may still be reported
    std::vector<Fetch> fetches{};  // of members that count in `left`
    Instant fetch_at{};            // when their leases are renewed
    ForeignAnswers foreign{};
    Generation asked_in{}, told_in{};  // of this node; `told` starts again in each generation
    std::size_t next_reminded = 0;     // in `asked`
    bool is_done() const noexcept { return left == 0 && foreign.is_done(); }
    Asked* find(const NodeId& id) noexcept;
  };
  struct Sending {
    NodeId asker{};
    Generation generation;  // in which the asker asked
    Sequence query;
    AnswerStatus status = AnswerStatus::received;
    ByteVector payload;
    Instant until, due, since;
    bool is_truncated = false;
    std::optional<Manifest> manifest{};
    Duration pause = kAgain;
  };
  struct Reminder {
    Generation asked_in, sent_in;
  };
  bool take(const Member& from, const Message& answer, Bytes own_whole = {});
  void fetch(Open& query, const Fetch& answer);
  void on_payload(Open& query, const Manifest& manifest, const Payload& payload);
  void drop_replaced(Open& query);
  void end_finished();
  void tell_directly(Open& query);
  void remind(Open& query);
  void on_reminder(const Member& from, const Rumor& question);
  bool is_awaited(const Sending& answer, const Member& asker) const noexcept;
  void end(const Open& query);
  void on_receipt(const Member& from, const Message& receipt);
  bool send(Sending& answer);  // false: it is of no use any more
  void drop_one();

  Needs s_;
  OwnCounters<kCounters> counters_;
  Sender& sender_;
  Events& events_;
  Payloads& payloads_;
  std::vector<Open> open_;
  std::vector<Sending> sending_;             // oldest first
  PerMember<Gcra> knocks_{s_.table};         // of askers: what was sent to an address that is not proven
  PerMember<Reminder> reminders_{s_.table};  // the last one of each asker
};

}  // namespace quorumor
