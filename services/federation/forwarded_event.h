// Checks that an envelope holds an event, a query or a quorum event that its signers have sent.
//
// * A statement counts only within its own TTL, so a gateway cannot prolong it. Other statements are skipped, so a
//   signer cannot spoil a quorum with a short TTL.
// * The statements of a quorum event must have the same name and payload, and different signers. The receiver cannot
//   check the other pool's draw of signers, so it requires more than that pool's B. Each use of an invitation
//   counts once, because all credentials that a keymaster signs for it have the same id.
// * The checks stop at the first failure. So their cost is bounded by the number of genuine signers.
#pragma once

#include "services/events/event_store.h"
#include "services/federation/trusted_pools.h"

namespace quorumor {

struct ForwardedEvent {
  struct Statement {
    EventHeader event{};
    Credential signer{};
  };
  std::vector<Statement> statements{};  // ascending by signer; at least one

  const EventHeader& header() const noexcept { return statements.front().event; }
};

enum class EnvelopeFault : std::uint8_t { unaccepted, expired, invalid };

// Removes the skipped statements from the envelope. `believes` skips the signatures, for an ablation.
Result<ForwardedEvent, EnvelopeFault> open_envelope(TrustedPools& pools, Envelope& envelope, WallTime now,
                                                    bool believes = false);

// Names a query in all pools.
Digest query_digest(PoolTag pool, const EventKey& key) noexcept;
// Names the name and payload of a quorum event.
Digest agreed_digest(PoolTag pool, const EventHeader& event) noexcept;

}  // namespace quorumor
