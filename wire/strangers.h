// Caches the secrets shared with members that have no link (links.h). So frames that name such a member cost at most
// one exchange per member, and create no link before one has authenticated. Why: an attacker with a stolen epoch key
// can name any member.
//
// Bound: the last kMost members that were named, about 130 bytes and 32 of guarded memory each; beyond that the oldest
// is dropped. An attacker can still: name more members than that in turn, and so cause one exchange (26 us) per frame.
// Not thread-safe.
#pragma once

#include "crypto/primitives/exchange.h"

#include <boost/unordered/unordered_flat_map.hpp>
#include <vector>

namespace quorumor {

class Strangers {
 public:
  static constexpr std::size_t kMost = 1024;

  // nullptr if the key is of small order. Valid until the next call. Requires: `own` is the same in every call.
  const Secret<32>* secret_with(const SessionKey& own, std::uint64_t prefix, const SessionPublicKey& theirs);
  // Removes and returns the secret held for this key; empty if there is none.
  Secret<32> take(std::uint64_t prefix, const SessionPublicKey& theirs);
  void copy_secrets(std::vector<Secret<32>>& out) const;  // appends them, in no order
  std::size_t size() const noexcept { return known_.size(); }

 private:
  struct Known {
    SessionPublicKey key{};
    Secret<32> secret;  // empty: the key is of small order
  };
  boost::unordered_flat_map<std::uint64_t, Known> known_;  // by prefix
  std::vector<std::uint64_t> order_;                       // prefixes in a ring, in order of naming; some may be gone
  std::size_t next_ = 0;
};

}  // namespace quorumor
