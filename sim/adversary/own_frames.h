// Reads and rewrites the path messages that a liar's core has sealed, with the liar's own pair keys. No link changes.
#pragma once

#include "sim/world/world.h"
#include "wire/path_message.h"

#include <optional>

namespace quorumor::sim {

class OwnFrame {
 public:
  // Opens a datagram that `sender` has sealed for `receiver`. Returns nullptr if it is no path message. The message is
  // valid until the next call. Requires: `sender` runs.
  const path::Message* open(const World& world, World::Index sender, World::Index receiver, Bytes datagram);
  // Returns the datagram that was opened last, with another message. Send only one of the two: they share a counter.
  ByteVector replace(const path::Message& message) const;

 private:
  Suite suite() const { return entry_->announcement.announcement.parameters.suite; }

  const Keyring::Entry* entry_ = nullptr;
  NodeId receiver_{};
  ShortHeader header_;
  PairKeys keys_;
  ByteArray<limits::kDatagram> plain_{};
  path::Message message_;
};

}  // namespace quorumor::sim
