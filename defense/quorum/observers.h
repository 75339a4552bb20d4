// The observers of each subject under one epoch's seed: the members of the population ranked by rendezvous hashing,
// lowest H(seed, subject, member) first. Every reader computes the same order from the same membership. No message
// carries the order, and no member can choose it: seeds follow from the epoch number (crypto/keys/announcement.h), and
// the authority assigns the ids.
//
//   key(subject)   = the first 16 bytes of BLAKE2b keyed with the seed, "quorumor observers", subject
//   value(member)  = SipHash-2-4 under that key of the member's id; ties by id
//
// Why SipHash: a first ranking takes one hash per member, and 64 bits under a key are enough to order 16,384 of them.
// The seed is not secret among members; it is enough that liars can choose neither the seed nor their ids.
//
// Cost: for each subject asked about, only the best-ranked prefix is kept, with spare entries. The next request updates
// it from the population's journal: one SipHash per arrival, one scan of the prefix per departure. A full scan happens
// for a new subject, after kJournal missed changes, or when departures have used up the spare entries.
//
// Bounds: kSubjects rankings and kEntries entries in all (of 16 bytes: 1.3 MB). If that is more, a ranking of
// kEntriesEach entries for half of the population (15 MB for 10,000). Beyond that the least recently used ranking is
// dropped. Steady state allocates nothing. Not thread-safe. The population must outlive this.
#pragma once

#include "crypto/primitives/hash.h"
#include "defense/quorum/population.h"

#include <boost/unordered/unordered_flat_map.hpp>
#include <span>

namespace quorumor {

class Observers {
 public:
  static constexpr std::size_t kSubjects = 1536;
  static constexpr std::size_t kEntries = 81'920;
  static constexpr std::size_t kEntriesEach = 192;
  static constexpr std::size_t kSpare = 32;  // entries beyond what was asked for

  struct Ranked {
    std::uint64_t value = 0;
    Population::Slot slot = Population::kNone;
  };

  Observers(const Population& population, const Digest& seed) : population_(population), seed_(seed) {}

  const Digest& seed() const noexcept { return seed_; }
  // The best-ranked `count` members for this subject, without the subject itself, best first; fewer only if there are
  // no more. Valid until the next call of this class or change of the population.
  std::span<const Ranked> best(const NodeId& subject, std::size_t count);
  // True if the member's own hash value shows that it is not among the best `count`. Ranks no members: a first check of
  // an unverified accusation costs two hashes, not a scan. Wrong with probability under 10^-12; false is inconclusive.
  bool is_far(const NodeId& subject, const NodeId& member, std::size_t count) const noexcept;
  // About how many hashes `best` takes now: the size of the population for a full scan, the number of missed changes
  // for an update.
  std::size_t hashes_to_rank(const NodeId& subject, std::size_t count) const noexcept;
  std::size_t rankings_held() const noexcept { return rankings_.size(); }
  std::uint64_t full_scans() const noexcept { return full_scans_; }

  static ByteArray<16> key_of(const Digest& seed, const NodeId& subject) noexcept;

 private:
  struct Ranking {
    NodeId subject{};
    ByteArray<16> key{};
    std::vector<Ranked> prefix;  // ascending; holds every member up to its last one
    bool whole = false;          // the prefix holds every member
    std::size_t capacity = 0;    // the prefix is cut to this size
    std::uint64_t version = 0;   // of the population
    std::uint64_t used = 0;
  };

  std::size_t ranking_of(const NodeId& subject, std::size_t capacity);
  std::size_t rankings_max(std::size_t capacity) const noexcept;
  void scan(Ranking& ranking, std::size_t capacity);
  bool catch_up(Ranking& ranking);
  void insert(Ranking& ranking, const NodeId& id, Population::Slot slot);

  const Population& population_;
  Digest seed_;
  std::vector<Ranking> rankings_;
  boost::unordered_flat_map<NodeId, std::size_t, IdHash, IdEqual> index_;  // never iterated
  std::vector<Ranked> scratch_;
  std::uint64_t clock_ = 0;  // of uses
  std::uint64_t full_scans_ = 0;
};

}  // namespace quorumor
