// This node's part in the decision of one view: gives the agreement (agreement/agreement.h, here the *machine*)
// signatures, a disk and a network. The machine knows a change only by its hash, the *value*. A *backing* is a change
// with a quorum of signed prevotes. views.h defines the other terms.
//
//  * Nothing that this voter has signed leaves the node before the state that it follows from is on disk: no vote, no
//    proposal, no backing and no certificate.
//  * The file holds one decision. So it is written only once the view of that decision is on disk.
//  * A single vote counts only if its voter sent it. Votes are signed so that whole quorums can be passed on.
//  * A proposal's valid round is not believed. The voter fetches the backing, and then knows the value as valid itself.
//  * A voter that contradicts itself raises an alarm. It may have been restored from a backup, so it is not evicted.
#pragma once

#include "membership/parts/services/durable_file.h"
#include "services/views/parcels.h"
#include "services/views/view_planner.h"
#include "services/views/vote_file.h"

#include <set>

namespace quorumor {

class ViewVoting final : private agreement::Host {
 public:
  struct Parts {
    Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsIdentity, ReadsAblation, UsesOutputs> node;
    ViewCounters counters;
    const ViewEvidence& evidence;
    ViewPlanner& planner;
    ViewOutbox& outbox;
    ParcelFetcher& fetcher;
    DurableFile& file;
  };
  struct Decided {
    ViewStep step{};
    ViewPtr view{};
  };

  // `self`: this node's index among the view's voters. `stored`: of this decision, or empty.
  ViewVoting(const Parts& parts, ViewPtr view, std::size_t self, VoteFile stored);

  // These require that the sender holds the same view. False: the sender is no voter, or the message is forged.
  bool on_proposal(const Member& sender, const ViewMessage::Proposal& proposal);
  bool on_vote(const Member& sender, const ViewMessage::Vote& vote);
  bool on_backed(const Member& sender, const ViewMessage::Backed& backed);
  // For parcels of the kinds `change` and `backing`.
  bool needs(const Parcel& parcel) const;
  bool take(const Parcel& parcel, Bytes bytes);  // false if the bytes are not that parcel
  ByteVector find(const Parcel& parcel) const;   // empty if this voter lacks it

  // Votes, writes and sends what is due. Without a quorum in reach it begins no change.
  std::optional<Decided> advance(bool is_view_on_disk, bool in_touch);
  std::optional<Instant> next_deadline() const { return machine_.next_timeout(); }
  const agreement::Durable& state() const noexcept { return machine_.state(); }
  // A change is under way, or its decision waits for the disk.
  bool is_deciding() const { return machine_.next_timeout() || machine_.decision(); }
  // A change that this voter may have supported adds the member. That includes earlier rounds and processes: a voter
  // that is down may hold a quorum of their prevotes, and complete the change when it returns.
  bool may_add(const NodeId& id) const;
  // The view that this voter's latest precommit leads to; the present one if it has made none. nullptr: unknown.
  const AgreedView* precommitted() const;

 private:
  // The change behind a value.
  struct Content {
    ByteVector bytes{};
    std::optional<ViewChange> change{};  // empty if it does not fit the view
    ViewPtr next{};                      // the view that the change leads to
  };
  struct ServedBacking {
    agreement::Backed backed{};
    ByteVector encoded{};
  };
  struct SignedVote {
    agreement::Vote vote{};
    Signature signature{};
  };

  agreement::Voter proposer(agreement::Round round) const override;
  bool is_failed(agreement::Voter voter) const override;
  bool has_change() const override;
  bool has_paused_change() const override;
  std::optional<Digest> candidate() override;
  agreement::Judgement judge(const Digest& value) override { return judgement_of(value); }

  agreement::Judgement judgement_of(const Digest& value) const;
  Digest store_content(Bytes bytes);
  bool take_backing(const Parcel& parcel, Bytes bytes);
  void raise_alarm(const Member& sender, agreement::Round round);
  const Signature& sign(const agreement::Vote& vote);
  ViewStep collect_quorum(const agreement::Backed& backed, agreement::Phase phase) const;
  void queue_actions(agreement::Actions actions);
  void note_supported(const Digest& value);
  void count_failed_proposals();
  void forget_unneeded();
  void write();
  void send_queued();
  std::optional<Decided> decided();

  Parts parts_;
  ViewPtr view_;
  agreement::Voter self_;
  std::vector<std::uint32_t> proposers_;
  agreement::Agreement machine_;
  std::map<Digest, Content> contents_;                 // those that the machine needs
  std::map<agreement::Round, Digest> proposals_;       // of the current and the next round
  std::vector<std::vector<SignedVote>> signed_votes_;  // by voter: the votes that the machine holds
  std::optional<ViewStep> backing_;                    // of state().valid
  std::optional<agreement::Backed> backed_;            // what backing_ proves
  std::optional<ServedBacking> served_;                // the latest backing on disk; only that may be sent
  agreement::Actions unsent_;                          // waits for the disk
  std::optional<ViewStep> certificate_;                // of the decision; the change may be missing
  std::set<NodeId> contradicted_;                      // the voters about which an alarm was raised
  unsigned failed_proposals_ = 0;                      // proposals of any voter that failed since this one was idle
  agreement::Round last_refused_round_ = 0;            // the round of this voter's last refused proposal
  bool in_touch_ = false;
  // The members added by changes that this voter has prevoted. nullopt if they are unknown, or exceed kViewMembersMax.
  std::optional<std::set<NodeId>> supported_additions_;
};

}  // namespace quorumor
