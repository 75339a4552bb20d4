#include "services/revocation/commands.h"

#include "services/revocation/revocations.h"

namespace quorumor {

// The operator may go once the command has ended, so the record must not be lost if this process ends first.
std::optional<VerdictError> PublishOrder::apply(const Services& services) const {
  const auto error = services.get<Revocations>().command(kind, record);
  if (!error) services.get<Revocations>().persist(true);
  return error;
}

std::optional<VerdictError> Endorse::apply(const Services& services) const {
  const auto error = services.get<Revocations>().endorse(records);
  if (!error) services.get<Revocations>().persist(true);
  return error;
}

}  // namespace quorumor
