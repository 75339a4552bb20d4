#include "services/events/outbox_queue.h"

#include "services/events/event_pack.h"
#include "services/events/event_rates.h"
#include "services/events/zoned_event.h"
#include "services/payloads/payload_memory.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

namespace quorumor {
namespace {

bool may_be_packed(const UnsentEvent& event) noexcept {
  return event.policy == EventPolicy::origin_signed && !needs_manifest(event);
}

std::string_view section_name(const UnsentEvent& event) noexcept {
  return event.zone.empty() ? std::string_view(event.name) : kZonedName;
}

// What the event adds to the large payload of its batch.
std::size_t bytes_in_batch(const UnsentEvent& event, bool is_new_name) noexcept {
  const std::size_t size = bytes_of(event.payload).size();
  if (needs_manifest(event)) return size;
  const std::size_t zoning = event.zone.empty() ? 0 : limits::kEventPayload - ZonedEvent{event.zone, event.name}.room();
  return packed_size(section_name(event).size(), zoning + size, is_new_name);
}

std::size_t pack_memory(std::size_t bytes, std::size_t events) noexcept {
  return events > 1 ? std::max(bytes, PayloadMemory::kCostMin) : 0;
}

}  // namespace

bool needs_manifest(const UnsentEvent& event) noexcept {
  const std::size_t room = event.zone.empty() ? limits::kEventPayload : ZonedEvent{event.zone, event.name}.room();
  return bytes_of(event.payload).size() > room;
}

std::size_t OutboxQueue::Batch::cost() const noexcept {
  const bool is_inline = events.size() == 1 && !needs_manifest(events.front().event);
  return is_inline ? 0 : EventRates::cost_of(bytes, events.size());
}

bool OutboxQueue::joins_last(const UnsentEvent& event) const {
  if (batches_.empty() || !may_be_packed(event)) return false;
  const Batch& last = batches_.back();
  const UnsentEvent& first = last.events.front().event;
  return may_be_packed(first) && first.ttl == event.ttl && last.events.size() < kPackEventsMax &&
         last.bytes + bytes_in_batch(event, !last.names.contains(section_name(event))) <= kPackBytesMax;
}

OutboxQueue::Demand OutboxQueue::demand_with(const UnsentEvent& event) const {
  if (!joins_last(event))
    return {batches_.size() + 1, cost_ + (needs_manifest(event) ? bytes_of(event.payload).size() : 0), memory_};
  const Batch& last = batches_.back();
  const std::size_t bytes = last.bytes + bytes_in_batch(event, !last.names.contains(section_name(event)));
  const std::size_t events = last.events.size();
  return {batches_.size(), cost_ - last.cost() + EventRates::cost_of(bytes, events + 1),
          memory_ - pack_memory(last.bytes, events) + pack_memory(bytes, events + 1)};
}

void OutboxQueue::count(const Batch& batch, bool is_added) noexcept {
  const auto change = [is_added](std::size_t& total, std::size_t part) {
    total = is_added ? total + part : total - part;
  };
  change(size_, batch.events.size());
  change(cost_, batch.cost());
  change(memory_, pack_memory(batch.bytes, batch.events.size()));
}

void OutboxQueue::push(Waiting waiting) {
  if (joins_last(waiting.event)) {
    count(batches_.back(), /*is_added=*/false);
  } else {
    batches_.emplace_back();
  }
  Batch& last = batches_.back();
  last.bytes += bytes_in_batch(waiting.event, last.names.emplace(section_name(waiting.event)).second);
  last.events.push_back(std::move(waiting));
  count(last, /*is_added=*/true);
}

OutboxQueue::Batch OutboxQueue::pop() {
  Batch out = std::move(batches_.front());
  batches_.pop_front();
  count(out, /*is_added=*/false);
  return out;
}

// The batch keeps its bytes and names, which are upper bounds.
std::vector<OutboxQueue::Waiting> OutboxQueue::pop_expired(Instant now) {
  Batch& first = batches_.front();
  const auto live = std::ranges::find_if(first.events, [now](const Waiting& one) { return one.until > now; });
  if (live == first.events.end()) return pop().events;
  count(first, /*is_added=*/false);
  std::vector<Waiting> out(std::make_move_iterator(first.events.begin()), std::make_move_iterator(live));
  first.events.erase(first.events.begin(), live);
  count(first, /*is_added=*/true);
  return out;
}

}  // namespace quorumor
