// What events, queries and messages ask of the federation service (services/federation), which lies above them.
#pragma once

#include "services/events/event_store.h"
#include "services/events/foreign_answers.h"
#include "services/events/selection.h"

namespace quorumor {

// The name of a direct message with an answer for another pool.
inline constexpr std::string_view kForwardedAnswerName = "quorumor.answer";

class Forwarding {
 public:
  // An event or a query of this pool is about to be delivered. `statements`: its key, or those of all its signers,
  // drawn or not.
  virtual void on_local_event(const Delivery& event, std::span<const EventKey> statements) = 0;
  // A further statement of a quorum event that was delivered.
  virtual void on_late_statement(const EventKey& statement) = 0;
  // The store holds an event again that an earlier process of this node has delivered.
  virtual void on_held_again(const EventHeader& event) = 0;
  // As LargeEvents::complete, for the payload of an event that this one carries.
  virtual bool complete_carrier(Delivery& delivery) = 0;
  // One member's event with a reserved name.
  virtual void on_reserved_event(const Delivery& event) = 0;

  // This node asks a query. Returns what it must wait for from other pools.
  virtual ForeignAnswers on_ask(const Question& question, Sequence sequence) = 0;
  // This node's final answer to a query of another pool.
  virtual void answer_foreign(const Delivery& query, AnswerStatus status, Bytes payload) = 0;
  virtual void on_answer_message(const Payload& message) = 0;

 protected:
  ~Forwarding() = default;
};

}  // namespace quorumor
