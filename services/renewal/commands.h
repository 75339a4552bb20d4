// What the driver can ask of the renewal service (renewals.h): to take renewed credentials, and which one expires
// first.
#pragma once

#include "crypto/identity/credential.h"
#include "membership/parts/results/authority_errors.h"
#include "services/operations/operation.h"

namespace quorumor {

// Replaces this node's credential by a newer one without a restart: the same id and key, a higher serial. Requires: the
// caller has written it to disk.
struct RenewCredential {
  const SignedCredential& credential;
  std::optional<RenewError> apply(const Services& services) const;
};

// Stores renewed credentials of any members, and spreads them (renewals.h). Skips those that are stale, revoked or not
// valid now. Requires: the caller has verified their signatures.
struct TakeRenewals {
  std::span<const Bytes> credentials;
  void apply(const Services& services) const;
};

// The member whose credential expires first, this node included. Members that have left or are evicted do not count.
struct EarliestExpiry {
  std::string name;
  WallTime not_after;
};
struct ReadEarliestExpiry {
  static EarliestExpiry read(const Services& services);
};

Failure to_failure(RenewError error);

}  // namespace quorumor
