// Verifies the event, query or quorum event in an envelope. A *statement* is one signer's record of the event, and B is
// the number of liars that this node assumes in the other pool (ForeignPool::liars).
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

// Removes the skipped statements from the envelope.
Result<ForwardedEvent, EnvelopeFault> open_envelope(TrustedPools& pools, Envelope& envelope, WallTime now);

// Identifies a query or an event across all pools, by its pool, origin and position.
Digest query_digest(PoolTag pool, const EventKey& key) noexcept;
// Identifies a quorum event by its pool, name and payload, whoever has signed it.
Digest quorum_content_digest(PoolTag pool, const EventHeader& event) noexcept;

}  // namespace quorumor
