// Fragment reassembly. A *narrow* network link has a small MTU, so the sender splits a long datagram into *parts*. Each
// part is authenticated, so only the sender can corrupt its own datagram.
//
// Bound: kSlotsMax unfinished datagrams, and kSlotsPerSenderMax of them from one member. At either limit, the oldest is
// dropped. The class does no I/O.
#pragma once

#include "wire/path_message.h"

#include <optional>
#include <vector>

namespace quorumor {

class Assembler {
 public:
  static constexpr std::size_t kSlotsMax = 64;
  static constexpr std::size_t kSlotsPerSenderMax = 8;

  // Returns the datagram when `part` completes it. It is valid until the next call. Requires: a decoded part.
  std::optional<Bytes> add(const NodeId& sender, const Endpoint& from, const path::Part& part);
  std::size_t size() const noexcept { return slots_.size(); }

 private:
  struct Slot {
    NodeId sender{};
    Endpoint from;                    // of all parts, because answers to the whole datagram go there
    std::uint8_t number = 0;          // the sender's number for the datagram
    std::uint16_t total = 0;          // the datagram's size in bytes
    unsigned missing = 0;             // one bit for each part; 0: the slot is free
    std::uint64_t arrival_order = 0;  // rises with each new datagram; 0 in a free slot, which is therefore reused first
    ByteArray<limits::kDatagram> bytes{};
  };
  // Returns the slot of the part's datagram. For a new datagram, it takes a free slot, adds one or evicts the oldest.
  Slot& slot_for(const NodeId& sender, const Endpoint& from, const path::Part& part);

  std::vector<Slot> slots_;
  std::uint64_t datagrams_begun_ = 0;
};

}  // namespace quorumor
