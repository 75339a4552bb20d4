#include "services/events/commands.h"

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

}  // namespace quorumor
