// Repairs a retirement that gossip has not brought. Frames state only the newest epoch, so nothing else would show that
// a member still accepts an older key.
//
//  * A node that holds an epoch which is neither the newest nor retired adds a note to its pings and acks: the highest
//    epoch that it knows to be retired. So a cluster with one key sends nothing more.
//  * A member that holds a higher retirement replies with that signed announcement, which is checked like any other.
//  * Acks make the repair quick, because many members probe this node during a retirement (retirement_probes.h).
//
// The note is only a hint. A liar gets one small datagram for it in kAnswerPausePeriods, at its proven address.
#pragma once

#include "membership/spread/sender.h"
#include "membership/table/per_member.h"

namespace quorumor {

inline constexpr NoteTag kRetiredNote{7};  // epoch u32

class MissedRetirements {
 public:
  static constexpr int kAnswerPausePeriods = 4;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsRing, ReadsTable, ReadsContacts>;

  MissedRetirements(const Needs& needs, Sender& sender) : s_(needs), sender_(sender) {}

  void fill_notes(Notes& notes) const;
  void on_frame(Member& from, const Message& message);

 private:
  Needs s_;
  Sender& sender_;
  PerMember<Instant> answer_at_{s_.table};
};

}  // namespace quorumor
