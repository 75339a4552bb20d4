// Flow control between the core and the application, with a window for each sender. An item is acknowledged, or stored
// as delivered, only when the application has taken it. Until then the network keeps it.
//
// Terms:
// * An item is an event or a message that the gate (event_gate.h) has admitted.
// * The core offers an item when it outputs it. The application takes it with TakeDeliveries (inbox_commands.h), once
//   the program has it or it is on disk for its handlers. An application without room just does not take.
// * A sender's window is its offered items that are not taken yet. Events and messages have separate windows.
//
// Rules:
// * An item is offered only if it fits its sender's window and the total of all windows. A sender with an empty window
//   has a reserve beyond that total, so that other senders cannot lock it out.
// * A message without room is not kept here. It stays pending, and its sender repeats it (services/messages).
// * An event without room waits behind its sender's earlier events, for as long as the store holds it. So the store's
//   limits apply. A waiting event does not keep its large payload, which is fetched again if it was evicted.
// * A pack waits as one item. It is split when it has room, and its events may then exceed the window.
// * The sender's rights are judged again after a wait.
// * A quorum event of this pool needs the present k signers after a wait, and in a program's queue. If it lacks some,
//   it gains its *late signers*: the drawn members whose statements came after the decision. They are kept until the
//   take, whatever their TTL. An event that still has too few is refused for good, and reported as missed.
// * The snapshot leaves out the events that are waiting or untaken, so a sync brings them again after a restart.
//   That includes the statements of late signers.
//
// The inbox lies behind the gate, so a slow application delays no query, no forwarding and no reserved event.
//
// Cost: O(log) for each item, and O(log) for each sender with waiting events in each batch of confirmations.
#pragma once

#include "services/events/deliveries.h"
#include "services/events/event_store.h"
#include "services/events/inbox_commands.h"
#include "services/payloads/payloads.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {

// The entries that record an event's delivery. They stay out of the snapshot until the event is taken.
struct DeliveryRecord {
  std::vector<EventKey> positions{};              // in Deliveries; at least one of them is held in the store
  std::optional<EventSnapshot::Agreed> agreed{};  // in QuorumEvents, if the event has several signers
  // Of a pack: the positions to deliver (unpacking.h). `positions` then only names the stored record.
  std::vector<EventRange> packed{};
  // Of a quorum event of this pool: its content, and the end of its last counted statement.
  std::optional<std::pair<Digest, WallTime>> decision{};
};

class Inbox {
 public:
  static constexpr std::size_t kBytesOfSenderMax = 2 * limits::kLargePayload;
  static constexpr std::size_t kItemsMax = 65'536;
  static constexpr std::size_t kBytesMax = 4 * limits::kLargePayload;
  // For the first item of a window, in addition to kBytesMax. A small first item always has room.
  static constexpr std::size_t kReserveBytes = 4 * limits::kLargePayload;
  static constexpr Duration kFetchAgain = 2s;             // while an event has room, and lacks its payload
  static constexpr std::size_t kLateSignersMax = 16'384;  // of all events; further ones do not count

  enum class Outcome : std::uint8_t { taken, refused };

  using Needs = quorumor::Needs<ReadsClock, UsesOutputs>;

  Inbox(const Needs& needs, InboxOptions options, Access& access, const EventStore& store, Deliveries& deliveries,
        Payloads& payloads);
  Inbox(const Inbox&) = delete;  // the payload service refers to this object
  Inbox& operator=(const Inbox&) = delete;

  bool awaits_take() const noexcept { return options_.awaits_take; }
  // Offers the event, or lets it wait. Without positions, the record is the event's own position.
  void add_event(Delivery event, DeliveryRecord record);
  bool has_room(const Delivery& item) const;
  void offer_message(Delivery message);  // requires: has_room

  void take(const TakeDeliveries& confirmed);
  void take_events(const TakeDeliveries& confirmed);  // causes no output

  bool holds_decisions() const noexcept { return !decisions_.empty(); }
  void add_late_signer(const Digest& content, WallTime signed_at, const EventKey& statement);
  Review review(Delivery& item) const;  // see review_for_program

  void on_drop(const EventKey& key);  // the store is about to drop this event
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return due_; }

  // Removes the records of untaken events from a snapshot, and adds those that only an earlier call has removed.
  void correct(EventSnapshot& snapshot) const;
  void note_written() noexcept { unwritten_agreed_.clear(); }

  std::size_t untaken() const noexcept { return offered_.size(); }
  std::size_t waiting() const noexcept { return waiting_.size(); }

  // The store has dropped an event that waited, and whose sender still has the right. Must not change the store.
  std::function<void(const Delivery& event)> on_expired;
  // A quorum event that waited is refused, because it has too few signers.
  std::function<void(const Delivery& event)> on_below_quorum;
  std::function<std::size_t()> present_quorum;  // k
  // A pack has room. The listener adds its events at these positions, which are then offered at once.
  std::function<void(const Delivery& pack, const std::vector<EventRange>& parts)> on_pack;
  // The application has confirmed the message that `sender` has numbered with `id`.
  std::function<void(const NodeId& sender, EventPosition id, Outcome outcome)> on_message_end;

 private:
  // Names a window. The pool is part of it because another pool's authority chooses the ids of its members.
  struct Line {
    bool is_message = false;
    NodeId sender{};
    std::string pool{};
    friend auto operator<=>(const Line&, const Line&) = default;
  };
  struct Load {
    std::size_t items = 0, bytes = 0;
  };
  struct Offered {
    Line line{};
    std::size_t bytes = 0;
    EventPosition id{};
    DeliveryRecord record{};  // empty for a message
  };
  struct Waiting {
    Delivery event{};  // without its large payload
    DeliveryRecord record{};
    EventKey source{};  // the stored event with which it ends
  };
  struct Decision {
    std::size_t events = 0;  // waiting or untaken
    std::map<NodeId, std::pair<EventPosition, Signatory>> late{};
  };
  using Place = std::pair<Line, std::uint64_t>;  // the number counts arrivals across all lines
  using Queue = std::map<Place, Waiting>;

  static Line line_of(const Delivery& item);
  Queue::iterator first_of(const Line& line);
  std::optional<EventKey> longest_lived(const DeliveryRecord& record, const EventKey* dropped = nullptr) const;
  void offer(const Line& line, Delivery item, DeliveryRecord record);
  void confirm(std::uint64_t number, Outcome outcome);
  void advance();
  bool try_offer(Queue::iterator first);
  bool is_below_quorum(const Delivery& event, const DeliveryRecord& record) const;
  void top_up(Delivery& event, const DeliveryRecord& record) const;
  Payload fetch_payload(const Waiting& waiting);
  Waiting remove(Queue::iterator at);
  void expire(Delivery event, const DeliveryRecord& record);
  void withhold(const DeliveryRecord& record);
  void release(const DeliveryRecord& record);
  std::vector<EventRange> without_withheld(const EventSnapshot::Delivered& entry) const;

  Needs s_;
  InboxOptions options_;
  Access& access_;
  const EventStore& store_;
  Deliveries& deliveries_;
  Payloads& payloads_;

  std::map<std::uint64_t, Offered> offered_;  // by Delivery::inbox_number
  std::map<Line, Load> windows_;              // none is empty
  Load events_, messages_;                    // the totals of `windows_`
  Queue waiting_;
  std::set<std::pair<EventKey, Place>> by_source_;              // an index of `waiting_`
  std::multiset<std::pair<EventKey, EventPosition>> withheld_;  // ranges, by their first and last positions
  std::multiset<std::pair<Digest, WallTime>> withheld_agreed_;
  std::vector<EventSnapshot::Agreed> unwritten_agreed_;  // released since note_written
  std::map<std::pair<Digest, WallTime>, Decision> decisions_;
  std::size_t late_signers_ = 0;  // in `decisions_`
  std::uint64_t offers_ = 0, arrivals_ = 0;
  std::optional<Instant> due_;
  bool is_splitting_ = false;
};

}  // namespace quorumor
