// The events and queries that a node sends or answers itself, under reserved names (services/events/event_rules.h).
//
// Rules:
// * A process that has outbid an earlier process with its identity (self_claim.h) sends kClonedName, so that every
//   member reports the clone. It sends as soon as it can, and at most once in kPause.
// * kRoundTripQuery is answered from this node's probes. Every member may ask, so an answer holds nothing secret. It is
//   this node's word, which the asker cannot check.
// * Any other query that the application does not get is answered with `received`.
//
// A *clone* is a second process that runs with this node's identity. To *outbid* it is to make a claim that ranks
// higher.
#pragma once

#include "membership/detect/probes.h"
#include "services/events/queries.h"

namespace quorumor {

class OwnEvents {
 public:
  static constexpr Duration kPause = 10s;
  static constexpr Duration kRetry = 1s;  // while no event can be sent, such as before the join

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsTable, UsesServices>;

  OwnEvents(const Needs& needs, SelfClaim& self, Probes& probes);
  OwnEvents(const OwnEvents&) = delete;  // the event gate refers to this object
  OwnEvents& operator=(const OwnEvents&) = delete;

  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;

 private:
  std::pair<AnswerStatus, std::string> answer(const Delivery& query) const;

  Needs s_;
  SelfClaim& self_;
  Probes& probes_;
  Events& events_;
  std::uint64_t clones_announced_ = 0;
  Instant announce_at_;
};

}  // namespace quorumor
