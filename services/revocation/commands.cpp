#include "services/revocation/commands.h"

#include "services/revocation/revocations.h"

namespace quorumor {

// The operator may go once the command has ended, so the record must not be lost if this process ends first.
std::optional<VerdictError> PublishOrder::apply(const Services& services) const {
  const auto error = services.get<Revocations>().command(kind, record);
  if (!error) services.get<Revocations>().persist(/*before_sending=*/true);
  return error;
}

std::optional<VerdictError> Endorse::apply(const Services& services) const {
  const auto error = services.get<Revocations>().endorse(records);
  if (!error) services.get<Revocations>().persist(/*before_sending=*/true);
  return error;
}

Failure to_failure(VerdictError error) {
  const std::string text = to_string(error);
  switch (error) {
    case VerdictError::ending: return fail(ErrorCode::closed, text);
    case VerdictError::malformed:
    case VerdictError::wrong_signature:
    case VerdictError::own:
    case VerdictError::full: break;
  }
  return fail(text);
}

}  // namespace quorumor
