// Turns a pack (event_pack.h) whose turn has come into single events. A pack waits in the inbox as one item, and is
// split only when its sender's window has room. So a slow application costs no memory for each waiting event.
#pragma once

#include "services/events/cosigned_events.h"

#include <vector>

namespace quorumor {

// Records the pack's positions and gives it to the inbox, without the events that an earlier process has delivered.
// Events that need further signers go to `cosigned` instead. Requires: the pack is held, complete and judged.
void take_pack(const Delivery& pack, EventRange range, Deliveries& deliveries, CosignedEvents& cosigned,
               EventGate& gate);
// Passes the events at the positions of `parts` through the gate.
void split_pack(const Delivery& pack, const std::vector<EventRange>& parts, EventGate& gate);

}  // namespace quorumor
