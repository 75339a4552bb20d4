// The leader's lease (docs/protocol/lease.md). In one era, no two honest members hold the lease of one scope at once.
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
  static constexpr std::size_t kRequestsMax = 256;  // open ones, in each scope
  static constexpr Duration kRoundPause = 100ms;    // between the starts of two rounds in one scope

  explicit Leases(const ServiceHost& host);

  // See operations.h.
  Fallible<void> ask(const Among& among, std::string holder, Ticket ticket);
  void release(const Among& among, const std::string& holder);
  Fallible<api::Lease> status(const Among& among) const;

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  bool delays_leave(LeaveStep step) const noexcept override;
  void on_start() override;
  void on_gap() override { forget_agreements(); }  // the machine may have been restored from a snapshot
  void on_call_end() override;
  std::optional<Instant> next_deadline() const override { return due_; }

 private:
  struct Request {
    Ticket ticket = kNoTicket;
    std::string holder{};
    Instant at{};
    bool is_withdrawn = false;  // its holder has released the lease meanwhile
  };
  struct Round {
    std::uint64_t nonce = 0;
    std::size_t requests = 0;  // it answers so many of the first
    std::set<NodeId> agreed{};
    std::size_t next_voter = 0;
    Instant send_at{};
  };
  struct Scope : LeaseScope {
    using LeaseScope::LeaseScope;

    std::vector<Request> requests;  // oldest first
    std::optional<Round> round;
    Instant round_at;                            // the next may begin
    std::optional<std::uint64_t> release_nonce;  // drawn after this node learnt that it leads
    std::map<NodeId, Instant> ends{};            // of the predecessor's leases, by the voters of `before_`
    Instant ages_at;                             // the voters may be asked again
    bool owes_release = false;                   // this process has held the lease since it last gave a release
  };

  const Scope* find(const Among& among) const noexcept;
  Scope* find(const Among& among) noexcept;
  LeaseLeader self() const { return {s_.id(), s_.identity.public_key()}; }
  bool has_role(const NodeId& id, const Among& among) const;
  std::string why_not_leading(const ViewMember& leader, const Among& among) const;
  bool leads(const Scope& scope) const;
  void follow_view();
  void begin_wait();
  Instant free_at(const Scope& scope) const;
  void add_own_scopes();
  bool may_ask(const Scope& scope) const;
  bool agree(const LeaseLeader& leader, const Among& among);
  void forget_agreements();
  std::optional<std::chrono::milliseconds> age_of_agreement(const Among& among) const;
  void ask_for_ages(Scope& scope);
  void on_age(Scope& scope, const LeaseLeader& voter, Duration age);
  void advance(Scope& scope);
  void advance_round(Scope& scope);
  void ask_for_release(Scope& scope);
  void answer(Scope& scope, std::size_t requests, bool is_held);
  bool give_release(const LeaseMessage& question);
  void advance_leave();
  void send(const NodeId& to, const LeaseMessage& message);

  Needs<ReadsClock, ReadsConfig, ReadsAuthorities, ReadsIdentity, ReadsSelf, ReadsRing, UsesTable, ReadsVerdicts,
        ReadsContacts, UsesPublicRng, ReadsLeaving, ReadsSilent, UsesOutputs>
      s_;
  Sender& sender_;
  const Access& access_;
  const Views& views_;
  std::span<std::uint64_t> counters_;
  ViewPtr view_, before_;       // the second is null unless the first has followed it by a step
  std::vector<Scope> scopes_;   // those that this node has been a member of
  Instant wait_until_;          // all leases that were granted before the present view have ended by then
  Instant term_free_at_;        // the same for leases of former terms; no release shortens this wait
  Duration longest_lease_{};    // of the views that this process has held since a wait last began
  bool awaits_quorum_ = false;  // no quorum of the present view is known to have left the former term
  std::map<std::pair<std::string, std::string>, Instant> agreed_at_;  // as a voter, by role and zone
  Instant voters_since_;       // when this node learnt of the present voters and f
  Instant agreements_since_;   // all later ones are in `agreed_at_`, and no later round had other voters than `before_`
  bool has_had_view_ = false;  // on disk at the start, or since then
  Instant abstains_until_;
  std::optional<Instant> started_at_;
  std::optional<Instant> lingers_until_;  // set when the leave begins
  std::optional<Instant> due_;
  bool has_news_ = false;
};

}  // namespace quorumor
