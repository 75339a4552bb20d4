// The format of the file `outbox`, which holds a node's own live events and those that still wait to be sent. It is a
// log: a whole, then changes. The first piece that is cut short or damaged ends it, so a crash costs only that piece.
//
//   piece    QSENT1 for the whole, or QSENT+ for a change | cluster 32 | length u64 | entry ... | checksum 32
//   entry    1 | record bytes16 | payload bytes16 | size u32 | large payload                 a signed event
//            2 | number u64 | accepted i64 ms | ttl u32 ms | policy u8 | name str8 | zone str8 | size u32 | payload
//            3 | number u64                                the waiting events up to this number have left the outbox
#pragma once

#include "base/payload.h"
#include "crypto/identity/cluster.h"
#include "membership/table/event_snapshot.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

inline constexpr std::string_view kOutboxFileName = "outbox";

// An application's event before it is signed.
struct UnsentEvent {
  std::string name{}, zone{};
  Payload payload{};
  std::chrono::milliseconds ttl{};
  EventPolicy policy = EventPolicy::origin_signed;
  WallTime accepted_at{};
  std::uint64_t number = 0;  // orders the waiting events of one process; not the event's sequence number
};

// Collects the entries of one piece.
class OutboxPiece {
 public:
  void add_signed(Bytes record, Bytes payload, Bytes large);
  void add_unsent(const UnsentEvent& event);
  void add_departure(std::uint64_t last_number);

  std::size_t size() const noexcept { return entries_.size(); }
  ByteVector encode(const ClusterId& cluster, bool is_whole) const;

 private:
  void append(Bytes bytes) { entries_.insert(entries_.end(), bytes.begin(), bytes.end()); }

  ByteVector entries_;
};

struct StoredOutbox {
  struct Signed {
    EventSnapshot::Own event{};  // verified again before use
    Payload large{};
  };
  std::vector<Signed> sent{};
  std::vector<UnsentEvent> unsent{};  // oldest first
  std::size_t lost = 0;               // bytes at the end that are no valid piece
};

// Empty unless the file begins with a valid whole of this cluster.
std::optional<StoredOutbox> decode_outbox(const ClusterId& cluster, Bytes file);
bool is_later_outbox(Bytes file) noexcept;  // written by a later release
// True if the bytes are appended to the file. Any others replace it.
bool is_outbox_change(Bytes bytes) noexcept;

}  // namespace quorumor
