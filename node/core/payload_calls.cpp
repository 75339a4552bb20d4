// The core's calls for messages and large payloads.
#include "node/core/impl.h"

namespace quorumor {

Fallible<std::span<const Output>> NodeCore::send(Instant, const DirectMessage&) { return fail("no such service"); }
std::vector<PayloadView> NodeCore::payloads() const { return {}; }
Payload NodeCore::payload(const Digest&) const { return {}; }

}  // namespace quorumor
