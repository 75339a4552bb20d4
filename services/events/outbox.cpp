#include "services/events/outbox.h"

#include "services/events/zoned_event.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace quorumor {
namespace {

// A node starts without a damaged file, because the file holds no promise to other members.
bool may_replace_outbox(const ClusterId& /*cluster*/, Bytes content) { return !is_later_outbox(content); }

// The manifest of the large payload that belongs to an application's event.
std::optional<Manifest> application_manifest(const EventHeader& event, Bytes payload) {
  if (event.name == kZonedName) {
    const auto zoned = decode_zoned_event(payload);
    return zoned ? zoned->manifest : std::nullopt;
  }
  return event.is_large && !is_own_name(event.name) ? decode_manifest(payload) : std::nullopt;
}

}  // namespace

// The file grows with payload_memory, so it has no fixed limit.
constexpr ServiceDeclaration Outbox::kDeclaration{.name = "outbox",
                                                  .make = make_service<Outbox>,
                                                  .file = StoredFile{kOutboxFileName,
                                                                     std::numeric_limits<std::size_t>::max() / 2,
                                                                     may_replace_outbox}};

Outbox::Outbox(const ServiceHost& host)
    : s_(host),
      events_(host.services.get<Events>()),
      payloads_(host.services.get<Payloads>()),
      stored_(decode_outbox(host.cluster, host.own_file)),
      is_damaged_(!stored_ && !host.own_file.empty()),
      log_(host, host.own_slot, *this, /*has_file=*/!host.own_file.empty()) {
  events_.on_signed = [this](const Rumor& event) { on_signed(event); };
}

void Outbox::add(const UnsentEvent& event, Ticket ticket) {
  const auto manifest = events_.broadcast_payload(event.name, event.payload, event.ttl, event.policy, event.zone);
  if (ticket == kNoTicket) return;
  Caller caller{ticket, {/*accepted=*/true}};
  if (manifest && manifest->size > limits::kEventPayload) {
    caller.result.size = manifest->size;
    caller.result.root = to_hex(manifest->root);
  }
  callers_.push_back(std::move(caller));
}

// --- the file ---

void Outbox::on_signed(const Rumor& event) {
  log_.change().add_signed(event.record, event.payload, bytes_of(large_payload_of(event)));
}

Payload Outbox::large_payload_of(const Rumor& event) const {
  const auto manifest = application_manifest(decode_event(event.content()).value(), event.payload);
  return manifest ? payloads_.find(manifest->root) : nullptr;
}

void Outbox::for_each_live(FunctionRef<void(const Rumor&)> visit) const {
  const EventStore::Origin* const own = events_.store.origin(s_.id());
  if (own == nullptr) return;
  for (const auto& [at, held] : own->events) {
    if (held.policy != EventPolicy::question) visit(held.rumor());
  }
}

bool Outbox::is_empty() const {
  const EventStore::Origin* const own = events_.store.origin(s_.id());
  return own == nullptr ||
         std::ranges::all_of(own->events, [](const auto& one) { return one.second.policy == EventPolicy::question; });
}

std::size_t Outbox::live_bytes() const {
  std::size_t bytes = 0;
  for_each_live([&](const Rumor& event) {
    bytes += event.record.size() + event.payload.size() + bytes_of(large_payload_of(event)).size();
  });
  return bytes;
}

OutboxPiece Outbox::whole() const {
  OutboxPiece out;
  for_each_live(
      [&](const Rumor& event) { out.add_signed(event.record, event.payload, bytes_of(large_payload_of(event))); });
  return out;
}

void Outbox::on_call_end() {
  if (log_.write_if_due()) writing_ = std::exchange(callers_, {});
  // The next attempt is a second away, and a caller with a stream of events must not wait that long for each.
  if (log_.is_failing()) answer(callers_, /*on_disk=*/false);
}

void Outbox::on_written(bool on_disk) {
  log_.on_written(on_disk);
  answer(writing_, on_disk);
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

void Outbox::on_start() {
  if (!is_damaged_) return;
  s_.event(Event::Kind::undeliverable, *s_.self,
           "the file `outbox` is damaged or belongs to another cluster, so this node's last events may be lost");
}

void Outbox::restore() {
  const StoredOutbox stored = std::exchange(stored_, {}).value_or(StoredOutbox{});
  for (const auto& [event, large] : stored.sent) {
    const EventStore::Held* const held = events_.restore_own(event);
    if (held != nullptr && large) payloads_.publish(large, {s_.id(), /*peer=*/std::nullopt, held->until});
  }
  // Up to release 0.7, the snapshot held these events. The first write moves them here.
  if (!is_empty()) log_.change();
}

}  // namespace quorumor
