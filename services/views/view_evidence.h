// What this node knows first-hand for and against each member's place in the view (views.h defines the terms). A
// proposal carries no evidence, and no voter echoes another: each judges from here.
//
// A member may be removed
//  * by its signed leave, or by a revocation, a force-leave or a proof;
//  * if k observers accuse it now, and this voter's last two checks of it got no answer;
//  * if k observers accused it lately, at any incarnations, and half of this voter's last ten checks got no answer;
//  * if no claim of it has reached this voter for half of kRecentPeriods, although a quorum was in reach. Nobody can
//    accuse such a member, which an order may have named. With named voters, five periods suffice;
//  * if it has failed early at this voter (services/crashes/crashes.h);
//  * if another member has its name now (membership/parts/names.h);
//  * with named voters, if this voter's checks of it got no answer for five periods. Its observers may have vanished
//    with it. While any member is in doubt, the voter also checks the members that would lead next.
// A check is a ping of this service. Where everybody votes, a voter sends one a period to each member that k observers
// accused lately, so fewer liars cause none. After a removal without a signed departure, the member is in *quarantine*:
// it stays out until it has answered without trouble for `view_quarantine`, doubled for each earlier removal.
// A new process of the member is exempt after the first removal, and so is, once an hour, a process that had failed
// early. No member stays out while it answers, and one of its scopes (a role, its zone, or both) would have no leader
// otherwise.
//
// A voter needs more evidence to propose a change than to accept it, so honest proposals pass although voters differ.
//
// Bound: a record for each member of the table or the view, and none for members about which nothing is open.
#pragma once

#include "services/views/view_outbox.h"

#include <bit>
#include <map>

namespace quorumor {

class Crashes;

// How much evidence is demanded: less to vote for another voter's change, and more to propose one.
enum class EvidenceStandard : std::uint8_t { to_accept, to_propose };

class ViewEvidence {
 public:
  using Stays = FunctionRef<bool(const NodeId&)>;
  static constexpr Duration kPardonPause = 1h;  // between two exemptions from quarantine after an early failure
  static constexpr int kRecentPeriods = 60;     // probe periods for which an accusation counts
  static constexpr unsigned kChecksKept = 10;
  static constexpr unsigned kDoublingsMax = 6;        // of the quarantine
  static constexpr std::size_t kLeadersChecked = 64;  // the next leaders, which a named voter checks during a doubt
  static constexpr std::size_t kRepeatedMax = 256;    // unanswered checks that are repeated at a time

  // `view` must outlive this object. All calls require that it is not null.
  ViewEvidence(const ServiceHost& host, const ViewPtr& view, ViewOutbox& outbox);

  // Something about the member has changed. Opens or updates its record.
  void track(const Member& member);
  // Compares the whole member table with the view, and opens a record for each difference.
  void track_all();
  void on_erase(const Member& member);
  // The member has stated which view it holds. Returns true if that has just made it ready to enter.
  bool on_view_stated(const Member& member, const ViewNumber& held);
  void on_reply(const Member& member, std::uint32_t ticket);
  void on_change(const ViewChange& change);  // after the view has changed by it
  // Ends the last period's checks and sends the next. Without a quorum in reach the fault may be this node's own, so
  // only the last two checks count.
  void on_period(bool is_voter, bool in_touch);
  // A named voter repeats unanswered checks within their period, so that loss removes nobody. Returns the next time.
  std::optional<Instant> repeat_checks();
  void on_gap();                             // this process was paused
  void on_other_side(const Member& member);  // it is on the other side of a fork (fork_watch.h)

  // The members whose place may have to change, ascending by id.
  void for_each_open(FunctionRef<void(const NodeId&)> visit) const;
  // For a member of the view or a retained voter.
  std::optional<RemovalReason> reason_to_remove(const NodeId& id, EvidenceStandard standard) const;
  // The entry that the view should get: of a member that is not in it, or whose credential or roles have changed.
  // `stays`: whether the change keeps this member of the view.
  std::optional<ViewMember> entry_to_add(const NodeId& id, EvidenceStandard standard, Stays stays) const;
  // A member of the view has accusers, and the outcome is still open.
  bool is_in_doubt(const NodeId& id) const;
  // A live member is not in the view, and nothing counts against it.
  bool is_candidate(const NodeId& id) const;
  bool is_reachable(const ViewVoter& voter) const;
  // True if the voters will keep this node out for a while. It applies to a process that no view has listed yet.
  bool is_self_quarantined() const;

 private:
  struct Record {
    std::vector<Witness> accusers{};               // of the last kRecentPeriods, ascending by accuser
    bool is_accused = false;                       // k observers are among them
    std::uint16_t missed = 0;                      // a bit for each recent check, the latest lowest; 1: no reply
    unsigned checks = 0;                           // how many bits of `missed` are in use
    bool is_checked = false, has_replied = false;  // in this period
    bool has_view = false;                         // it is outside the view but holds a recent one, so it could vote
    bool is_watched = false;                       // it would lead soon, and another member is in doubt
    std::optional<Instant> failed_at{};            // when it was last seen as failed, if lately
    Generation failed_generation{};                // the process that failed then, or that was removed
    bool has_crashed = false;                      // that process has failed early
    std::optional<Instant> pardoned_at{};          // when it last skipped a quarantine (see `is_pardoned`)
    unsigned removals = 0;                         // for silence or loss; each doubles the next quarantine
    bool is_quarantined = false;
    Instant untroubled_since{};     // its last trouble in quarantine, or its return to the view
    int periods_without_claim = 0;  // it is in the view, and for so long this voter was in touch but had no claim of it

    bool has_missed_last(int count) const noexcept { return std::countr_one(missed) >= count; }
    bool has_missed_any_of_last(int count) const noexcept { return std::countr_zero(missed) < count; }
  };
  const Record& record_of(const NodeId& id) const;
  void note_accusers(Record& record, const Member& member) const;
  void end_check(Record& record, bool in_touch) const;
  void age_record(const NodeId& id, Record& record, const Member& member) const;
  bool gives_cause_for_check(const Member& member) const;
  void watch_leaders();
  bool is_displaced(const Member& member) const;  // its name's holder is in the view, or ready to enter
  bool waits_for_name(const Member& member) const;
  bool needs_check(const Record& record, const Member& member) const;
  bool is_open(const NodeId& id, const Record& record, const Member* member) const;
  ViewMember entry_of(const Member& member) const;
  bool is_outdated(const ViewMember& entry, const Member& member) const;
  std::optional<RemovalReason> departure_of(const NodeId& id, const Member* member) const;
  std::optional<RemovalReason> failure_of(const Record& record, const Member& member, EvidenceStandard standard) const;
  bool has_second_chance(const Record& record) const;
  bool is_pardoned(const Record& record, const Member& member) const;
  bool is_needed_as_leader(const Member& member, Stays stays) const;
  bool is_kept_out(const Record& record, const Member& member, EvidenceStandard standard) const;

  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsContacts, ReadsFloors, ReadsVerdicts, UsesPolicy,
        ReadsLeaving, ReadsRing, ReadsServices>
      s_;
  const Transitions& transitions_;
  const Crashes& crashes_;
  const ViewPtr& view_;
  ViewOutbox& outbox_;
  std::map<NodeId, Record> records_;
  std::uint32_t ticket_ = 0;  // of this period's checks
  Instant checked_at_;
  std::optional<Instant> repeat_at_;
};

}  // namespace quorumor
