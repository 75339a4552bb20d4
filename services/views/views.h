// Agreed views: one sequence of member lists (docs/protocol/views.md). This class holds the view and moves it forward:
// by this node's own vote (voter.h), by a certified step, by the authority's order, or by a poll (view_poll.h).
//
// Every message and every ping states its sender's view. A node that is behind fetches what it lacks from that sender,
// and a node that is ahead says so. So a lost notice costs one probe period, and nothing is sent while nothing changes.
//
// Applications hear only of views that are current. So a view is *unconfirmed* after a start, after a catch-up and
// after an outage, until a quorum of its voters has stated no newer one.
//
// The hooks only take note. All work happens at the end of the call.
#pragma once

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
  std::optional<VoteFile> restored;  // until the views have passed it
  bool has_news = false;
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
  std::string name_of(const ViewVoter& voter) const;
  std::string trouble() const;  // empty if there is none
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
  // A voter that returns must be heard at once.
  bool keeps(const Member& member) const noexcept override { return view() && view()->voter_index(member.id()); }
  void on_erase(const Member& member) override;
  void on_effect(const Effect& effect) override;
  void on_start() override;
  void on_ring() override;
  void on_term(const Succession& succession) override;
  // Before the start: this node may have stopped after it had entered the term, and before it had stored the first
  // view.
  void recover_first_view(const Succession& succession);
  void on_gap() override { evidence_.on_gap(); }
  bool delays_leave(LeaveStep step) const noexcept override;
  void on_leave_step(LeaveStep step) override;
  void on_call_end() override;
  void on_written(bool on_disk) override;
  std::optional<Instant> next_deadline() const override { return due_; }

 private:
  enum class Taking : std::uint8_t { taken, unproven, forged };

  // views.cpp
  bool is_disk_failing() const noexcept { return file_.is_failing() || votes_.file.is_failing(); }
  ViewLeave::Situation situation() const { return {!out_of_touch_since_, voter_ && voter_->is_deciding()}; }
  void check_origin();
  void drop_views();
  void advance();
  void on_period();
  void watch_quorum();
  void begin_confirmation();
  bool has_confirmers_enough() const;
  void ask_to_confirm();
  void advance_confirmation();
  void advance_voter();
  void advance_readiness();
  void adopt_step(ViewStep step, ViewPtr next, bool is_current);
  void adopt_order(const ViewOrder& order, bool is_current);
  void on_adopted(const ViewPtr& before, bool is_current);
  void begin_voting();
  void report(const ViewPtr& before);
  void notify_some();
  // view_operator.cpp
  std::string missing_voters() const;
  bool is_relieved() const;
  Fallible<void> give_up_vote(bool is_forced);
  void answer_retirement();
  // view_exchange.cpp
  bool is_on_other_side(const Member& sender, const ViewNumber& held, Bytes digest_start);
  void on_other_view(const Member& sender, bool is_orphaned);
  void on_check(const Member& sender, const ViewMessage::Check& check);
  void on_reply(const Member& sender, const ViewNumber& held, const ViewMessage::Reply& reply);
  void on_stated(const Member& sender, const ViewNumber& held);
  bool dispatch(const Member& sender, const ViewMessage& message);
  bool on_ballot(const Member& sender, const ViewMessage& message);
  void on_request(const Member& sender, const ViewMessage::Request& request);
  bool on_part(const Member& sender, const ViewNumber& held, const ViewMessage::Part& part);
  bool needs(const Parcel& parcel) const;
  bool has_known_signers(const ViewStep& step) const;
  Taking take(const Member& sender, const ViewNumber& held, const Parcel& parcel, Bytes bytes);

  Needs<ReadsClock, ReadsConfig, ReadsCluster, UsesAuthorities, ReadsIdentity, ReadsGeneration, ReadsSelf, ReadsRing,
        UsesTable, ReadsContacts, ReadsVerdicts, UsesQuotas, UsesSampler, ReadsAblation, ReadsJoined, ReadsLeaving,
        ReadsSilent, UsesOutputs>
      s_;
  const Transitions& transitions_;
  SelfClaim& self_claim_;
  ViewCounters counters_;
  Votes& votes_;
  ViewLog log_;
  ViewOrder order_;  // of an era that this node has no view of yet; may be empty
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
  std::unique_ptr<ViewVoting> voter_;
  std::pair<Digest, ByteVector> served_view_;  // the latest that a member asked for, encoded

  bool is_started_ = false;
  bool has_news_ = false;
  bool is_write_urgent_ = false;
  std::optional<Instant> due_;
  Instant period_at_, scan_at_;
  std::size_t scanned_ = 0;  // the table's size at the last scan
  bool is_touch_stale_ = true;
  std::optional<Instant> out_of_touch_since_;
  bool has_alarmed_ = false;
  std::optional<std::set<NodeId>> confirmers_;  // other voters of the view, while it is unconfirmed
  ViewPtr told_;                                // the view that applications last heard of
  Ticket retirement_ = kNoTicket;               // of the RetireVote in this call
  bool was_deciding_ = false;                   // at the last period
  bool is_ready_ = false;
  std::optional<Instant> joined_at_;
};

}  // namespace quorumor
