// Agreed views: the members decide one numbered sequence of member lists (docs/protocol/views.md). This class holds the
// view and moves it forward: by this node's own vote, by a certified step, by the authority's order, or by a poll.
//
// Terms:
//   view      a member list with the number ERA.COUNT; its longest-listed member is the *leader*
//   era       a sequence of views that begins at the bootstrap, or with an *order* of the authority
//   voters    decide the next view: everybody (a sample in a large cluster), or the *named* ones with the role `voter`
//   f         the number of voters that may lie; any two *quorums* share more than f voters
//   change    the difference to the next view; its *items* are additions, removals, and a new seed for the sample
//   step      a change with its *certificate*: the precommits of a quorum
//   check     this service's ping; the *reply* says which view the member holds, and whether it can vote
//   in touch  this node reaches a quorum of voters that can vote
//   period    the probe interval
//
// This is the file to start with. The class is implemented in views.cpp (hooks, adopting a view), view_exchange.cpp
// (messages) and view_operator.cpp (operators' requests). The other files are:
//   the data          chain/view.h; on disk: view_log.h, vote_file.h
//   what to change    view_evidence.h, view_planner.h, able_voters.h
//   the decision      voter.h, agreement/agreement.h, view_roles.h
//   coming and going  view_poll.h, fork_watch.h, view_leave.h, abstention.h
//   the network       view_message.h, view_outbox.h, parcels.h, view_limits.h
//   for applications  operations.h, view_status.h, view_objects.h, view_notices.h, view_reports.h
//
// Every message and every ping states its sender's view. A node that is behind fetches what it lacks from that sender,
// and a node that is ahead says so. So a lost notice costs one probe period, and nothing is sent while nothing changes.
//
// Applications hear only of views that are current. So a view is *unconfirmed* after a start, after a catch-up and
// after an outage, until a quorum of its voters has stated no newer one.
//
// The hooks only take note. All work happens at the end of the call.
#pragma once

#include "services/views/abstention.h"
#include "services/views/fork_watch.h"
#include "services/views/view_leave.h"
#include "services/views/view_log.h"
#include "services/views/view_poll.h"
#include "services/views/view_status.h"
#include "services/views/voter.h"

namespace quorumor {

// Owns the file of this node's votes, because a service has only one file.
class Votes final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit Votes(const ServiceHost& host);
  void on_written(bool on_disk) override {
    file.on_written(on_disk);
    has_news = true;
  }

  DurableFile file;
  std::optional<VoteFile> restored;  // as read at the start; kept until this node's view has caught up with it
  bool has_news = false;             // a write has ended, so Views may have votes to send
};

class Views final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit Views(const ServiceHost& host);

  // See operations.h and view_status.h.
  ViewStatus status() const;
  bool is_on() const noexcept;
  const ViewPtr& view() const noexcept { return log_.view(); }
  const ViewVoting* voter() const noexcept { return voter_.get(); }  // nullptr: this node does not vote
  std::size_t voters_reachable() const;
  bool is_reachable(const ViewVoter& voter) const;  // and able to vote
  bool is_orphaned() const noexcept { return log_.is_orphaned(); }
  bool is_on_disk() const noexcept { return file_.is_on_disk(); }
  bool is_confirmed() const noexcept { return !confirmers_; }
  bool abstains() const { return abstention_.abstains(); }  // see abstention.h
  bool has_copied_files() const noexcept { return abstention_.is_copy(); }
  std::string name_of(const ViewVoter& voter) const;
  std::string trouble() const;  // what is wrong, and what the operator can do; empty if all is well
  ByteVector export_chain() const;
  Fallible<void> take_order(Bytes encoded);
  Fallible<void> retire(bool is_forced, Ticket ticket);

  // For the simulator's liars.
  const ViewChange& wanted() const noexcept { return planner_.wanted(); }
  void send(const NodeId& to, const ViewMessage& message);
  void set_filter(ViewOutbox::Filter filter) { outbox_.set_filter(std::move(filter)); }

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void fill_notes(const Member& to, MessageKind kind, Notes& notes) override;
  void on_member(const Member& member) override;
  void on_credential(Member& member, bool is_restored) override;
  void on_name(const Member& member) override { on_member(member); }
  // The member table must not forget a voter, because a voter that returns must be heard at once.
  bool keeps(const Member& member) const noexcept override { return view() && view()->voter_index(member.id()); }
  void on_erase(const Member& member) override;
  void on_effect(const Effect& effect) override;
  void on_start() override;
  void on_ring() override;
  void on_term(const Succession& succession) override;
  // Called before the start. Takes the term's first view from the succession, in case the last process stopped after it
  // had entered the term and before it had stored that view.
  void recover_first_view(const Succession& succession);
  void on_gap() override { evidence_.on_gap(); }
  bool delays_leave(LeaveStep step) const noexcept override;
  void on_leave_step(LeaveStep step) override;
  void on_call_end() override;
  void on_written(bool on_disk) override;
  std::optional<Instant> next_deadline() const override { return due_; }

 private:
  // `unproven`: the parcel is missing or cannot be trusted, though its sender may be honest.
  enum class ParcelResult : std::uint8_t { taken, unproven, forged };

  // views.cpp
  bool is_disk_failing() const noexcept { return file_.is_failing() || votes_.file.is_failing(); }
  bool is_unable() const { return is_disk_failing() || abstains(); }  // to vote
  ViewLeave::Situation situation() const { return {!out_of_touch_since_, voter_ && voter_->is_deciding()}; }
  void orphan_if_fork_lost();
  void begin_first_era_if_founder();
  void drop_views();
  void advance();
  void on_period();
  void update_in_touch();
  void begin_confirmation();
  bool has_enough_confirmers() const;
  void ask_to_confirm();
  void advance_confirmation();
  void advance_abstention();
  void advance_voter();
  void advance_readiness();
  void adopt_step(ViewStep step, ViewPtr next, bool is_current);
  void adopt_order(const ViewOrder& order, bool is_current);
  void on_adopted(const ViewPtr& before, bool is_current);
  void begin_voting();
  void report(const ViewPtr& before);
  void notify_random_members();
  // view_operator.cpp
  std::string missing_voters() const;
  std::string abstention_advice() const;
  bool is_relieved() const;
  Fallible<void> give_up_vote(bool is_forced);
  void answer_retirement();
  // view_exchange.cpp
  bool check_for_fork(const Member& sender, const ViewNumber& held, Bytes digest_start);
  void on_other_view(const Member& sender, bool is_orphaned);
  bool must_decide_before_answering(const Member& asker) const;
  void on_check(const Member& sender, const ViewMessage::Check& check);
  void on_reply(const Member& sender, const ViewNumber& held, const ViewMessage::Reply& reply);
  void on_view_stated(const Member& sender, const ViewNumber& held);
  bool dispatch(const Member& sender, const ViewMessage& message);
  bool on_ballot(const Member& sender, const ViewMessage& message);
  void on_request(const Member& sender, const ViewMessage::Request& request);
  bool on_part(const Member& sender, const ViewNumber& held, const ViewMessage::Part& part);
  bool needs(const Parcel& parcel) const;
  bool has_known_signers(const ViewStep& step) const;
  ParcelResult take(const Member& sender, const ViewNumber& held, const Parcel& parcel, Bytes bytes);
  ParcelResult take_fetched_step(const Member& sender, const ViewNumber& held, const Parcel& parcel, Bytes bytes);
  ParcelResult take_fetched_view(const Parcel& parcel, Bytes bytes);
  ParcelResult take_fetched_order(const ViewNumber& held, const Parcel& parcel, Bytes bytes);

  Needs<ReadsClock, ReadsConfig, ReadsCluster, UsesAuthorities, ReadsIdentity, ReadsGeneration, ReadsSelf, ReadsRing,
        UsesTable, ReadsContacts, ReadsVerdicts, UsesQuotas, UsesSampler, ReadsAblation, ReadsJoined, ReadsLeaving,
        ReadsSilent, UsesOutputs>
      s_;
  const Transitions& transitions_;
  SelfClaim& self_claim_;
  ViewCounters counters_;
  Votes& votes_;
  ViewLog log_;
  ViewOrder pending_order_;  // of an era that this node has no view of yet; may be empty
  DurableFile file_;
  ViewOutbox outbox_;
  ParcelFetcher fetcher_;
  ParcelServer server_;
  ViewEvidence evidence_;
  AbleVoters able_;
  ViewPlanner planner_;
  ViewPoll poll_;
  ForkWatch forks_;
  ViewLeave leave_;
  Abstention abstention_;
  std::unique_ptr<ViewVoting> voter_;
  std::pair<Digest, ByteVector> served_view_;  // the latest that a member asked for, encoded

  bool is_started_ = false;
  bool has_news_ = false;         // `advance` must run at the end of this call
  bool is_write_urgent_ = false;  // the next write begins an era, and must end before anything is sent
  std::optional<Instant> due_;
  Instant next_period_at_;
  Instant next_scan_at_;             // when the whole member table is next compared with the view
  std::size_t scanned_size_ = 0;     // the table's size at the last scan
  bool must_recount_voters_ = true;  // the reachable voters must be counted again
  std::optional<Instant> out_of_touch_since_;
  bool has_alarmed_ = false;  // about the present loss of the quorum
  // The other voters that have stated no newer view. It has a value only while the view is unconfirmed.
  std::optional<std::set<NodeId>> confirmers_;
  ViewPtr reported_view_;          // the view that applications last heard of
  Ticket retirement_ = kNoTicket;  // of the RetireVote in this call
  bool was_deciding_ = false;      // at the last period
  bool is_ready_ = false;          // see ViewStatus::is_ready; once true, it stays true
  std::optional<Instant> joined_at_;
};

}  // namespace quorumor
