// Puts datagrams together that were sent in parts over a narrow link. The parts are authenticated, so only their sender
// can spoil its datagram.
//
// Bound: kSlots unfinished datagrams, and kOfSender of them from one member. The oldest gives way. Pure.
#pragma once

#include "wire/path_message.h"

#include <optional>
#include <vector>

namespace quorumor {

class Assembler {
 public:
  static constexpr std::size_t kSlots = 64;
  static constexpr std::size_t kOfSender = 8;

  // Returns the datagram when `part` completes it. It is valid until the next call. Requires: a decoded part.
  std::optional<Bytes> add(const NodeId& sender, const Endpoint& from, const path::Part& part);
  std::size_t size() const noexcept { return slots_.size(); }

 private:
  struct Slot {
    NodeId sender{};
    Endpoint from;  // of all parts, because answers to the whole datagram go there
    std::uint8_t number = 0;
    std::uint16_t total = 0;
    unsigned missing = 0;  // one bit for each part; 0: the slot is free
    std::uint64_t begun = 0;
    ByteArray<limits::kDatagram> bytes{};
  };
  Slot& slot_for(const NodeId& sender, const Endpoint& from, const path::Part& part);

  std::vector<Slot> slots_;
  std::uint64_t begun_ = 0;
};

}  // namespace quorumor
