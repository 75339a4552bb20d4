// Holds back an event whose payload is a manifest until the payload service has fetched the payload. The event itself
// is stored and passed on at once, so all members fetch at the same time. It is recorded as delivered only with its
// payload: after a restart, a sync brings it again and the fetch starts over.
//
// Every member that takes an event fetches its payload, also if it has delivered the event before a restart, or is not
// in the event's zone. So a payload has as many holders as a small event, and survives the same failures.
//
// Only events of the store wait here, so the store's limits apply. A download begins only within its origin's share of
// bytes (event_rates.h).
#pragma once

#include "services/events/event_rates.h"
#include "services/events/event_store.h"
#include "services/payloads/payloads.h"

#include <map>
#include <set>

namespace quorumor {

class LargeEvents {
 public:
  static constexpr Duration kRecheckEvery = 2s;      // for events that have ended, and fetches that had no room
  static constexpr Duration kKeptWhileWaiting = 4s;  // a payload whose event only waits for its turn, from each use

  // `on_ready` gets a waiting event when its payload may be there, and calls `complete` again. It also gets a waiting
  // event that has ended, once.
  LargeEvents(const Needs<ReadsClock, ReadsSelf>& needs, Payloads& payloads, const EventStore& store, EventRates& rates,
              std::function<void(const EventKey&)> on_ready);
  LargeEvents(const LargeEvents&) = delete;  // the payload service refers to this object
  LargeEvents& operator=(const LargeEvents&) = delete;

  // Gives a delivery of the store its payload. False if the payload is missing: then it is fetched, and the event
  // waits. An event for another zone does not wait for its payload.
  bool complete(Delivery& delivery);
  // The same for any payload that the delivery depends on. Null while it is missing.
  Payload await(const Delivery& delivery, const Manifest& manifest);
  // When the downloads of the origin's waiting events have last changed; zero if they have not.
  Instant progressed_at(const NodeId& origin) const;
  void on_timer();
  std::optional<Instant> next_deadline() const { return waiting_.empty() ? std::nullopt : std::optional(recheck_at_); }

 private:
  struct Progress {
    std::size_t bytes = 0;
    Instant at{};
  };

  void on_payload(const Digest& root);
  void note_progress();

  Needs<ReadsClock, ReadsSelf> s_;
  Payloads& payloads_;
  const EventStore& store_;
  EventRates& rates_;
  std::function<void(const EventKey&)> on_ready_;
  std::set<std::pair<Digest, EventKey>> waiting_;  // by the payload's root
  std::map<NodeId, Progress> progress_;            // of the origins in `waiting_`, at the last recheck
  Instant recheck_at_;
};

}  // namespace quorumor
