// The way out for an application's events: a bounded queue that slows a fast sender, and a write-ahead log.
//
// Rules:
// * An event within this node's rates (event_rates.h) is sent and written at the same time. Its caller gets the result
//   when the write has ended, so the disk delays the caller, and not the event.
// * Any other event waits, and so do all later ones. It gets its sequence number when it leaves, and its TTL begins
//   then. Waiting events leave together as a pack (event_pack.h).
// * After a pack, events wait for `pack_interval`, unless a batch is complete. So a stream costs few signatures and
//   downloads, and leaves some of the rate for queries.
// * The record of waiting events is written before it is sent. Otherwise a crash would send them twice.
// * An event is refused if the queue, the store or payload_memory has no room for it, or if it could not leave within
//   its TTL. If an accepted event still does not leave in that time, it is dropped with the notice `undeliverable`.
// * Queries do not wait, and are not stored. Nor are the large payloads of a gateway's carriers, or other members
//   could fill its disk.
#pragma once

#include "services/events/events.h"
#include "services/events/operations.h"
#include "services/events/outbox_log.h"
#include "services/events/outbox_queue.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace quorumor {

// A service option for the simulator's checkers: tells the position that an event gets after it has waited.
struct OutboxObserver {
  std::function<void(const UnsentEvent& event, EventPosition at)> on_numbered{};
};

class Outbox final : public Service, private OutboxLog::Content {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr ServiceCounter kCounters[] = {
      {"events_packed", "User events that this node sent in packs, because they were above its rate."},
      {"events_busy", "User events that this node refused to send, for lack of room or of time within their TTL."},
      {"events_unsent", "User events that this node accepted, and could not send within their TTL."}};
  static constexpr std::size_t kUnwrittenMax = 256;  // signed records that wait for the disk
  static constexpr Duration kRetry = 1s;             // while the node has not joined, or lacks room
  static constexpr Duration kRefusalShown = 60s;     // by `problem`

  // Each pack is a download for every member, so larger clusters get fewer.
  static constexpr Duration pack_interval(std::size_t live) noexcept {
    return std::clamp<Duration>(2500us * static_cast<std::int64_t>(live), 140ms, 250ms);
  }

  explicit Outbox(const ServiceHost& host);

  // Fails if `add` would. With the code `busy`, the message has the limit, and when to try again.
  Fallible<void> check(const UnsentEvent& event) const;
  // Sends or queues the event, and pushes an api::EventSent for the ticket when the event is on disk.
  Fallible<void> add(UnsentEvent event, Ticket ticket);
  // The message for a query that Events::check has refused as too fast, or for a full store.
  Failure refusal_of_query(BroadcastError error) const;

  std::size_t size() const noexcept { return queue_.size(); }
  bool is_idle() const noexcept { return queue_.empty() && signed_.empty() && signed_writing_.empty(); }
  // For the operator: why this node refuses events, or has done so lately.
  std::optional<std::string> problem() const;

  // Takes up the events of the file. Call once, before this node's first claim.
  void restore();
  // For a driver that closes: the content of the file, if the core has not output all changes yet.
  std::optional<ByteVector> unwritten() const { return log_.unwritten(); }
  // For that driver: the results of the callers that wait for the disk. They hold once it has written the file.
  std::vector<OperationNews> unanswered() const;

  void on_timer() override;
  std::optional<Instant> next_deadline() const override;
  void on_start() override;
  void on_call_end() override;
  void on_written(bool on_disk) override;
  bool delays_leave(LeaveStep step) const noexcept override;
  void on_leave_step(LeaveStep step) override;

 private:
  struct Caller {
    Ticket ticket = kNoTicket;
    api::EventSent result{};
  };

  // outbox.cpp
  bool may_leave_now(const UnsentEvent& event) const;
  std::optional<Manifest> enqueue(UnsentEvent event, Duration time_left);
  Instant next_departure() const;
  void drop_expired();
  bool sign_first_batch();
  std::optional<Events::Signed> sign_pack(const OutboxQueue::Batch& batch);
  void send(std::vector<Events::Signed>& records);
  void answer(std::vector<Caller>& callers, bool on_disk);
  void report_unsent(std::size_t count, const std::string& reason);

  bool is_empty() const override;
  std::size_t live_bytes() const override;
  OutboxPiece whole() const override;
  Payload large_payload_of(const Rumor& event) const;
  void for_each_signed(FunctionRef<void(const Rumor&)> visit) const;

  // outbox_limits.cpp
  Duration delay_of(const OutboxQueue::Demand& demand) const;
  std::string store_full_text() const;
  std::string retry_after_expiry(bool needs_payload) const;

  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsLive, ReadsLeaving, ReadsSilent, UsesPublicRng, UsesOutputs> s_;
  OwnCounters<kCounters> counters_;
  Events& events_;
  Payloads& payloads_;
  OutboxObserver observer_;
  std::optional<StoredOutbox> stored_;  // until `restore`
  bool is_damaged_;
  OutboxLog log_;
  OutboxQueue queue_;
  std::uint64_t last_number_ = 0;
  // Each pair has those that wait for the next write, and for the running one.
  std::vector<Caller> callers_, callers_writing_;
  std::vector<Events::Signed> signed_, signed_writing_;
  Instant pack_at_, retry_at_;
  std::string refusal_;
  Instant refusal_shown_until_;
  Gcra notices_;
};

const ServiceInterface& outbox_interface();

}  // namespace quorumor
