// The leader's lease: the right to act alone as the leader for some seconds (docs/protocol/views.md). In one era, no
// two honest members hold the lease of one scope at once. services/views/views.h defines view, era, voter and f.
//
// Terms:
//   scope        the members that share one leader: all, a role, a zone, or both (the type `Among`)
//   holder       an application on the leader's node that has the lease
//   round        the leader asks all voters whether it still leads; a quorum of *agreements* grants the lease
//   predecessor  the scope's leader before the present one
//   release      a holder's or a predecessor's statement that it no longer uses its lease
//   age          the time since a voter last agreed to a round in a scope
//
// This is the file to start with. lease_scope.h tracks a new leader's wait and the holders of one scope,
// lease_message.h has the wire format, and operations.h has what applications can ask.
//
//  * Each request of an application is answered by a round that begins after it. So the application counts the lease on
//    its own clock, from before its request, and no pause of this process can extend a lease.
//  * A voter agrees if it holds the leader's view, and has not precommitted a view with another leader, other voters or
//    another f. A quorum of agreements shows that no other leader was decided before the round began. Voters promise
//    nothing, and write nothing to disk.
//  * A voter refuses a leader that has lost the scope's role by a renewal (services/access). Only a new view names
//    another leader, so the refusal cannot make two holders.
//  * A new leader first waits for one lease (lease_scope.h), unless its predecessor states that it holds none.
//  * The wait counts from the predecessor's last round, if a quorum of the former view's voters states how long ago
//    each last agreed. Every granted round has an honest voter in that quorum.
//  * After a succession, the former term grants leases until its voters have left it. So in an era's first view the
//    wait begins only when a quorum is known to be in the new term: it has agreed in a round, or decided a view.
//
// Nothing is sent unless an application asks.
#pragma once

#include "services/lease/lease_message.h"
#include "services/lease/lease_scope.h"
#include "services/lease/operations.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {

class Access;
class Views;

class Leases final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr std::size_t kRequestsMax = 256;  // open requests in each scope
  static constexpr Duration kRoundPause = 100ms;    // between the starts of two rounds in one scope

  explicit Leases(const ServiceHost& host);

  // See operations.h.
  Fallible<void> ask(const Among& among, std::string holder, Ticket ticket);
  void release(const Among& among, const std::string& holder);
  Fallible<api::Lease> status(const Among& among) const;
  std::vector<api::LeasedScope> scopes_in_use() const;

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  bool delays_leave(LeaveStep step) const noexcept override;
  void on_start() override;
  void on_gap() override { forget_agreements(); }  // the machine may have been restored from a snapshot
  void on_call_end() override;
  std::optional<Instant> next_deadline() const override { return due_; }

 private:
  enum class Outcome : std::uint8_t { refused, granted };
  // An application's request for the lease that has no answer yet.
  struct Request {
    Ticket ticket = kNoTicket;
    std::string holder{};
    Instant at{};               // when the request arrived; its lease and its timeout count from here
    bool is_withdrawn = false;  // its holder has released the lease meanwhile
  };
  struct Round {
    std::uint64_t nonce = 0;
    std::size_t requests = 0;    // the round answers this many of the oldest requests, which came before it
    std::set<NodeId> agreed{};   // the voters that have agreed
    std::size_t next_voter = 0;  // where sending resumes after the outputs were full
    Instant send_at{};           // when the other voters are asked (again)
  };
  struct Scope : LeaseScope {
    using LeaseScope::LeaseScope;

    std::vector<Request> requests;  // oldest first
    std::optional<Round> round;
    Instant next_round_at;                       // the earliest time for the next round or request for a release
    std::optional<std::uint64_t> release_nonce;  // drawn after this node learnt that it leads
    // When the predecessor's leases end, according to the age that each voter of `previous_view_` has stated.
    std::map<NodeId, Instant> stated_ends{};
    Instant ask_ages_at;        // when the voters may be asked for their ages again
    bool owes_release = false;  // this process has held the lease since it last gave a release
  };

  const Scope* find(const Among& among) const noexcept;
  Scope* find(const Among& among) noexcept;
  LeaseLeader self() const { return {s_.id(), s_.identity.public_key()}; }
  bool has_role(const NodeId& id, const Among& among) const;
  std::string why_not_leading(const ViewMember& leader, const Among& among) const;
  bool leads(const Scope& scope) const;
  void follow_view();
  void update_voter_history(const ViewPtr& before, bool is_consecutive);
  void begin_term_wait();
  Instant free_at(const Scope& scope) const;
  void add_own_scopes();
  bool may_run_round(const Scope& scope) const;
  bool try_agree(const LeaseLeader& leader, const Among& among);
  void forget_agreements();
  std::optional<std::chrono::milliseconds> age_of_agreement(const Among& among) const;
  void ask_for_ages(Scope& scope);
  void on_age(Scope& scope, const LeaseLeader& voter, Duration age);
  void advance(Scope& scope);
  void advance_round(Scope& scope);
  void ask_for_release(Scope& scope);
  void answer_requests(Scope& scope, std::size_t requests, Outcome outcome);
  bool try_release(const LeaseMessage& question);
  void advance_leave();
  void send(const NodeId& to, const LeaseMessage& message);

  Needs<ReadsClock, ReadsConfig, ReadsAuthorities, ReadsIdentity, ReadsSelf, ReadsRing, UsesTable, ReadsVerdicts,
        ReadsContacts, UsesPublicRng, ReadsLeaving, ReadsSilent, UsesOutputs>
      s_;
  Sender& sender_;
  const Access& access_;
  const Views& views_;
  std::span<std::uint64_t> counters_;
  ViewPtr view_;               // the view that `follow_view` saw last
  ViewPtr previous_view_;      // the view directly before `view_`; null if this node skipped it
  std::vector<Scope> scopes_;  // the scopes that this node is or was a member of

  // --- as a leader ---
  Instant wait_until_;               // all leases that were granted before the present view have ended by then
  Instant term_free_at_;             // the same for leases of former terms; no release shortens this wait
  Duration longest_lease_{};         // of the views that this process has held since a wait last began
  bool awaits_term_quorum_ = false;  // no quorum of the present view is known to have left the former term

  // --- as a voter ---
  std::map<std::pair<std::string, std::string>, Instant> agreed_at_;  // the last agreement, by role and zone
  Instant voters_since_;  // when this node learnt of the present voters and f
  // No stated age reaches back beyond this time. `agreed_at_` covers all later agreements, and no later round had
  // other voters than those of `previous_view_`.
  Instant agreements_since_;
  bool has_had_view_ = false;  // this process found a view on disk, or has received one since
  Instant abstains_until_;     // a voter that started with no view, or a copy, agrees to nothing before this time

  std::optional<Instant> started_at_;
  std::optional<Instant> lingers_until_;  // set when the leave begins
  std::optional<Instant> due_;            // when the next request times out, or a round or the leave must go on
  bool needs_advance_ = false;  // a view, request, release or agreement has arrived since the scopes last advanced
};

}  // namespace quorumor
