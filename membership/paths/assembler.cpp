#include "membership/paths/assembler.h"

#include <algorithm>

namespace quorumor {

Assembler::Slot& Assembler::slot_for(const NodeId& sender, const Endpoint& from, const path::Part& part) {
  Slot *oldest = nullptr, *oldest_of_sender = nullptr;
  std::size_t of_sender = 0;
  for (Slot& slot : slots_) {
    if (oldest == nullptr || slot.arrival_order < oldest->arrival_order) oldest = &slot;
    if (slot.missing == 0 || slot.sender != sender) continue;
    if (slot.from == from && slot.number == part.number && slot.total == part.total) return slot;
    if (oldest_of_sender == nullptr || slot.arrival_order < oldest_of_sender->arrival_order) oldest_of_sender = &slot;
    ++of_sender;
  }
  Slot* slot = of_sender == kSlotsPerSenderMax ? oldest_of_sender : oldest;
  if (slot == nullptr || (of_sender < kSlotsPerSenderMax && slot->missing != 0 && slots_.size() < kSlotsMax)) {
    slot = &slots_.emplace_back();
  }
  slot->sender = sender;
  slot->from = from;
  slot->number = part.number;
  slot->total = part.total;
  // Every part but the last has kPartSize bytes.
  const std::size_t parts = (part.total + path::kPartSize - 1) / path::kPartSize;
  slot->missing = (1U << parts) - 1;
  slot->arrival_order = ++datagrams_begun_;
  return *slot;
}

std::optional<Bytes> Assembler::add(const NodeId& sender, const Endpoint& from, const path::Part& part) {
  Slot& slot = slot_for(sender, from, part);
  std::ranges::copy(part.bytes, slot.bytes.begin() + part.index * path::kPartSize);
  slot.missing &= ~(1U << part.index);
  if (slot.missing != 0) return std::nullopt;
  slot.arrival_order = 0;
  return Bytes(slot.bytes).first(slot.total);
}

}  // namespace quorumor
