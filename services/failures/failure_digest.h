// Anti-entropy for failures (docs/protocol/detection.md, "Missed gossip"). The member digest covers only claims, and
// the probe cycle takes up to two periods for each member. Without this service, a node that missed the gossip about a
// crash would list the member as alive until the others omit it.
//
// A *note* is a small tagged field that a service adds to a message. A member is *condemned* if it has a death quorum
// here and is not marked as failed yet. This header and its source file are the whole service.
//
//  * An ack carries a digest of the members that its sender holds as accused and failed, except omitted ones. Without
//    such members there is no note, so an idle cluster sends nothing more.
//  * This node counts mismatches in the acks to its own probes: a digest that differs adds one, and a digest that
//    agrees subtracts one. A digest also agrees if it includes the condemned members, since a sync adds nothing to
//    those.
//  * At kMismatchesForSync this node syncs with the sender. The sync brings the accusations, which are checked like
//    those from gossip.
//
// A digest is no evidence, and changes no state. This node chooses whom it probes, so liars get only their share of the
// count. They can cause one sync in kSyncPausePeriods, and withhold the accusations if the sync is with one of them.
// Cost: at most one walk over MemberTable::unsettled() in each probe period.
#pragma once

#include "membership/parts/service.h"

#include <cstdint>

namespace quorumor {

inline constexpr NoteTag kFailuresNote{5};

class FailureDigest final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  // A few mismatches are normal, because members learn of one death up to a few probe periods apart.
  static constexpr unsigned kMismatchesForSync = 8;
  static constexpr int kSyncPausePeriods = 30;

  // The low bytes of the sum of the members' id prefixes (each id's first 8 bytes, as a number). Notes are padded to a
  // multiple of 8 bytes, and the tag and the size take two.
  using Note = ByteArray<6>;
  static Note note_of(std::uint64_t sum) noexcept;

  explicit FailureDigest(const ServiceHost& host) : s_(host), transitions_(host.transitions) {}

  void fill_notes(const Member& to, MessageKind kind, Notes& notes) override;
  void on_awaited_frame(const Member& sender, const Message& message) override;

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, UsesEffects>;

  // Recomputes both sums, at most once in a probe period.
  void refresh() noexcept;

  Needs s_;
  const Transitions& transitions_;
  std::uint64_t failed_sum_ = 0, condemned_sum_ = 0;  // sums of the members' id prefixes
  Instant refresh_at_, sync_at_;                      // the earliest times for the next refresh and the next sync
  unsigned mismatches_ = 0;
};

}  // namespace quorumor
