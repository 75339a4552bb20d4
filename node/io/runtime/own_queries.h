// Questions that nodes answer themselves, without a handler: queries (services/events/queries.h) with names of the
// nodes' own (event_name.h). Every member may ask them; so an answer holds nothing that members need not know of one
// another.
#pragma once

#include "node/core/core.h"

#include <string>

namespace quorumor {

// How long a round trip from the member that is asked to another takes. Payload: the other's name or id. Answer: the
// mean in microseconds, as decimal digits. It is the word of the member that answers, and nobody else can check it.
inline constexpr std::string_view kRoundTripQuery = "quorumor.rtt";

struct OwnAnswer {
  AnswerStatus status = AnswerStatus::received;  // a question that this release does not know
  std::string text;                              // for `failed`: why, for people
};

// Requires: a query of the nodes' own.
OwnAnswer answer_own_query(const NodeCore& core, const Event& query);

}  // namespace quorumor
