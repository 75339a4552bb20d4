// Holds verified events until their TTL ends, so that members that missed them can still get them. An event stays when
// its origin restarts, leaves, dies or is forgotten: the store keeps the origin's credential too. Events are dropped
// early only if the origin is evicted, has its key replaced, or floods.
//
// Shares:
// * An origin sends an event only while it has fewer than kShare live ones. Receivers hold kOfOrigin of each origin,
//   which leaves room for queries and for clocks that differ. Beyond that they defer new events and drop nothing.
// * Once the store is half full, an origin's share is an equal part of the other half. So honest members together
//   stay within kMost. If liars fill the store, the oldest event of the origin with the most events makes room.
// * At the event rates 1000 and 2000, the shares and kMost are larger (budgets.h), so that a minute's events fit.
//
// Time: the remaining TTL is read from the wall clock when the event arrives, and then runs on the monotonic clock. So
// a step of the wall clock drops nothing.
//
// Memory: an event takes 300 to 900 bytes, so a full store takes 20 to 60 MB. An empty store allocates nothing.
#pragma once

#include "base/gcra.h"
#include "membership/parts/needs.h"
#include "membership/table/event_snapshot.h"
#include "services/access/access.h"
#include "services/events/budgets.h"

#include <functional>
#include <map>

namespace quorumor {

struct EventKey {
  NodeId origin{};
  EventPosition at;
  friend auto operator<=>(const EventKey&, const EventKey&) = default;
};
inline EventKey key_in_store(const EventHeader& event) noexcept {
  return {event.origin, {event.generation, event.sequence}};
}

class EventStore {
 public:
  static constexpr std::chrono::milliseconds kSkew{5000};  // how much clocks may differ
  static constexpr std::size_t kShare = 4096;
  static constexpr std::size_t kQueryRoom = 256;  // a node whose share is full can still ask queries
  static constexpr std::size_t kOfOrigin = kShare + 2 * kQueryRoom;
  static constexpr std::size_t kMost = 65'536;
  static constexpr std::size_t kOriginsMost = EventSnapshot::kOriginsMost;
  // See `summary`.
  static constexpr std::chrono::milliseconds kSlot{4000};
  static constexpr std::size_t kSlots = 8;

  // How far the sequencer has come with an event whose payload is here (event_sequencer.h). The store keeps a
  // waiting event beyond its TTL.
  enum class Turn : std::uint8_t { none, waiting, passed };

  struct Held {
    ByteVector record, payload;
    Serial serial;           // of the credential that signed it
    WallTime at, ends;       // when it was sent and when its TTL ends, as signed
    Instant until;           // `ends` plus kSkew, on the monotonic clock
    std::uint64_t hash = 0;  // of the signed content
    EventPolicy policy = EventPolicy::origin_signed;
    Turn turn = Turn::none;
    std::uint16_t count = 1;  // of the consecutive sequence numbers that the record covers; above 1 only for a pack

    bool has_ended(Instant now) const noexcept { return until < now && turn != Turn::waiting; }

    Rumor rumor() const noexcept { return {RumorKind::event, record, payload}; }
  };
  struct Origin {
    Shared<HeldCredential> credential;
    std::map<EventPosition, Held> events;
    // The origin's rate limits (events.h). They are here because they must outlast the origin's entry in the table.
    Gcra fresh, backlog;
    Instant first_end;   // no event ends earlier
    Instant kept_until;  // the entry stays until then even without events
  };

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsVerdicts, ReadsLive, ReadsQuotas>;

  EventStore(const Needs& needs, const Access& access) : s_(needs), access_(access) {}

  // `listener` is called with each event just before it is dropped. It must not change the store.
  void on_drop(std::function<void(const EventKey&, const Held&)> listener) { listener_ = std::move(listener); }

  // The entry of a verified credential's owner, created if necessary; nullptr if there are too many. Drops the
  // origin's events if the credential has another key than the one that verified them.
  Origin* open(const Shared<HeldCredential>& credential);
  const Origin* origin(const NodeId& id) const noexcept;
  const std::map<NodeId, Origin>& all() const noexcept { return origins_; }
  // Pointers are valid until the next non-const call.
  const Held* find(const EventKey& key) const noexcept;
  // The positions that the record with this key covers. Only the key's own if no such record is held.
  EventRange range_of(const EventKey& key) const noexcept;
  // The key of the held record that covers this position.
  std::optional<EventKey> covering(const EventKey& key) const noexcept;
  // The origin's name for the application: its id if another member holds the name. Requires: the origin is held.
  std::string origin_name(const NodeId& id) const;
  // The origin's credential that covers the event's serial, as a signed record. It may be a renewal that is not in
  // force here yet. Requires: the event is held.
  Bytes credential_for(const NodeId& id, const Held& event) const noexcept;
  // The credential that signed the event, if the origin has replaced it since; otherwise empty. A peer that never
  // saw it needs it to know the event's roles.
  Bytes former_credential(const NodeId& id, const Held& event) const noexcept;
  // The event's signer with its present rights. Empty if the event is not held, or its signature is void.
  std::optional<Signatory> signatory_of(const EventKey& key) const;
  // The event as the application gets it, once its sender is judged. Requires: it is held.
  Delivery delivery_of(const EventKey& key) const;

  // These three concern this node's own events. A pack counts as one.
  std::size_t own_share() const noexcept;
  std::size_t own_room() const noexcept;
  bool is_share_full(EventPolicy policy) const noexcept;
  bool has_room(const NodeId& origin) const noexcept;
  // Requires: the event is verified and not held; `origin` is its origin's entry; has_room.
  void add(Origin& origin, const EventHeader& event, const Rumor& rumor);
  // Drops all but the newest `kept` events of the origin.
  void trim(const NodeId& origin, std::size_t kept);
  // As `trim`, but waiting events stay until their turn.
  void end_oldest(const NodeId& origin, std::size_t kept);
  void set_turn(const EventKey& key, Turn turn);  // does nothing if the event is not held
  // After a change of term: keeps only the events of members in the table, and of all that a planned order lists,
  // under their new credentials. Returns the other origins.
  std::vector<NodeId> keep_members(const Succession& succession);
  // Drops what has ended or is void, about once a second.
  void on_timer();

  // All events. Each origin's are in ascending order, and the origins take turns, so that every origin has a fair part
  // of any prefix.
  std::vector<EventKey> keys() const;

  // One byte by which two members compare their stores; never 0. Its upper 3 bits name the present slot of the wall
  // clock, modulo kSlots. The others are a hash of the events that every member should hold in that slot, whatever its
  // clock: those sent kSkew before the slot began that are still live when it ends. Each slot salts the hash, so a
  // difference that 5 bits miss shows in a later slot.
  std::uint8_t summary() const { return summary_of(slot_now()); }
  // True if a peer's summary equals this store's summary for the slot that the peer names.
  bool matches(std::uint8_t summary) const;

  // The store grows half as fast as the shares: to 2 and 4 times kMost at the event rates 1000 and 2000.
  std::size_t capacity() const noexcept { return kMost * std::max<std::size_t>(scale() / 2, 1); }
  std::size_t size() const noexcept { return size_; }  // at most `capacity`
  std::size_t bytes() const noexcept { return bytes_; }
  std::size_t origins() const noexcept { return origins_.size(); }  // at most kOriginsMost

 private:
  using Origins = std::map<NodeId, Origin>;
  using Place = std::map<EventPosition, Held>::iterator;
  // The sum of the events' hashes for one slot, from which its summary is taken.
  struct Sum {
    std::optional<std::uint64_t> slot;
    std::uint64_t value = 0;
  };

  std::size_t scale() const noexcept { return budgets::backlog_scale(s_.quotas.crowd()); }
  std::size_t count_of(const NodeId& origin) const noexcept;
  Origins::const_iterator largest() const noexcept;  // among other members
  Place erase(const NodeId& id, Origin& origin, Place at);
  void prune(const NodeId& id, Origin& origin);
  std::uint64_t slot_now() const noexcept;
  std::uint8_t summary_of(std::uint64_t slot) const;

  Needs s_;
  const Access& access_;
  Origins origins_;
  std::size_t size_ = 0, bytes_ = 0;
  mutable std::array<Sum, kSlots> sums_{};  // computed on first use, then updated with each change
  Instant prune_at_;
  std::function<void(const EventKey&, const Held&)> listener_;
};

}  // namespace quorumor
