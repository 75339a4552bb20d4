// What a node keeps of members that it has forgotten: of each id the newest claim that it held. Why: other members may
// still hold what this node has erased, and a member that was away for a long time tells its whole list. Without a
// floor each of them would bring the dead back.
//
// * A claim that is not newer than its id's floor is no news: it is dropped before its signature is checked, and never
//   passed on (membership/intake/intake.cpp). A newer one is that of a newcomer, and ends the floor.
// * A member that was forgotten while it lived may speak again with the same claim. Once it has proven on a stream who
//   it is, `readmit` opens its floor for that claim.
// * The member's last credential is kept with its floor. A node that was restored from an older backup has a lower
//   serial, so all its claims are below the floor. Once it has proven the same key on a stream, it is given the kept
//   credential (membership/state/own_renewal.h). The lower serial is never accepted.
// * Its last core is kept too, and a sync shows it to the member. A node that has lost its generation, and whose clock
//   is behind that generation, is also below the floor. Only its own signature can make it move past (self_claim.h).
//
// Bound: kMost floors of 48 bytes and those two records. When full, the floor whose credential expires first makes
// room, then that with the lesser id: so all that anybody can cause by being forgotten is that floors are lost which
// end soonest anyway. A floor also ends with its credential, by which nobody can open a session any more. Cost: O(1) to
// ask and to add; into a full list O(n), 0.1 ms. Not thread-safe.
#pragma once

#include "membership/table/id_hash.h"
#include "wire/claims.h"

#include <boost/unordered/unordered_flat_map.hpp>
#include <vector>

namespace quorumor {

struct Floor {
  NodeId id{};
  Coordinate at;
  WallTime until;  // when its credential expires
  friend bool operator==(const Floor&, const Floor&) = default;
};
static_assert(sizeof(Floor) == 48);

class Floors {
 public:
  static constexpr std::size_t kMost = 65'536;
  static constexpr std::size_t kReadmittedMost = 64;

  // Keeps the greater claim of an id that has a floor already.
  void add(const Floor& floor);
  void erase(const NodeId& id);
  void expire(WallTime now);
  const Floor* find(const NodeId& id) const noexcept;
  // True if this process of the id had ended before that claim: what it has signed is dropped.
  bool covers(const NodeId& id, Generation generation) const noexcept {
    const Floor* const floor = find(id);
    return floor != nullptr && generation < floor->at.generation;
  }
  // True if the member had made a claim under a higher serial before it was forgotten.
  bool supersedes(const NodeId& id, Serial serial) const noexcept {
    const Floor* const floor = find(id);
    return floor != nullptr && serial < floor->at.serial;
  }
  // Keeps the credential (content || signature) with its member's floor. Does nothing if the credential is malformed,
  // if there is no floor, or if the floor supersedes it. Callers verify a kept credential before they use it.
  void keep_credential(Bytes record);
  // Empty if none is kept. Valid until the next change.
  Bytes credential_of(const NodeId& id) const noexcept;
  // Does nothing unless the core (content || signature) has the coordinate of its member's floor.
  void keep_core(Bytes record);
  // Empty if none is kept. Valid until the next change.
  Bytes core_of(const NodeId& id) const noexcept;
  // For syncs, which name members by the prefix of their ids.
  bool has_prefix(std::uint64_t prefix) const noexcept { return by_prefix_.contains(prefix); }

  // The member has proven who it is: its own claim is taken, even if it is the one that is kept here.
  void readmit(const NodeId& id);
  bool is_readmitted(const NodeId& id) const noexcept;

  std::size_t size() const noexcept { return floors_.size(); }
  const std::vector<Floor>& all() const noexcept { return floors_; }  // in no order

 private:
  struct Records {
    ByteVector credential, core;
  };
  void erase_at(std::size_t place);

  std::vector<Floor> floors_;
  std::vector<Records> records_;  // in the order of floors_
  // Where each floor is. The authority draws ids at random, so two ids do not share a prefix. Never iterated.
  boost::unordered_flat_map<std::uint64_t, std::uint32_t> by_prefix_;
  std::vector<NodeId> readmitted_;  // until their claims have come: kReadmittedMost at most, oldest first
};

}  // namespace quorumor
