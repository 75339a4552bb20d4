// The keys of the target `envelope`, the same in each run: a ring of two epochs, three senders and their receiver.
#pragma once

#include "crypto/keys/keyring.h"
#include "wire/links.h"

#include <cstring>

namespace quorumor::fuzz {

inline Digest fixed(std::string_view label) { return hash("quorumor fuzz", {as_bytes(label)}); }

inline NodeId id_of(std::string_view label) {
  NodeId out;
  std::memcpy(out.data(), fixed(label).data(), out.size());
  return out;
}

inline Keyring make_ring(const ClusterId& cluster) {
  Keyring ring(cluster);
  Digest predecessor{};
  for (const std::uint64_t epoch : {1U, 2U}) {
    EpochKey key{Secret<32>::copy_of(fixed(epoch == 1 ? "first epoch" : "second epoch"))};
    SignedAnnouncement next;
    next.announcement.epoch = Epoch{epoch};
    next.announcement.predecessor = predecessor;
    next.announcement.commitment = key.commitment(cluster);
    next.announcement.parameters.suite = epoch == 1 ? Suite::chacha20_poly1305 : Suite::aes256_gcm;
    next.announcement.signed_at = wall_from_seconds(static_cast<std::int64_t>(3600 * epoch));
    next.content = encode_announcement(next.announcement);
    predecessor = next.digest();
    if (epoch == 1) {
      ring.bootstrap(std::move(next), std::move(key));
    } else {
      QUORUMOR_ASSERT(ring.offer(std::move(next)));
      QUORUMOR_ASSERT(ring.set_key(Epoch{epoch}, std::move(key)));
    }
  }
  return ring;
}

inline constexpr std::string_view kSenders[] = {"sender 0", "sender 1", "sender 2"};

}  // namespace quorumor::fuzz
