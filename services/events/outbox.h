// Keeps this node's own live events on disk with their payloads, so that they survive its crash.
//
// Rules:
// * An event is sent and written at the same time. Its caller gets the result when the write has ended, so the disk
//   delays the caller, and not the event.
// * Queries are not stored. Nor are the large payloads of a gateway's carriers, or other members could fill its disk.
#pragma once

#include "services/events/events.h"
#include "services/events/operations.h"
#include "services/events/outbox_log.h"

#include <optional>
#include <vector>

namespace quorumor {

class Outbox final : public Service, private OutboxLog::Content {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit Outbox(const ServiceHost& host);

  // Sends the event, and pushes an api::EventSent for the ticket when the event is on disk.
  // Requires: Events::check passes.
  void add(const UnsentEvent& event, Ticket ticket);

  // Gives the events of the file to the event service. Call once, before this node's first claim.
  void restore();
  // For a driver that closes: the content of the file, if the core has not output all changes yet.
  std::optional<ByteVector> unwritten() const { return log_.unwritten(); }

  void on_start() override;
  void on_call_end() override;
  void on_written(bool on_disk) override;
  std::optional<Instant> next_deadline() const override { return log_.next_deadline(); }

 private:
  struct Caller {
    Ticket ticket = kNoTicket;
    api::EventSent result{};
  };

  bool is_empty() const override;
  std::size_t live_bytes() const override;
  OutboxPiece whole() const override;

  void on_signed(const Rumor& event);
  Payload large_payload_of(const Rumor& event) const;
  void for_each_live(FunctionRef<void(const Rumor&)> visit) const;
  void answer(std::vector<Caller>& callers, bool on_disk);

  Needs<ReadsClock, ReadsSelf, UsesOutputs> s_;
  Events& events_;
  Payloads& payloads_;
  std::optional<StoredOutbox> stored_;  // until `restore`
  bool is_damaged_;
  OutboxLog log_;
  std::vector<Caller> callers_, writing_;  // those of the next write, and of the running one
};

}  // namespace quorumor
