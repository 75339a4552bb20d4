// Opens the frames that a core has sealed, with that core's pair keys: a measure reads them, and a liar rewrites its
// own. No link changes. Frames that a relay carries are not opened.
#pragma once

#include "sim/world/world.h"
#include "wire/path_message.h"

#include <optional>

namespace quorumor::sim {

class OwnFrame {
 public:
  // Both open a datagram that `sender` has sealed for `receiver`, and return nullptr if it has no message of their
  // type. The message is valid until the next call. Requires: `sender` runs.
  const path::Message* open(const World& world, World::Index sender, World::Index receiver, Bytes datagram);
  const Message* open_message(const World& world, World::Index sender, World::Index receiver, Bytes datagram);
  // Both return the datagram that was opened last, with another message. Send only one of the two datagrams: they share
  // a counter. Requires: the message fits.
  ByteVector replace(const path::Message& message) const;
  ByteVector replace(const Message& message) const;
  // The plaintext of such a datagram, whatever its type. Empty if it does not open.
  Bytes unseal(const World& world, World::Index sender, World::Index receiver, Bytes datagram);

 private:
  ByteVector seal(Bytes plain) const;
  Suite suite() const { return entry_->announcement.announcement.parameters.suite; }

  const Keyring::Entry* entry_ = nullptr;
  NodeId receiver_{};
  ByteVector introduction_;
  ShortHeader header_;
  PairKeys keys_;
  alignas(8) ByteArray<limits::kDatagram> plain_{};
  path::Message path_message_;
  Message message_;
};

}  // namespace quorumor::sim
