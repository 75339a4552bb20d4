// The part of `Outbox` that refuses events, and reports that in `quorumor status` and `quorumor check`.
#include "base/duration_text.h"
#include "services/events/commands.h"
#include "services/events/outbox.h"
#include "services/payloads/swarm.h"

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include <string>
#include <vector>

namespace quorumor {
namespace {

std::string retry_text(Duration wait) {
  const Duration rounded = wait < 2s ? Duration{std::chrono::ceil<std::chrono::milliseconds>(wait)}
                                     : Duration{std::chrono::ceil<std::chrono::seconds>(wait)};
  return "try again in " + to_text(std::max<Duration>(rounded, 1ms));
}

boost::json::value outbox_json(const Services& services) {
  const Outbox& outbox = services.get<Outbox>();
  const auto problem = outbox.problem();
  if (!problem && outbox.size() == 0) return {};
  boost::json::object out;
  out["waiting"] = outbox.size();
  if (problem) out["problem"] = *problem;
  return out;
}

std::string outbox_line(const boost::json::value& section) {
  const boost::json::object* const fields = section.if_object();
  const boost::json::value* const waiting = fields != nullptr ? fields->if_contains("waiting") : nullptr;
  if (waiting == nullptr || !waiting->is_int64()) return {};
  const boost::json::value* const problem = fields->if_contains("problem");
  return std::to_string(waiting->get_int64()) + " wait in the outbox" +
         (problem != nullptr && problem->is_string() ? "; " + std::string(problem->get_string()) : "");
}

CheckResult outbox_check(const boost::json::value& section) {
  const bool has_problem = section.is_object() && section.get_object().contains("problem");
  return {"events", /*is_well=*/true, outbox_line(section), /*is_warning=*/has_problem};
}

std::vector<Gauge> outbox_gauges(const Services& services) {
  return {{"events_waiting", "User events that wait in this node's outbox.", services.get<Outbox>().size()}};
}

}  // namespace

const ServiceInterface& outbox_interface() {
  static const ServiceInterface offered{.gauges = outbox_gauges,
                                        .status = {{"outbox", outbox_json, "events", outbox_line, outbox_check}}};
  return offered;
}

// The time until the last record of `demand` leaves.
Duration Outbox::delay_of(const OutboxQueue::Demand& demand) const {
  const EventRates& rates = events_.rates;
  return std::max(
             {s_.now, pack_at_, rates.signatures_ready_at(demand.signatures), rates.bytes_ready_at(demand.bytes)}) -
         s_.now;
}

Fallible<void> Outbox::check(const UnsentEvent& event) const {
  const std::size_t size = bytes_of(event.payload).size();
  const auto error = events_.check(event.name, size, event.ttl, event.policy, event.zone);
  if (error && to_failure(*error).code != ErrorCode::busy) return to_failure(*error, size);
  if (!error && is_idle() && s_.now >= pack_at_) return success();

  const OutboxQueue::Demand demand = queue_.demand_with(event);
  if (events_.store.own_room() < demand.signatures) return fail(ErrorCode::busy, store_full_text());
  const std::size_t memory = demand.memory + (needs_manifest(event) ? std::max(size, PayloadMemory::kCostMin) : 0);
  if (memory > 0 && !payloads_.has_room(memory)) {
    const std::int64_t limit = PayloadSwarm::kSettings[0].read(s_.config) / 2;
    return fail(ErrorCode::busy, "with this one, this node's live payloads would exceed half of payload_memory (" +
                                     std::to_string(limit >> 20) + " MiB); " + retry_after_expiry(true) +
                                     ", use shorter TTLs, or raise the setting");
  }
  if (queue_.size() == OutboxQueue::kEventsMax) {
    return fail(ErrorCode::busy, "too many events: the outbox is full (" + std::to_string(OutboxQueue::kEventsMax) +
                                     " events); " + retry_text(next_departure() - s_.now));
  }
  const Duration delay = delay_of(demand);
  if (delay <= event.ttl) return success();
  const bool lacks_bytes = events_.rates.bytes_ready_at(demand.bytes) == s_.now + delay;
  const std::string limit = lacks_bytes
                                ? "a member without the role ops may send payloads of " + events_.rates.own_bytes_text()
                                : "this node may sign " + events_.rates.own_limit_text();
  return fail(ErrorCode::busy,
              "too many events: this one could not leave within its TTL, because " + limit + "; " +
                  retry_text(delay - event.ttl) + ", or use a longer TTL" +
                  (lacks_bytes ? "" : "; events of at most 512 bytes with the same TTL share a signature"));
}

Failure Outbox::refusal_of_query(BroadcastError error) const {
  if (error == BroadcastError::store_full) return fail(ErrorCode::busy, store_full_text());
  const Instant ready = events_.rates.signatures_ready_at(1, /*uses_reserve=*/!is_idle());
  return fail(ErrorCode::busy, "too many events and queries: this node may sign " + events_.rates.own_limit_text() +
                                   "; " + retry_text(ready - s_.now));
}

std::string Outbox::store_full_text() const {
  std::size_t events = queue_.size();
  if (const EventStore::Origin* const own = events_.store.origin(s_.id())) {
    for (const auto& [at, held] : own->events) events += held.count;
  }
  return "this node's share of the event store is full: it has room for " + std::to_string(events_.store.own_share()) +
         " live events or packs, and holds " + std::to_string(events) + " events; " + retry_after_expiry(false) +
         ", and use shorter TTLs";
}

// The store frees an event within a second of its end.
std::string Outbox::retry_after_expiry(bool needs_payload) const {
  std::optional<Instant> first;
  if (const EventStore::Origin* const own = events_.store.origin(s_.id())) {
    for (const auto& [at, held] : own->events) {
      if (held.until < first.value_or(Instant::max()) && (!needs_payload || large_payload_of(held.rumor())))
        first = held.until;
    }
  }
  return first ? retry_text(*first + 1s - s_.now) : "try again when some have ended";
}

std::optional<std::string> Outbox::problem() const {
  if (events_.store.own_room() == 0) return store_full_text();
  if (s_.now >= refusal_shown_until_) return std::nullopt;
  const auto age = std::chrono::floor<std::chrono::seconds>(s_.now - (refusal_shown_until_ - kRefusalShown));
  return "an event was refused " + to_text(Duration{age}) + " ago: " + refusal_;
}

}  // namespace quorumor
