#include "services/events/unpacking.h"

#include "services/events/event_pack.h"

#include <map>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

// A malformed pack has no events. Only its origin can have made it so.
std::vector<PackedEvent> events_in(const Delivery& pack) {
  return open_pack(pack.payload, bytes_of(pack.large)).value_or(std::vector<PackedEvent>());
}

}  // namespace

void take_pack(const Delivery& pack, EventRange range, Deliveries& deliveries, CosignedEvents& cosigned,
               EventGate& gate) {
  std::map<Sequence, Delivery> statements;
  if (gate.access.rules().has_signers()) {
    for (const PackedEvent& packed : events_in(pack)) {
      Delivery event = unpacked(pack, packed);
      if (cosigned.needs_others(event)) statements.emplace(event.sequence, std::move(event));
    }
  }
  DeliveryRecord record{.positions = {{pack.id, range.first}}};
  for (std::uint64_t offset = 0; offset <= range.last.sequence.value - range.first.sequence.value; ++offset) {
    const EventPosition at{range.first.generation, Sequence{range.first.sequence.value + offset}};
    if (deliveries.has(pack.id, at)) {
      statements.erase(at.sequence);
    } else if (!statements.contains(at.sequence)) {
      if (record.packed.empty() || record.packed.back().last.sequence.next() != at.sequence)
        record.packed.push_back({at, at});
      record.packed.back().last = at;
    }
  }
  for (const EventRange& part : record.packed) deliveries.add(pack.id, part);
  if (!record.packed.empty()) gate.inbox.add_event(pack, std::move(record));
  for (auto& [sequence, event] : statements) cosigned.take_packed({pack.id, range.first}, std::move(event));
}

void split_pack(const Delivery& pack, const std::vector<EventRange>& parts, EventGate& gate) {
  auto part = parts.begin();
  for (const PackedEvent& packed : events_in(pack)) {
    const Sequence sequence{pack.sequence.value + packed.index};
    while (part != parts.end() && part->last.sequence < sequence) ++part;
    if (part != parts.end() && part->first.sequence <= sequence) gate.deliver(unpacked(pack, packed));
  }
}

}  // namespace quorumor
