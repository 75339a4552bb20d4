// The members that observers are drawn from: those in state alive, suspect, unreachable or dead. Excluded are unknown
// (not a member, or lapsed), left and evicted ones, whose accusations no longer count. A dead or unreachable member
// stays in the population until it lapses (membership/state/standing.h), so that an attacker that cuts members off
// cannot at once choose who takes their places. Arrivals and departures do not change the order of the other members'
// ranks.
//
// Each member has a slot, a small number that indexes flat arrays; a slot is reused after its member has left the
// population. A journal holds the last kJournal arrivals and departures, so that rankings (observers.h) are updated
// instead of computed anew. Any other change of state costs one store.
//
// Bound: as many members as the caller reports (the member table's capacity); about 26 bytes each, and 24 KB of
// journal. Not thread-safe.
#pragma once

#include "crypto/identity/cluster.h"
#include "membership/table/id_hash.h"
#include "wire/message.h"

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace quorumor {

class Population {
 public:
  using Slot = std::uint32_t;
  static constexpr Slot kNone = ~Slot{0};
  static constexpr std::size_t kJournal = 1024;  // changes; a power of two

  struct Change {
    NodeId id{};
    Slot slot = kNone;
    bool joined = false;
  };

  Population() = default;
  Population(const Population&) = delete;
  Population& operator=(const Population&) = delete;

  void set_state(const NodeId& id, MemberState state);
  void reserve(std::size_t members);  // allocates at once, for exactly this many

  Slot find(const NodeId& id) const noexcept;  // kNone: not in the population
  const NodeId& id(Slot slot) const noexcept { return ids_[slot]; }
  // Requires for the next two: a slot in use.
  bool is_out_of_reach(Slot slot) const noexcept { return ((out_of_reach_[slot / 64] >> (slot % 64)) & 1) != 0; }
  bool is_live(Slot slot) const noexcept { return !is_out_of_reach(slot); }
  bool is_used(Slot slot) const noexcept { return states_[slot] != MemberState::unknown; }
  std::size_t size() const noexcept { return by_id_.size(); }
  std::size_t live() const noexcept { return live_; }         // alive or suspect
  std::size_t slots() const noexcept { return ids_.size(); }  // every slot is below this

  // How many changes there have been. Change number v (from 0) is still in the journal if v + kJournal >= version().
  std::uint64_t version() const noexcept { return version_; }
  const Change& change(std::uint64_t number) const noexcept { return journal_[number % kJournal]; }

 private:
  struct SlotHash {
    using is_transparent = void;
    const Population* population;
    std::size_t operator()(const NodeId& id) const noexcept { return IdHash{}(id); }
    std::size_t operator()(Slot slot) const noexcept { return IdHash{}(population->ids_[slot]); }
  };
  struct SlotEqual {
    using is_transparent = void;
    const Population* population;
    bool operator()(Slot a, Slot b) const noexcept { return a == b; }
    bool operator()(const NodeId& id, Slot slot) const noexcept { return id == population->ids_[slot]; }
    bool operator()(Slot slot, const NodeId& id) const noexcept { return id == population->ids_[slot]; }
  };
  void set(Slot slot, MemberState state);
  void note(const NodeId& id, Slot slot, bool joined);

  std::vector<NodeId> ids_;
  std::vector<MemberState> states_;  // unknown: the slot is free
  // Dead or unreachable, one bit per slot: walking down the ranks of many subjects reads these in random order, and all
  // of them stay in a cache.
  std::vector<std::uint64_t> out_of_reach_;
  std::vector<Slot> free_;
  boost::unordered_flat_set<Slot, SlotHash, SlotEqual> by_id_{0, SlotHash{this}, SlotEqual{this}};  // never iterated
  std::vector<Change> journal_ = std::vector<Change>(kJournal);
  std::uint64_t version_ = 0;
  std::size_t live_ = 0;
};

}  // namespace quorumor
