// The commands and reads of key rotation.
#pragma once

#include "services/keys/keys.h"
#include "services/operations/operation.h"

namespace quorumor {

// Begins the next epoch, on top of the newest epoch whose key is held: generates its key, signs it, and announces it
// once the key is on disk (NodeCore::on_written). Other members adopt the epoch when they hear of it, and ask for its
// key; no member waits for another. If the write fails, nothing has changed.
struct Rotate {
  RotateOptions options{};
  std::optional<KeysError> apply(const Services& services) const;
};

// Announces that every epoch up to `through` retires. Each member applies the retirement under its own conditions
// (KeysView::retirement), and wipes the keys later. If the write fails, nothing has changed.
struct Retire {
  Epoch through;
  std::optional<KeysError> apply(const Services& services) const;
};

// If the write of this node's new generation has failed, repeats it at once, because the next announcement waits for
// it. A node also retries by itself every 5 s.
struct WriteAgain {
  static void apply(const Services& services);
};

// The error that Rotate and Retire check first.
struct ReadKeysError {
  static std::optional<KeysError> read(const Services& services);
};

struct ReadKeys {
  static KeysView read(const Services& services);
};

// Lists the members that state an epoch older than `epoch`, and those that have stated none. Each list has at most
// `most` names.
struct ReadLaggards {
  Epoch epoch;
  std::size_t most = 0;
  Laggards read(const Services& services) const;
};

Failure to_failure(KeysError error);

}  // namespace quorumor
