// The optional part of what the table holds of a member, beside its records and its state: the accusations of it, a
// newer credential that it has not used yet, and how far its events have come. Most members have none. The table owns
// this part because it changes with the records: a new core drops accusations, lets the credential come into force, and
// resets the marks of events. Everything else about a member is kept by the class that uses it (per_member.h).
#pragma once

#include "base/lazy.h"
#include "membership/table/evidence.h"
#include "membership/table/held.h"

#include <memory>

namespace quorumor {

// How far the events of the held core's generation have come.
struct EventsTaken {
  Sequence noticed;  // missing events below it have been noticed (services/events/event_gaps.h)
  Sequence shown;    // the same, but only as far as signed events show: a statement of the origin does not count

  // Events below `next` are neither asked for nor waited for. A sync brings those that are still live.
  void begin(Sequence next) noexcept { noticed = shown = next; }
};

struct Dossier {
  Lazy<Evidence> evidence;                  // beside the held core
  std::unique_ptr<HeldCredential> renewal;  // newer than the one in force, which it waits to replace (renewal.h)
  Lazy<EventsTaken> events;                 // once one was taken, or a later core names another next event
};

}  // namespace quorumor
