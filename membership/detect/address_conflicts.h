// Finds two members that claim one address: a copied configuration, or a wrong --advertise. Only one of them can be
// there, so every probe of the other fails, and the failure does not show why. Both are reported, with the address.
//
// When a cycle probe of a member fails, the other members are searched for its address (O(members), at most once a
// probe interval). A machine that was replaced by a new identity at its old address looks the same at first, so a pair
// is reported only once the silent member is known to live: it was heard, or has signed a newer claim, since the first
// failed probe.
//
// A conflict changes no state. An attacker can still: claim another member's address on purpose; it is reported beside
// its victim.
//
// Bound: kMost pairs; the one seen least recently is replaced. Each is reported once, and forgotten kPatience after it
// was last seen.
#pragma once

#include "membership/parts/needs.h"

namespace quorumor {

class AddressConflicts {
 public:
  static constexpr std::size_t kMost = 16;
  static constexpr Duration kPatience = std::chrono::hours{1};

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts, UsesOutputs>;

  explicit AddressConflicts(const Needs& needs) : s_(needs) {}
  // A cycle probe of this member has failed.
  void on_silent(const Member& member);
  void on_erase(const Member& member);
  // The reported conflicts, oldest first.
  std::vector<AddressConflict> list() const;
  // The members that claim an address of this member too, with that address: only reported conflicts.
  std::vector<std::pair<NodeId, Endpoint>> of(const NodeId& member) const;
  std::size_t held() const noexcept { return pairs_.size(); }  // at most kMost

 private:
  struct Pair {
    NodeId silent{}, other{};
    Endpoint endpoint;
    Coordinate at;  // of the silent member, when its probe first failed
    Instant first, last;
    bool named = false;
  };
  bool is_told(const Pair& pair) const noexcept { return pair.named && s_.now - pair.last < kPatience; }
  Pair& pair_of(const Member& silent, const Member& other, const Endpoint& endpoint);
  void meet(const Member& silent, const Member& other, const Endpoint& endpoint);

  Needs s_;
  std::vector<Pair> pairs_;
};

}  // namespace quorumor
