// A signatory is a member that has signed an event, a query or a message. These values travel with the data through
// every queue, so that Access can judge it again later (access.h).
#pragma once

#include "crypto/identity/credential.h"
#include "membership/parts/results/output.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace quorumor {

struct Signatory {
  Principal rights{};
  SignedUnder under{};
};

// nullptr for state and checks, and for events that releases up to 0.5 have stored for their handlers.
inline const Signatures* signatures_of(const Delivery& event) noexcept {
  return std::get_if<Signatures>(&event.detail);
}
inline Signatures* signatures_of(Delivery& event) noexcept { return std::get_if<Signatures>(&event.detail); }

// Makes this member the event's only sender.
inline void set_sender(Delivery& event, Signatory sender) {
  event.senders.clear();
  event.senders.push_back(std::move(sender.rights));
  event.detail = Signatures{{sender.under}};
}

}  // namespace quorumor
