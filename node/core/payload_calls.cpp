// The core's calls for messages and large payloads.
#include "node/core/impl.h"
#include "services/messages/messages.h"
#include "services/payloads/payloads.h"

namespace quorumor {

Fallible<std::span<const Output>> NodeCore::send(Instant now, const DirectMessage& message) {
  impl_->begin(now);
  BOOST_OUTCOME_TRYV(impl_->state.services.get<Messages>().send(message));
  return impl_->end();
}

std::vector<PayloadView> NodeCore::payloads() const { return impl_->state.services.get<Payloads>().views(); }
Payload NodeCore::payload(const Digest& root) const { return impl_->state.services.get<Payloads>().find(root); }

}  // namespace quorumor
