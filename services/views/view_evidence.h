// What this node knows first-hand for and against each member's place in the view. A proposal carries no evidence, and
// no voter echoes another: each judges from here.
//
// A member may be removed
//  * by its signed leave, or by a revocation, a force-leave or a proof;
//  * if k observers accuse it now, and this voter's last two checks of it got no answer;
//  * if k observers accused it lately, at any incarnations, and half of this voter's last ten checks got no answer;
//  * if no claim of it has reached this voter for half of kLatelyPeriods, although a quorum was in reach. Nobody can
//    accuse such a member, which an order may have named;
//  * with protocol-3, if it has failed early at this voter (services/crashes/crashes.h);
//  * if another member has its name now (membership/parts/names.h);
//  * with named voters, if this voter's checks of it got no answer for five periods. Its observers may have vanished
//    with it. While any member is in doubt, the voter also checks the members that would lead next.
// A check is a ping of this service. Where everybody votes, a voter sends one a period to each member that k observers
// accused lately, so fewer liars cause none. After a removal without a signed departure, the member stays out until it
// has been quiet for `view_quarantine`, doubled for each earlier removal. With protocol-3, a new process of
// the member is exempt after the first removal, and so is, once an hour, a process that had failed early. No member
// stays out while it answers, and one of its scopes (a role, its zone, or both) would have no leader otherwise.
//
// A voter needs more evidence to propose a change than to accept it, so honest proposals pass although voters differ.
//
// Bound: a record for each member of the table or the view, and none for members about which nothing is open.
#pragma once

#include "services/views/view_outbox.h"

#include <map>

namespace quorumor {

class Crashes;

enum class Standard : std::uint8_t { to_accept, to_propose };

class ViewEvidence {
 public:
  using Stays = FunctionRef<bool(const NodeId&)>;
  static constexpr Duration kPardonPause = 1h;
  static constexpr int kLatelyPeriods = 60;
  static constexpr unsigned kChecksKept = 10;
  static constexpr unsigned kDoublingsMax = 6;
  static constexpr std::size_t kLeadersChecked = 64;
  static constexpr std::size_t kRepeatedMax = 256;  // checks at a time

  // `view` must outlive this object. All calls require that it is not null.
  ViewEvidence(const ServiceHost& host, const ViewPtr& view, ViewOutbox& outbox);

  // Something about the member has changed.
  void attend(const Member& member);
  void attend_all();
  void on_erase(const Member& member);
  // True if this makes a member ready to enter.
  bool on_stated(const Member& member, const ViewNumber& held);
  void on_reply(const Member& member, std::uint32_t ticket);
  void on_change(const ViewChange& change);  // after the view has changed by it
  // Ends the last period's checks and sends the next. Without a quorum in reach the fault may be this node's own, so
  // only the last two checks count.
  void on_period(bool is_voter, bool in_touch);
  // A named voter repeats unanswered checks within their period, so that loss removes nobody. Returns the next time.
  std::optional<Instant> repeat_checks();
  void on_gap();
  void on_other_side(const Member& member);  // it holds a view of another chain

  // The members whose place may have to change, ascending by id.
  void for_each_open(FunctionRef<void(const NodeId&)> visit) const;
  // For a member of the view or a retained voter.
  std::optional<RemovalReason> reason_to_remove(const NodeId& id, Standard standard) const;
  // The entry that the view should get: of a member that is not in it, or whose credential or roles have changed.
  // `stays`: whether the change keeps this member of the view.
  std::optional<ViewMember> entry_to_add(const NodeId& id, Standard standard, Stays stays) const;
  // A member of the view has accusers, and the outcome is still open.
  bool is_in_doubt(const NodeId& id) const;
  // A live member is not in the view, and nothing counts against it.
  bool is_candidate(const NodeId& id) const;
  bool is_reachable(const ViewVoter& voter) const;
  // For a process that the view has not listed yet.
  bool is_self_quarantined() const;

 private:
  struct Record {
    std::vector<Witness> accusers{};  // of the last kLatelyPeriods, ascending by accuser
    bool is_accused = false;          // by k of them
    std::uint16_t lost = 0;           // one bit for each check, the latest lowest
    unsigned checks = 0;
    bool is_checked = false, has_replied = false;  // in this period
    bool has_view = false;                         // so it could vote at once
    bool is_watched = false;                       // it would lead soon, and another member is in doubt
    std::optional<Instant> failed_at{};            // when it was last seen as failed, if lately
    Generation silent_process{};                   // the one that failed then, or that was removed
    bool has_crashed = false;                      // that process has failed early
    std::optional<Instant> pardoned_at{};          // when it last returned all the same
    unsigned removals = 0;
    bool is_quarantined = false;
    Instant quiet_since{};
    int periods_unmet = 0;  // in which this voter had a quorum in reach, and no claim of this member of the view
  };
  const Record& record_of(const NodeId& id) const;
  void note_accusers(Record& record, const Member& member) const;
  void end_check(Record& record, bool in_touch) const;
  void age(const NodeId& id, Record& record, const Member& member) const;
  bool is_doubted(const Member& member) const;
  void watch_leaders();
  bool is_displaced(const Member& member) const;  // its name's holder is in the view, or ready to enter
  bool waits_for_name(const Member& member) const;
  bool needs_check(const Record& record, const Member& member) const;
  bool is_open(const NodeId& id, const Record& record, const Member* member) const;
  ViewMember entry_of(const Member& member) const;
  bool is_outdated(const ViewMember& entry, const Member& member) const;
  std::optional<RemovalReason> departure_of(const NodeId& id, const Member* member) const;
  std::optional<RemovalReason> failure_of(const Record& record, const Member& member, Standard standard) const;
  bool has_second_chance(const Record& record) const;
  bool is_pardoned(const Record& record, const Member& member) const;
  bool is_needed(const Member& member, Stays stays) const;
  bool is_kept_out(const Record& record, const Member& member, Standard standard) const;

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
