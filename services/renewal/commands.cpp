#include "services/renewal/commands.h"

#include "services/renewal/courier.h"

namespace quorumor {

// `OwnRenewal` switches this node to a new credential. `by_order` is for one that the operator gives, not a member.
std::optional<RenewError> RenewCredential::apply(const Services& services) const {
  return services.get<OwnRenewal>().by_order(credential);
}

void TakeRenewals::apply(const Services& services) const { services.get<Renewals>().take_verified(credentials); }

EarliestExpiry ReadEarliestExpiry::read(const Services& services) {
  const RenewalCourier& courier = services.get<RenewalCourier>();
  const Member& first = courier.first_to_expire();
  return {std::string(first.credential->credential.name), courier.expiry_of(first)};
}

// `ending` means that this node is silenced until it restarts. Every other error is a fault of the given credential.
Failure to_failure(RenewError error) {
  return fail(error == RenewError::ending ? ErrorCode::closed : ErrorCode::failed, to_string(error));
}

}  // namespace quorumor
