// The commands that make this node dial, and the reads of their results.
#pragma once

#include "services/keys/keys.h"
#include "services/operations/operation.h"
#include "services/sync/session_log.h"

namespace quorumor {

// Adds addresses through which this node tries to join.
struct AddSeeds {
  std::span<const Endpoint> endpoints;
  void apply(const Services& services) const;
};

// Replaces the seeds that come from DNS: `endpoints` is what all names resolve to now, with a fair share for each
// name; `news` is the newly found addresses (node/io/dns/seed_resolver.h).
struct SetNamedSeeds {
  std::span<const Endpoint> endpoints, news;
  void apply(const Services& services) const;
};

// Why no sync with a member has begun.
enum class NoSync : std::uint8_t { ending, not_joined, itself, unknown, evicted, no_address, busy };
const char* to_string(NoSync why) noexcept;  // one phrase for a person

// Begins a sync with this member, however recent the last one. ReadSyncs reports it under `stream` once it is over.
struct BeginSync {
  NodeId member;
  StreamId& stream;
  std::optional<NoSync> apply(const Services& services) const;
};

// Replaces this node's chain of epochs by an unrelated one, as after two separate bootstraps. `name` is the number by
// which `quorumor keys list` shows that chain. This node asks the members that have shown the chain, and takes it as
// soon as one shows it again.
struct AdoptChain {
  std::uint64_t name = 0;
  std::optional<KeysError> apply(const Services& services) const;
};

// The last joins and syncs, in order of their ends.
struct ReadSyncs {
  static const std::deque<SyncReport>& read(const Services& services);
};

// The seeds that answered the last time, each with the name of the live member that did.
struct ReadReachedSeeds {
  static std::vector<std::pair<Endpoint, std::string_view>> read(const Services& services);
};

Failure to_failure(NoSync error);

}  // namespace quorumor
