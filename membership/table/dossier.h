// The optional part of what the table holds of a member, beside its records and its state: the accusations of it, a
// newer credential that it has not used yet, and which of its events were taken. Most members have none. The table owns
// this part because it changes with the records: a new core drops accusations, lets the credential come into force, and
// begins the window of events. Everything else about a member is kept by the class that uses it (per_member.h).
#pragma once

#include "base/lazy.h"
#include "membership/table/event_window.h"
#include "membership/table/evidence.h"
#include "membership/table/held.h"

#include <memory>

namespace quorumor {

struct EventsTaken {
  EventWindow window;  // of the held core's generation
  Sequence noticed;    // missing events below it have been noticed (events/event_gaps.h)
  Sequence shown;      // the same, but only as far as signed events show: a statement of the origin does not count
  Sequence told;       // the next to deliver to the application (events/event_sequencer.h)

  // Sequences below `other`'s next are treated as delivered: they predate this reader, or the next sync brings them.
  void begin(EventWindow other) noexcept {
    window = std::move(other);
    noticed = shown = told = window.next();
  }
  // The process began while this reader was there, so none of its events is history, although its first claim that came
  // here names a later one. Nothing is asked for: perhaps they have ended.
  void take_all() noexcept { window = EventWindow(Sequence{1}); }
};

struct Dossier {
  Lazy<Evidence> evidence;                  // beside the held core
  std::unique_ptr<HeldCredential> renewal;  // newer than the one in force, which it waits to replace (renewal.h)
  Lazy<EventsTaken> events;                 // once one was taken, or a later core names another next event
};

}  // namespace quorumor
