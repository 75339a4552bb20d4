// Keeps a member's events in order across its restart. Sequences show a gap only within one process (event_gaps.h), so
// the first events of a new process could overtake the last events of the former one.
//
// Rules:
// * For kWait after this node has learnt of a restart, each event of that member waits for its predecessor.
// * The predecessor of the new process's first event is the former process's last event, which a leave names. After a
//   crash it is unknown, so the first event waits until kWait is over.
// * The first event does not wait if the former process left over kWait ago. Its missing events are late by then.
//   After a death it always waits, because this node may only have been cut off.
//
// An attacker can still: delay its own events.
#pragma once

#include "membership/parts/service.h"
#include "membership/table/per_member.h"
#include "services/events/event_store.h"

namespace quorumor {

class Restarts final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr Duration kWait = 2s;

  explicit Restarts(const ServiceHost& host) : s_(host) {}

  // Requires: the member still has the core of its former process.
  void on_restart(const Member& member) override;
  // Empty for the first event of a process, unless the former process may have events outstanding.
  std::optional<EventPosition> predecessor_of(const EventKey& key) const;
  // Until then, a missing predecessor of this event may still be on its way.
  Instant history_known_at(const EventKey& key) const;

 private:
  struct Restart {
    Instant until;
    EventPosition last;  // of the former process; sequence 0 if no event of it is outstanding
  };
  Restart latest_of(const NodeId& id) const;
  Sequence last_outstanding(const Member& member) const;

  Needs<ReadsClock, ReadsTable> s_;
  PerMember<Restart> restarts_{s_.table};
};

}  // namespace quorumor
