// Anti-entropy for failures (docs/protocol/probes.md, "Missed gossip"). The member digest covers only claims, and the
// probe cycle takes up to two periods for each member. Without this service, a node that missed the gossip about a
// crash would list the member as alive until the others omit it.
//
//  * An ack carries a digest of the members that its sender holds as accused and failed, except omitted ones. Without
//    such members there is no note, so an idle cluster sends nothing more.
//  * In the answers to this node's own probes, a digest that differs counts up, and one that agrees counts down. A
//    digest also agrees if it includes the suspects that have a death quorum here, since a sync adds nothing to those.
//  * At kDifferences this node syncs with the sender. The sync brings the accusations, which are judged as gossip is.
//
// A digest is no evidence, and changes no state. This node chooses whom it probes, so liars get only their share of the
// count. They can cause one sync in kPausePeriods, and withhold the accusations if the sync is with one of them.
// Cost: at most one walk over the unsettled members in each period.
#pragma once

#include "membership/parts/service.h"

#include <cstdint>

namespace quorumor {

inline constexpr NoteTag kFailuresNote{5};

class FailureDigest final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr unsigned kDifferences = 8;  // members see one death up to a few periods apart
  static constexpr int kPausePeriods = 30;

  // The low bytes of the sum of the members' id prefixes. With its tag and size, the note fills one word.
  using Note = ByteArray<6>;
  static Note note_of(std::uint64_t sum) noexcept;

  explicit FailureDigest(const ServiceHost& host) : s_(host), transitions_(host.transitions) {}

  void fill_notes(const Member& to, MessageKind kind, Notes& notes) override;
  void on_awaited_frame(const Member& sender, const Message& message) override;

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, UsesEffects>;

  void refresh() noexcept;

  Needs s_;
  const Transitions& transitions_;
  std::uint64_t failed_ = 0, condemned_ = 0;  // sums of id prefixes; the second is of members not failed yet
  Instant refresh_at_, sync_at_;
  unsigned differences_ = 0;
};

}  // namespace quorumor
