// Replaces a node's checks of authenticity with ones that accept everything, to measure what those checks prevent.
// The product contains no such code: it only lets the owner of a core supply the checking function.
#pragma once

#include "membership/parts/service.h"
#include "services/federation/federation.h"
#include "services/payloads/swarm.h"

namespace quorumor::sim {

inline void believe_any_chunk(const Services& services) {
  services.get<PayloadSwarm>().set_chunk_check([](const auto& /*content*/, const auto& /*chunk*/) { return true; });
}

inline void believe_any_forwarded_record(TrustedPools& pools) {
  pools.set_signature_check([](const auto& /*pool*/, const auto& /*signer*/, const auto& /*record*/) { return true; });
}

}  // namespace quorumor::sim
