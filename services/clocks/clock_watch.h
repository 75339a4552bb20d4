// Compares this node's wall clock with those of other members, and warns for as long as they differ
// (docs/protocol/detection.md, "Clocks"). Events between two such members are dropped, and nothing else would show why.
// This is the file to start with. own_clock.h covers a clock that is too wrong to join with.
//
// A *question* is a note (an optional field) in a ping, with the sender's time. The *answer* in the ack repeats that
// time, and adds the peer's.
//
// As in NTP, the peer has read its clock between the question and the answer's arrival. Only a difference from
// that whole interval counts, so a delay cannot cause a warning. A member is *skewed* if it differs by over kSkewMax.
// A *reading* is the last time that a skewed member has stated. A *vote* records whether a member's clock agreed.
//
//  * A node asks once in kAskInterval. It asks in every ping until it has kFirstAnswers, and while a member is skewed.
//  * A question with a wrong time makes its receiver ask back, so both sides warn.
//  * A member is no longer skewed when the clocks agree, when it restarts (as it does after a step of its clock) or is
//    gone, and after kSkewLifetime without a new reading.
//  * If most of the last kVotesMax members to answer agree with this node, the fault is with the skewed members, and
//    `quorumor check` only warns here. Otherwise one wrong clock would fail the check on every member.
//
// A reading changes no clock. A liar can only cause a warning that names the liar. Liars that are most of this node's
// peers can also make it refuse to send events, which they could as well drop.
#pragma once

#include "base/gcra.h"
#include "membership/parts/service.h"

#include <boost/container/static_vector.hpp>

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

inline constexpr NoteTag kClockNote{6};  // question: time u64. Answer: that time | time u64. Both in ms since 1970.

class ClockWatch final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr std::chrono::milliseconds kSkewMax{5000};
  static constexpr Duration kAskInterval = 1min;
  static constexpr Duration kRoundTripMax = 5s;
  static constexpr Duration kSkewLifetime = 10min;
  static constexpr unsigned kFirstAnswers = 3;
  static constexpr std::size_t kSkewedMax = 8;
  static constexpr std::size_t kVotesMax = 8;
  static constexpr Rate kNoticeRate{1, 20min, 3};

  explicit ClockWatch(const ServiceHost& host) : s_(host) {}

  // For the operator: why this machine's clock is in doubt at present. Empty if it is not.
  std::optional<std::string> problem() const;
  // The same for the clocks of other members, if most members agree with this machine.
  std::optional<std::string> problem_of_others() const;
  // For an application: the difference of clocks by which most members would refuse an event with this TTL, if any.
  std::optional<std::string> why_refused(std::chrono::milliseconds ttl) const;
  // The member has stated this time just now, and it differs from this node's by more than kSkewMax.
  void on_skewed(const Member& member, WallTime stated);

  void fill_notes(const Member& to, MessageKind kind, Notes& notes) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void on_restart(const Member& member) override { drop_reading(member); }
  void on_gap() override { answers_ = 0; }  // this node's clock may have been set

 private:
  // The member's clock showed `stated` at `taken_at`. This stays true when this node's wall clock is set.
  struct ClockReading {
    NodeId member;
    WallTime stated;
    Instant taken_at;
  };
  struct ClockVote {
    NodeId member;
    bool agrees;
  };
  struct OpenQuestion {
    NodeId asker;
    WallTime stated;
  };

  void on_answer(const Member& sender, WallTime asked_at, WallTime stated);
  void add_vote(const Member& member, bool agrees);
  bool is_with_majority() const;
  std::optional<std::string> describe_skewed() const;
  void drop_reading(const Member& member);
  std::chrono::milliseconds offset_of(const ClockReading& reading) const;  // negative if the member is behind
  bool is_skewed(const ClockReading& reading) const;
  std::string describe(const ClockReading& reading) const;

  Needs<ReadsClock, ReadsSelf, ReadsRing, ReadsTable, ReadsLive, UsesOutputs> s_;
  std::vector<ClockReading> readings_;                           // of skewed members; oldest first
  boost::container::static_vector<ClockVote, kVotesMax> votes_;  // one for each member; oldest first
  std::optional<OpenQuestion> question_;                         // in the frame that is being answered
  std::optional<NodeId> ask_back_;                               // its question had a wrong time
  unsigned answers_ = 0;  // since the start or a step of the clock, up to kFirstAnswers
  Instant next_question_at_;
  Gcra notice_limiter_;
};

}  // namespace quorumor
