// Limits how often observers are ranked because of other members. Ranking one subject's observers takes a hash of every
// member under each live epoch (defense/quorum/observers.h): 0.4 ms for ten thousand. The sender of an accusation or
// hint chooses its subjects, and must not be able to cause rankings at will: one signature covers 24 subjects, and a
// hint has none.
//
//  * Before the signature check only `Policy::is_worth_holding` is asked: two hashes per subject and epoch. And whether
//    the accusation would get a place here: every member that is told of a crash passes it on, and would otherwise have
//    the signature checked again each time until the ranking is there.
//  * After it, rankings are paced by the hashes that they take, whoever caused them: kHashesPerSecond in all, and at
//    most kHashesAtOnce within one call for a datagram. The rest waits here; each timer call does one ranking.
//  * Waiting subjects are served in this order: this node itself, then the subject with the most accusers, then the one
//    that has waited longest; subjects that were only hinted come last. So a crash that k observers report overtakes
//    what a liar signs alone, even if many liars sign much.
//
// An attacker can still: use up the pace, a fifth of a processor, as long as it finds subjects that it may rank for and
// that are not ranked yet; for a single member these are some hundreds, and rankings are kept (Observers::kSubjects).
//
// Bound: kSubjectsMost subjects, kAccusersMost accusers of each, kOfOneMost subjects of one accuser; beyond that a new
// accusation is dropped. Its sender and other members send it again. Not thread-safe.
#pragma once

#include "membership/parts/needs.h"
#include "membership/spread/rumor_key.h"
#include "membership/table/id_hash.h"

#include <boost/unordered/unordered_flat_map.hpp>
#include <memory>
#include <vector>

namespace quorumor {

// A verified accusation on its way into the evidence; one for all subjects of a batch.
struct Bearer {
  Witness witness;
  RumorKey key;
  bool told = false;       // it was news about a subject, and is queued to be passed on
  bool has_credit = true;  // its accuser was not discredited when it arrived (discredit.h)
};

class Rankings {
 public:
  static constexpr std::uint64_t kHashesPerSecond = 5'000'000;
  static constexpr std::uint64_t kHashesAtOnce = 2'048;
  static constexpr std::size_t kSubjectsMost = 256;
  static constexpr std::size_t kAccusersMost = 64;
  static constexpr std::size_t kOfOneMost = 48;
  static constexpr Duration kPatience = 10s;

  struct Waiting {
    AccusedSubject subject;
    Instant since;
    bool hinted = false;  // this node itself should probe the subject
    std::vector<std::shared_ptr<Bearer>> bearers;
  };

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesPolicy>;

  explicit Rankings(const Needs& needs) : s_(needs) {}

  // True if the subject's observers are ranked, or may be within this call; then the hashes are charged to the pace.
  bool affords(const NodeId& subject);
  // True if the subject cannot be ranked now, nor wait for that (see `wait`).
  bool is_in_vain(const AccusedSubject& subject, const Witness& witness) const {
    return !start_of(s_.policy->hashes_to_rank(subject.id)) && !has_place(subject, witness);
  }
  // False if there is no room, or if a witness of the same accuser waits already that is no older.
  bool wait(const AccusedSubject& subject, const std::shared_ptr<Bearer>& bearer);
  void wait_to_probe(const AccusedSubject& subject);
  // Call at a timer until it returns nullopt: the next subject whose observers may be ranked now. At most one of them
  // is not ranked already.
  std::optional<Waiting> take();
  std::optional<Instant> next_deadline() const;
  std::size_t waiting() const noexcept { return waiting_.size(); }

 private:
  // When the pace allows this many hashes; nullopt: not within this call.
  std::optional<Instant> start_of(std::uint64_t hashes) const noexcept;
  bool has_place(const AccusedSubject& subject, const Witness& witness) const;
  Waiting* find_or_add(const AccusedSubject& subject);
  void forget(const Waiting& entry);
  bool is_before(const Waiting& a, const Waiting& b) const noexcept;
  Duration time_of(std::uint64_t hashes) const noexcept;

  Needs s_;
  Instant free_at_;  // the pace is used up until then
  std::vector<Waiting> waiting_;
  boost::unordered_flat_map<NodeId, std::size_t, IdHash> of_one_;  // bearers, by accuser; never iterated
};

}  // namespace quorumor
