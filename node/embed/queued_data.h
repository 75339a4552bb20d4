// A member's data that waits in a mailbox (mailbox.h) or a backlog (report_backlog.h), with all that is needed to judge
// it again.
#pragma once

#include "services/access/signatory.h"
#include "services/calls/served_call.h"

#include <functional>
#include <memory>
#include <optional>

namespace quorumor {

class Services;

struct QueuedData {
  Delivery event{};                  // without its payload
  std::optional<Signatory> owner{};  // of state and checks; empty if the node no longer listed it
  bool is_reviewed = false;
  bool is_dropped = false;       // by a review
  bool is_below_quorum = false;  // the review has failed only because k has risen
  // These three are only for a call.
  std::shared_ptr<ServedCall> served{};
  std::function<bool()> has_expired{};
  bool is_skipped = false;  // because it was withdrawn

  bool must_wait() const noexcept { return served && served->must_wait(); }
  bool is_withdrawn() const { return served && (served->is_withdrawn() || has_expired()); }

  // Null if the event is not a member's event, query, call, message, state or checks.
  static std::shared_ptr<QueuedData> of(const Delivery& given, const Services& services);
  // Removes what the senders have lost the right to. False if nothing remains.
  bool review(const Services& services);
};

}  // namespace quorumor
