// What owners have signed: each machine's own cores, read from its process whenever it may have made a new one, and the
// verified records of members that lie and of processes that are gone. Why: "did its owner sign this core?" then costs
// a comparison for honest members, and one verification per record for all others.
//
// Bound: kCores newest cores per owner, kVerified digests of verified records.
#pragma once

#include "sim/cast/inspect.h"
#include "sim/cast/watcher.h"

#include <boost/unordered/unordered_flat_set.hpp>
#include <vector>

namespace quorumor::sim {

class SignedRecords {
 public:
  static constexpr std::size_t kCores = 64;
  static constexpr std::size_t kVerified = std::size_t{1} << 20;

  // Reads a machine's own core, if it runs. Called around each datagram and event of the machine, and each second for
  // what goes over streams, so that an honest process's core is read before other members have it.
  void read(const Stage& stage, World::Index owner);
  // The greatest coordinate that it has published; nothing if it never ran.
  std::optional<Coordinate> greatest(World::Index owner) const;
  // The core that it published at this coordinate; nullptr if none is remembered.
  const HeldCore* published(World::Index owner, const Coordinate& at) const;

  // Verified with the record's own signature; the answer is remembered.
  bool is_good_core(const Stage& stage, const Member& member);
  bool is_good_credential(const Stage& stage, std::uint32_t term, const Member& member);

 private:
  struct Owner {
    std::vector<HeldCore> cores;  // ascending
  };
  template <class Verify>
  bool once(Bytes record, Bytes key, Verify verify);

  std::vector<Owner> owners_;
  boost::unordered_flat_set<std::uint64_t> verified_;  // never iterated
};

}  // namespace quorumor::sim
