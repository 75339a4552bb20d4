// A signatory is a member that has signed an event, a query or a message. These values travel with the data through
// every queue, so that Access can judge it again later (access.h).
#pragma once

#include "crypto/identity/credential.h"
#include "membership/parts/output.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace quorumor {

// Identifies the credential under which something was signed.
struct SignedUnder {
  NodeId id{};
  std::optional<PublicKey> key{};  // empty if it is not known
  Serial serial{};                 // 0 if it is not known, so that every revocation and renewal of the id applies
  PublicKey authority{};           // of the signer's pool, when this node verified it. Two terms can have one number.
  std::optional<Admitted> admitted{};
  bool is_counted = true;  // false for a signer of a quorum event that was not drawn for the quorum
  friend bool operator==(const SignedUnder&, const SignedUnder&) = default;
};

struct Signatory {
  Principal rights{};
  SignedUnder under{};
};

// The Event::detail of an event, a query or a message.
struct Signatures {
  std::vector<SignedUnder> of_senders{};  // one for each of Event::senders
  std::size_t needed = 1;                 // for a quorum event, how many counted ones must remain
  std::size_t counted() const noexcept {
    return static_cast<std::size_t>(std::ranges::count(of_senders, true, &SignedUnder::is_counted));
  }
  friend bool operator==(const Signatures&, const Signatures&) = default;
};

// nullptr for notices, and for the runs that release 0.5 or an earlier one has stored.
inline const Signatures* signatures_of(const Event& event) noexcept { return std::any_cast<Signatures>(&event.detail); }
inline Signatures* signatures_of(Event& event) noexcept { return std::any_cast<Signatures>(&event.detail); }

// Makes this member the event's only sender.
inline void set_sender(Event& event, Signatory sender) {
  event.senders.clear();
  event.senders.push_back(std::move(sender.rights));
  event.detail = Signatures{{sender.under}};
}

}  // namespace quorumor
