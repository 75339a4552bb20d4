// The core's calls for large payloads.
#include "node/core/impl.h"
#include "services/payloads/payloads.h"

namespace quorumor {

std::vector<PayloadView> NodeCore::payloads() const { return impl_->state.services.get<Payloads>().views(); }
Payload NodeCore::payload(const Digest& root) const { return impl_->state.services.get<Payloads>().find(root); }

}  // namespace quorumor
