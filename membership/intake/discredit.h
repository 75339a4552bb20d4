// Makes false accusations cost their author. Every forwarded accusation costs each member some kilobytes, with its
// refutation. Muting (membership/table/muting.h) does not limit that, because a liar can change its subject.
//
// An accuser is *discredited* while kTolerated of its accusations, of any subjects, are refuted and not yet forgiven.
// An accusation of a member that it does not observe counts once more, on arrival.
// This node *withholds* its accusations: it keeps them apart from the evidence, so they raise no suspicion and reach
// nobody by gossip or sync. They still count. All withheld accusations of a subject are released when:
//
//  * they complete a death quorum;
//  * this node's own probe of the subject fails, and each new accuser causes such a probe;
//  * or the subject becomes suspect by another accuser.
//
// Liars can discredit honest observers, by ignoring them and then refuting, and so does a partition that heals. The
// probes limit the harm: news of a real crash then takes one probe longer for each hop. A node in triage
// (membership/load/triage.h) cannot afford the probes, and withholds nothing.
//
// An attacker can still have one accusation forwarded for each that is forgiven.
// Bound: 8 bytes for each refuted accuser. For each subject, one record of each observer that counts, and at most
// kWithheldMax.
#pragma once

#include "base/gcra.h"
#include "membership/intake/rankings.h"
#include "membership/parts/needs.h"

#include <memory>
#include <vector>

namespace quorumor {

class Discredit {
 public:
  static constexpr std::uint32_t kTolerated = 6;
  // The burst covers a full record on top of kTolerated, and limits discredit to 25 minutes.
  static constexpr Rate kForgiveness{1, 1min, kTolerated + limits::kAccusedSubjects};
  static constexpr std::size_t kWithheldMax = kWitnessesHeld;

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsContacts, UsesPolicy, ReadsServices>;
  using Records = std::vector<std::shared_ptr<Bearer>>;

  explicit Discredit(const Needs& needs) : s_(needs) {}

  bool is_discredited(const Member& accuser) const noexcept;
  // True if an accusation of this subject by this accuser must be withheld.
  bool applies(const Member& subject, const Member& accuser) const;
  // False if the accuser is not among the observers that count now. Requires: they are ranked.
  bool is_worth_withholding(const Member& subject, const Witness& witness) const;
  bool withholds(const Member& subject) const noexcept { return !withheld_[subject].empty(); }
  // nullptr if no accusation of this pair is withheld.
  const Witness* find(const Member& subject, const NodeId& accuser) const noexcept;
  void withhold(const Member& subject, std::shared_ptr<Bearer> record);
  // Returns the subject's withheld accusations if they are due, and otherwise none.
  Records release(const Member& subject);

  // An accusation of a member without other doubts is charged at once if its accuser does not count. Otherwise a liar
  // could accuse all members before the first refutation arrives.
  void on_believed(const Member& subject, const Witness& witness);
  // Call before the subject's claim is replaced. `refutes`: the same process has made the new claim.
  void on_new_claim(const Member& subject, bool refutes);

 private:
  bool is_in_doubt(const Member& subject) const;
  void charge(const NodeId& accuser);

  Needs s_;
  PerMember<Gcra> refuted_{s_.table};
  PerMember<Records> withheld_{s_.table};
  std::vector<Witness> witnesses_;  // scratch
};

}  // namespace quorumor
