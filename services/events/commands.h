// The commands that send events, queries and answers.
#pragma once

#include "services/events/selection.h"
#include "services/operations/operation.h"

namespace quorumor {

// Sends an event at once, without the outbox's queue, to the application of every member, its own included. With
// EventPolicy::corroborated it is delivered once a quorum has sent the same name and payload (quorum_events.h). With
// `zone`, only the members of that zone deliver it.
struct BroadcastEvent {
  std::string_view name;
  Payload payload{};
  std::chrono::milliseconds ttl{};
  EventPolicy policy = EventPolicy::origin_signed;
  std::string_view zone{};

  std::optional<BroadcastError> check(const Services& services) const;
  std::optional<BroadcastError> apply(const Services& services) const;
};

// Asks members (queries.h). Answers arrive as QueryNews, perhaps in this very call.
struct AskQuery {
  const Question& question;
  std::optional<BroadcastError> apply(const Services& services) const;
};

// This node's answer to a query that was delivered to it. The first status is `received` if no handler will answer, or
// `working` if one has begun. After `working` comes `answered` or `failed`. The asker gets the first limits::kAnswer
// bytes, and may fetch up to limits::kLargePayload.
struct AnswerQuery {
  const Delivery& query;
  AnswerStatus status;
  Bytes payload{};
  void apply(const Services& services) const;
};

Failure to_failure(BroadcastError error);
Failure to_failure(BroadcastError error, std::size_t payload);  // names the size of a payload that is too large

}  // namespace quorumor
