// Basalt (Auvolat, Bromberg, Frey, Taiani: Middleware 2023): a random view of peers that attackers can hardly fill,
// even if identities cost nothing and most of what a node hears comes from attackers.
//
//  * Each slot has a secret seed, and holds the peer with the lowest rank under that seed, of all that were ever
//    offered. So it does not matter how often a peer is offered: flooding a node with names gains nothing.
//  * Ranks are compared by network first: the widest, the next, the narrowest, then the id (groups.h). Each
//    network has the same chance of a slot, however many members it has. So a thousand identities behind one address
//    are chosen as often as a single one.
//  * `choose` gives the peer of the slot with the fewest hits: chosen least, and least often offered by others.
//  * `rotate` gives the slots new seeds, one after another. The peer that leaves is a random sample.
//
// What attackers still gain: a slot with a new seed knows few honest peers at first, and all attackers. In the paper's
// setting they get 5 % more than their share (docs/guide/benchmarks.md). And attackers with addresses in
// many networks are as many peers.
//
// A rank is the finalizer of splitmix64 over a hash and the slot's seed. That is no cryptographic hash, and need not
// be: attackers know neither the seed nor, as it is keyed, the hash. So an offer to 100 slots costs 0.2 us instead
// of 2.
//
// Memory: 64 bytes a slot and the Peer; allocated by `restart` alone. Not thread-safe. `Peer`: a small value with ==.
#pragma once

#include "base/rng.h"
#include "defense/sampling/groups.h"

#include <limits>
#include <vector>

namespace quorumor {

template <class Peer>
class Basalt {
 public:
  // Empties the view, and gives it `slots` slots with new seeds. Allocates only if it never had as many.
  void restart(Rng& secret_rng, std::size_t slots) {
    seeds_.resize(slots);
    for (std::uint64_t& seed : seeds_) seed = secret_rng.next_u64();
    lowest_.assign(slots, kEmpty);
    held_.assign(slots, Held{});
    turn_ = 0;
    fewest_ = 1;
  }

  std::size_t slots() const noexcept { return held_.size(); }
  // nullptr: nobody has been offered since `restart`. Requires: slot < slots().
  const Peer* operator[](std::size_t slot) const noexcept {
    return held_[slot].hits == 0 ? nullptr : &held_[slot].peer;
  }

  // `hashes`: always the same for a peer, and under the same secret for all.
  void offer(const Peer& peer, const NetworkHashes& hashes) {
    for (std::size_t slot = 0; slot < seeds_.size(); ++slot) offer_to(slot, peer, hashes);
  }

  // For callers that know all peers, and offer them again to a slot that was emptied. Requires: slot < slots().
  void empty(std::size_t slot) noexcept {
    lowest_[slot] = kEmpty;
    held_[slot] = Held{};
  }
  void renew(std::size_t slot, Rng& secret_rng) {
    seeds_[slot] = secret_rng.next_u64();
    empty(slot);
  }
  void offer_to(std::size_t slot, const Peer& peer, const NetworkHashes& hashes) {
    const std::uint64_t widest = rank(hashes[0], seeds_[slot]);
    if (widest > lowest_[slot]) return;
    Held& held = held_[slot];
    if (held.hits != 0 && held.peer == peer) {
      ++held.hits;
    } else if (held.hits == 0 || widest < lowest_[slot] || is_lower(hashes, held.hashes, seeds_[slot])) {
      held = Held{peer, hashes, fewest_};
      lowest_[slot] = widest;
    }
  }

  // nullptr if the view is empty. Valid until the next call that is not const.
  const Peer* choose() noexcept {
    Held* least = nullptr;
    for (Held& held : held_) {
      if (held.hits != 0 && (least == nullptr || held.hits < least->hits)) least = &held;
    }
    if (least == nullptr) return nullptr;
    fewest_ = ++least->hits;
    return &least->peer;
  }

  // The next slot gets a new seed, and the best of the peers in the view. Returns the peer that it had. Requires: not
  // empty.
  Peer rotate(Rng& secret_rng) {
    const std::size_t slot = turn_;
    turn_ = (turn_ + 1) % held_.size();
    const Held before = held_[slot];
    QUORUMOR_ASSERT(before.hits != 0);
    renew(slot, secret_rng);
    offer_to(slot, before.peer, before.hashes);
    for (std::size_t other = 0; other < held_.size(); ++other) {
      if (other != slot) offer_to(slot, held_[other].peer, held_[other].hashes);
    }
    return before.peer;
  }

 private:
  struct Held {
    Peer peer{};
    NetworkHashes hashes{};
    std::uint64_t hits = 0;  // 0: the slot is empty
  };
  static constexpr std::uint64_t kEmpty = std::numeric_limits<std::uint64_t>::max();

  static constexpr std::uint64_t rank(std::uint64_t hash, std::uint64_t seed) noexcept {
    std::uint64_t x = hash ^ seed;
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
    return x ^ (x >> 31);
  }

  // Of two peers in one widest network.
  static bool is_lower(const NetworkHashes& a, const NetworkHashes& b, std::uint64_t seed) noexcept {
    for (std::size_t level = 1; level < a.size(); ++level) {
      if (a[level] != b[level]) return rank(a[level], seed) < rank(b[level], seed);
    }
    return false;
  }

  std::vector<std::uint64_t> seeds_, lowest_;  // by slot; lowest_: the rank of the held peer's widest network
  std::vector<Held> held_;
  std::size_t turn_ = 0;      // the slot that is next to get a new seed
  std::uint64_t fewest_ = 1;  // hits of the slot that was chosen last: a new peer starts with as many
};

}  // namespace quorumor
