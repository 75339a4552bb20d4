#include "services/events/outbox.h"

#include "services/events/event_pack.h"
#include "services/events/zoned_event.h"

#include <limits>
#include <utility>

namespace quorumor {
namespace {

// A node starts without a damaged file, because the file holds no promise to other members.
bool may_replace_outbox(const ClusterId& /*cluster*/, Bytes content) { return !is_later_outbox(content); }

// The manifest of the large payload that belongs to an application's event.
std::optional<Manifest> application_manifest(const EventHeader& event, Bytes payload) {
  if (const auto pack = pack_head_of(event, payload)) return pack->manifest;
  if (event.name == kZonedName) {
    const auto zoned = decode_zoned_event(payload);
    return zoned ? zoned->manifest : std::nullopt;
  }
  return event.is_large && !is_own_name(event.name) ? decode_manifest(payload) : std::nullopt;
}

// Frames already state the numbers of a signed record, so members would soon report its events as missed.
constexpr std::chrono::milliseconds kWriteWaitMax = 1s;

// How much longer these records may wait for the disk. Requires: there is one.
std::chrono::milliseconds write_wait_left(const std::vector<Events::Signed>& records, WallTime now) {
  return std::clamp(records.front().header.at + kWriteWaitMax - now, 0ms, kWriteWaitMax);
}

}  // namespace

// The file grows with payload_memory, so it has no fixed limit.
constexpr ServiceDeclaration Outbox::kDeclaration{.name = "outbox",
                                                  .make = make_service<Outbox>,
                                                  .counters = kCounters,
                                                  .file = StoredFile{kOutboxFileName,
                                                                     std::numeric_limits<std::size_t>::max() / 2,
                                                                     may_replace_outbox},
                                                  .interface = outbox_interface};

Outbox::Outbox(const ServiceHost& host)
    : s_(host),
      counters_(host.own_counters),
      events_(host.services.get<Events>()),
      payloads_(host.services.get<Payloads>()),
      observer_(host.option<OutboxObserver>()),
      stored_(decode_outbox(host.cluster, host.own_file)),
      is_damaged_(!stored_ && !host.own_file.empty()),
      log_(host, host.own_slot, *this, /*has_file=*/!host.own_file.empty()) {
  events_.on_signed = [this](const Rumor& event) {
    log_.change().add_signed(event.record, event.payload, bytes_of(large_payload_of(event)));
  };
}

// --- accepting ---

bool Outbox::may_leave_now(const UnsentEvent& event) const {
  const std::size_t size = bytes_of(event.payload).size();
  return is_idle() && s_.now >= pack_at_ && !events_.check(event.name, size, event.ttl, event.policy, event.zone);
}

Fallible<void> Outbox::add(UnsentEvent event, Ticket ticket) {
  if (const auto allowed = check(event); !allowed) {
    if (allowed.error().code != ErrorCode::busy) return allowed;
    ++counters_["events_busy"];
    refusal_ = allowed.error().message;
    refusal_shown_until_ = s_.now + kRefusalShown;
    return allowed;
  }
  Caller caller{ticket, {/*accepted=*/true}};
  std::optional<Manifest> manifest;
  if (may_leave_now(event)) {
    manifest = events_.broadcast_payload(event.name, event.payload, event.ttl, event.policy, event.zone);
  } else {
    const auto delay = std::chrono::ceil<std::chrono::milliseconds>(delay_of(queue_.demand_with(event)));
    caller.result.delay_ms = static_cast<api::Count>(delay.count());
    event.accepted_at = s_.wall_now();
    const Duration ttl = event.ttl;
    manifest = enqueue(std::move(event), ttl + Events::kSkew);
  }
  if (manifest && manifest->size > limits::kEventPayload) {
    caller.result.size = manifest->size;
    caller.result.root = to_hex(manifest->root);
  }
  if (ticket != kNoTicket) callers_.push_back(std::move(caller));
  return success();
}

// A large payload is offered at once, so that it counts against payload_memory while it waits.
std::optional<Manifest> Outbox::enqueue(UnsentEvent event, Duration time_left) {
  const Instant until = s_.now + time_left;
  std::optional<Manifest> manifest;
  if (needs_manifest(event)) manifest = payloads_.publish(event.payload, {s_.id(), /*peer=*/std::nullopt, until});
  event.number = ++last_number_;
  log_.change().add_unsent(event);
  queue_.push({std::move(event), until});
  return manifest;
}

void Outbox::answer(std::vector<Caller>& callers, bool on_disk) {
  for (Caller& caller : std::exchange(callers, {})) {
    OperationNews news{.ticket = caller.ticket};
    if (on_disk) {
      news.result = std::move(caller.result);
    } else {
      news.failure = fail(ErrorCode::disk, "the event is on its way, but a crash of this node can lose it");
      news.blames_disk = true;
    }
    s_.out.push(std::move(news));
  }
}

std::vector<OperationNews> Outbox::unanswered() const {
  std::vector<OperationNews> out;
  for (const auto* const callers : {&callers_writing_, &callers_}) {
    for (const Caller& caller : *callers) out.push_back({.ticket = caller.ticket, .result = caller.result});
  }
  return out;
}

// --- leaving the queue ---

// Requires: the queue is not empty.
Instant Outbox::next_departure() const {
  const bool is_growing = queue_.batches().size() == 1 && !s_.leaving;
  return std::max({events_.rates.signatures_ready_at(1, /*uses_reserve=*/s_.leaving),
                   events_.rates.bytes_ready_at(queue_.batches().front().cost()), retry_at_,
                   is_growing ? pack_at_ : Instant::min()});
}

std::optional<Instant> Outbox::next_deadline() const {
  std::optional<Instant> earliest = log_.next_deadline();
  if (s_.silent || has_left(s_)) return earliest;
  for (const auto* const records : {&signed_writing_, &signed_}) {
    if (!records->empty()) keep_earlier(earliest, s_.now + write_wait_left(*records, s_.wall_now()));
  }
  if (queue_.empty()) return earliest;
  keep_earlier(earliest, next_departure());
  keep_earlier(earliest, queue_.batches().front().events.front().until);
  return earliest;
}

void Outbox::on_timer() {
  if (s_.silent || has_left(s_)) return;
  for (drop_expired(); !queue_.empty() && next_departure() <= s_.now; drop_expired()) {
    if (!sign_first_batch()) retry_at_ = s_.now + kRetry;
  }
  // A full or stalled disk must not silence this node.
  const auto is_overdue = [this](const std::vector<Events::Signed>& records) {
    return !records.empty() && write_wait_left(records, s_.wall_now()) == 0ms;
  };
  if (is_overdue(signed_writing_) || is_overdue(signed_)) send(signed_writing_);
  if ((log_.is_failing() || is_overdue(signed_)) && signed_writing_.empty()) send(signed_);
}

void Outbox::drop_expired() {
  std::size_t dropped = 0;
  while (!queue_.empty() && queue_.batches().front().events.front().until <= s_.now) {
    const std::vector<OutboxQueue::Waiting> expired = queue_.pop_expired(s_.now);
    log_.change().add_departure(expired.back().event.number);
    dropped += expired.size();
  }
  if (dropped == 0) return;
  counters_["events_unsent"] += dropped;
  report_unsent(dropped, "could not be sent within their TTL; send them again if they are still needed");
}

void Outbox::report_unsent(std::size_t count, const std::string& reason) {
  if (count == 0 || !notices_.take(s_.now, Events::kLossNotices)) return;
  s_.event(Event::Kind::undeliverable, *s_.self, std::to_string(count) + " events of this node " + reason);
}

// False if the node cannot send at present.
bool Outbox::sign_first_batch() {
  const OutboxQueue::Batch& batch = queue_.batches().front();
  const UnsentEvent& first = batch.events.front().event;
  if (signed_.size() >= kUnwrittenMax || !events_.can_sign(first.policy)) return false;
  auto record = batch.events.size() > 1
                    ? sign_pack(batch)
                    : events_.sign_payload(first.name, first.payload, first.ttl, first.policy, first.zone);
  if (!record) return false;
  EventPosition at = key_in_store(record->header).at;
  const OutboxQueue::Batch departed = queue_.pop();
  for (const OutboxQueue::Waiting& one : departed.events) {
    if (observer_.on_numbered) observer_.on_numbered(one.event, at);
    ++at.sequence.value;
  }
  log_.change().add_departure(departed.events.back().event.number);
  signed_.push_back(std::move(*record));
  return true;
}

std::optional<Events::Signed> Outbox::sign_pack(const OutboxQueue::Batch& batch) {
  std::vector<ByteVector> zoned;
  zoned.reserve(batch.events.size());
  std::vector<PackedEvent> packed;
  for (const OutboxQueue::Waiting& one : batch.events) {
    const UnsentEvent& event = one.event;
    packed.push_back({event.name, bytes_of(event.payload), static_cast<std::uint16_t>(packed.size())});
    if (event.zone.empty()) continue;
    packed.back().name = kZonedName;
    packed.back().payload = zoned.emplace_back(encode_zoned_event({event.zone, event.name, bytes_of(event.payload)}));
  }
  const std::chrono::milliseconds ttl = batch.events.front().event.ttl;
  const auto publish = [&](const Payload& body) { return events_.publish(body, ttl, packed.size()); };
  const auto head = encode_pack(packed, s_.public_rng, publish);
  if (!head) return std::nullopt;
  counters_["events_packed"] += packed.size();
  pack_at_ = s_.now + pack_interval(s_.live);
  return events_.sign(kPackName, *head, /*is_large=*/false, ttl, EventPolicy::origin_signed);
}

void Outbox::send(std::vector<Events::Signed>& records) {
  for (const Events::Signed& record : std::exchange(records, {})) events_.send(record);
}

// A leave waits only for events that can leave at once.
bool Outbox::delays_leave(LeaveStep step) const noexcept {
  if (step != LeaveStep::claim || is_idle()) return false;
  return !signed_.empty() || !signed_writing_.empty() || next_departure() <= s_.now + pack_interval(s_.live);
}

void Outbox::on_leave_step(LeaveStep step) {
  if (step != LeaveStep::claim) return;
  report_unsent(queue_.size(), "stay in its outbox; start it again within their TTL to send them");
}

// --- the file ---

void Outbox::on_call_end() {
  if (log_.write_if_due()) {
    callers_writing_ = std::exchange(callers_, {});
    signed_writing_ = std::exchange(signed_, {});
  }
  // The next attempt is a second away, and a caller with a stream of events must not wait that long for each.
  if (log_.is_failing()) answer(callers_, /*on_disk=*/false);
}

void Outbox::on_written(bool on_disk) {
  log_.on_written(on_disk);
  answer(callers_writing_, on_disk);
  send(signed_writing_);
  if (!on_disk) send(signed_);
}

Payload Outbox::large_payload_of(const Rumor& event) const {
  const auto manifest = application_manifest(decode_event(event.content()).value(), event.payload);
  return manifest ? payloads_.find(manifest->root) : nullptr;
}

void Outbox::for_each_signed(FunctionRef<void(const Rumor&)> visit) const {
  if (const EventStore::Origin* const own = events_.store.origin(s_.id())) {
    for (const auto& [at, held] : own->events) {
      if (held.policy != EventPolicy::question) visit(held.rumor());
    }
  }
  for (const auto* const records : {&signed_writing_, &signed_}) {
    for (const Events::Signed& record : *records) visit(record.rumor());
  }
}

bool Outbox::is_empty() const {
  const EventStore::Origin* const own = events_.store.origin(s_.id());
  const auto is_query = [](const auto& entry) { return entry.second.policy == EventPolicy::question; };
  return is_idle() && (own == nullptr || std::ranges::all_of(own->events, is_query));
}

std::size_t Outbox::live_bytes() const {
  constexpr std::size_t kOfUnsentEntry = 32;
  std::size_t bytes = queue_.size() * kOfUnsentEntry;
  for (const OutboxQueue::Batch& batch : queue_.batches()) bytes += batch.bytes;
  for_each_signed([&](const Rumor& event) {
    bytes += event.record.size() + event.payload.size() + bytes_of(large_payload_of(event)).size();
  });
  return bytes;
}

OutboxPiece Outbox::whole() const {
  OutboxPiece out;
  for_each_signed(
      [&](const Rumor& event) { out.add_signed(event.record, event.payload, bytes_of(large_payload_of(event))); });
  for (const OutboxQueue::Batch& batch : queue_.batches()) {
    for (const OutboxQueue::Waiting& one : batch.events) out.add_unsent(one.event);
  }
  return out;
}

void Outbox::on_start() {
  if (!is_damaged_) return;
  s_.event(Event::Kind::undeliverable, *s_.self,
           "the file `outbox` is damaged or belongs to another cluster, so this node's last events may be lost");
}

void Outbox::restore() {
  StoredOutbox stored = std::exchange(stored_, {}).value_or(StoredOutbox{});
  for (const auto& [event, large] : stored.sent) {
    const EventStore::Held* const held = events_.restore_own(event);
    if (held != nullptr && large) payloads_.publish(large, {s_.id(), /*peer=*/std::nullopt, held->until});
  }
  for (UnsentEvent& event : stored.unsent) {
    if (is_own_name(event.name) || queue_.size() == OutboxQueue::kEventsMax) continue;
    const std::chrono::milliseconds whole_time = event.ttl + Events::kSkew;
    const auto waited = std::clamp(s_.wall_now() - event.accepted_at, 0ms, whole_time);
    enqueue(std::move(event), whole_time - waited);
  }
  // Up to release 0.7, the snapshot held this node's events. The first write moves them here.
  if (!is_empty()) log_.change();
}

}  // namespace quorumor
