// The commands by which an operator brings records of the authority.
#pragma once

#include "membership/parts/results/authority_errors.h"
#include "services/operations/operation.h"
#include "wire/records.h"

namespace quorumor {

// Begins the error message if an order of the authority cannot be written (OperationInfo::without_disk).
inline constexpr const char* kInForce =
    "it is in force and is told to others, but a restart of this node would forget it";

// Applies, stores and spreads an order (content || signature; wire/verdict_kinds.h). For a closure, `kind` is also
// `revocation`. The order is valid whatever the disk does, so a driver may send it during the write, but must not
// confirm it to the operator before. An order that this node already held is spread again. If the write fails, the
// order is in force all the same; it is written and spread as soon as possible.
struct PublishOrder {
  RumorKind kind;
  Bytes record;
  std::optional<VerdictError> apply(const Services& services) const;
};

// Endorsements of standby authorities of this cluster, in any order: each is held, stored and spread like a verdict.
// Records signed by these standbys are accepted afterwards.
struct Endorse {
  std::span<const ByteVector> records;
  std::optional<VerdictError> apply(const Services& services) const;
};

Failure to_failure(VerdictError error);

}  // namespace quorumor
