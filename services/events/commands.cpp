#include "services/events/commands.h"

#include "base/wording.h"
#include "services/events/queries.h"

namespace quorumor {

std::optional<BroadcastError> BroadcastEvent::check(const Services& services) const {
  return services.get<Events>().check(name, bytes_of(payload).size(), ttl, policy, zone);
}

std::optional<BroadcastError> BroadcastEvent::apply(const Services& services) const {
  const auto error = check(services);
  if (!error) services.get<Events>().broadcast_payload(name, payload, ttl, policy, zone);
  return error;
}

std::optional<BroadcastError> AskQuery::apply(const Services& services) const {
  return services.get<Queries>().ask(question);
}

void AnswerQuery::apply(const Services& services) const { services.get<Queries>().answer(query, status, payload); }

Failure to_failure(BroadcastError error) {
  const std::string text = to_string(error);
  switch (error) {
    case BroadcastError::no_ring:
    case BroadcastError::not_joined:
      return fail(ErrorCode::not_joined,
                  Wording(text, "this node has not joined a cluster yet; call wait_joined first"));
    case BroadcastError::bad_name:
    case BroadcastError::too_large:
    case BroadcastError::bad_ttl: return fail(ErrorCode::invalid, text);
    case BroadcastError::ending: return fail(ErrorCode::closed, text);
    case BroadcastError::no_quorum: return fail(ErrorCode::unavailable, text);
    case BroadcastError::too_many:
    case BroadcastError::too_fast:
    case BroadcastError::store_full:
    case BroadcastError::payloads_full: return fail(ErrorCode::busy, text);
    case BroadcastError::bad_zone: break;
  }
  return fail(text);
}

Failure to_failure(BroadcastError error, std::size_t payload) {
  Failure out = to_failure(error);
  if (error == BroadcastError::too_large) out.message += "; this one has " + std::to_string(payload);
  return out;
}

}  // namespace quorumor
