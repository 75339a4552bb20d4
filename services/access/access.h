// The access service decides which members may make this node's applications act (docs/protocol/events.md). Start
// reading this folder here.
//
// It holds the node's [[allow]] rules, says who a member is to them, and reports refusals. The services that give data
// to applications ask it just before they do. They still store and forward what it refuses.
//
// Data that no rule covers reaches the application, but runs the agent's handlers only if a *trusted* member has sent
// it: one of this cluster with the role ops or keymaster, or the node itself. Under a shared secret every member is
// trusted, because each can give itself any role.
//
// Rights are judged when they are used (rights.h), also if the node has no rule. A queue outside the core asks for a
// signal with WatchRights, and then passes its entries to `review`.
//
// An attacker can still: do whatever the rules allow its credential; read all events and state; cause notices about
// itself by coming, going and changing its tags. Each listed member has its own rate of notices about refusals, and
// all other senders share one.
//
// Vocabulary:
//  * A *principal* is the name, zone, roles and pool that an authority has signed for a member: its *rights*.
//  * A *signatory* is a principal together with the credential under which it has signed some data.
//  * A *clearance* says which rules admit one member, so that its state and checks can be filtered quickly.
//  * A *run* is an event that waits for its handler. The agent stores runs across a restart.
//  * A rule's *target* is one entry of its `on`, and a rule's *term* is one entry of its `from`.
//
// Files:
//  * allow_rules.h parses and matches the rules, and own_pool.h adapts them to one pool of a gateway.
//  * rights.h judges what a signature is still worth, with the replaced credentials of former_credentials.h.
//  * operations.h lets a command ask whether the rules refuse what it sends.
//  * signatory.h has the values that travel with the data.
#pragma once

#include "base/gcra.h"
#include "membership/parts/service.h"
#include "membership/table/per_member.h"
#include "services/access/allow_rules.h"
#include "services/access/rights.h"

#include <functional>
#include <utility>

namespace quorumor {

// The notices `access_refused` and `signers_awaited`. The numbers are their fixed kinds.
inline constexpr Event::Kind kRefusedNotice{47}, kSignersNotice{48};

class Access final : public Service {
 public:
  static constexpr ServiceCounter kCounters[] = {
      {"access_refused",
       "Events, queries, messages, changes of state and check results that an allow rule refused, "
       "or that ran no handler because the sender is not trusted."}};
  static constexpr Rate kNotices{1, 10s, 10};
  static constexpr std::size_t kUntrustedMax = 8;
  static constexpr Duration kUntrustedKept = 1h;
  static const ServiceDeclaration kDeclaration;

  explicit Access(const ServiceHost& host);

  const AllowRules& rules() const noexcept { return rules_; }  // terms for this cluster have no pool (own_pool.h)
  void set_rules(AllowRules rules);
  void set_renewals(const HeldRenewals& renewals) noexcept { rights.renewals = &renewals; }  // before the first input
  // Changes whenever a Clearance may have changed without a hook about its member.
  using Version = std::pair<std::uint64_t, std::uint64_t>;
  Version version() const noexcept;

  // `wake` is called inside the core when rights may have ended, and must only plan a later call.
  void watch(std::function<void()> wake) { wake_ = std::move(wake); }
  void note_change() noexcept { rights_may_have_changed_ = true; }

  // What all held credentials of the member share, even if it is evicted.
  Principal principal_of(const Member& member) const;
  std::optional<Principal> find_principal(const NodeId& id) const;  // of a listed member
  std::optional<Signatory> find_signatory(const NodeId& id) const;  // likewise
  Clearance clearance_of(const Member& member) const;
  // Visits each listed member's credential in force, and the newer one that waits beside it, or nullptr.
  void for_each_credential(FunctionRef<void(const HeldCredential&, const HeldCredential*)> visit) const;

  // The index of the rule that refuses what this node itself sends under that name, whoever else signs it.
  std::optional<std::size_t> refusing_own(AllowKind kind, std::string_view name) const;
  // True if no rule covers that name, and other nodes do not trust this one.
  bool is_own_untrusted(AllowKind kind, std::string_view name) const;

  // Whether other nodes trust the member. This node also trusts itself.
  bool is_trusted(const Principal& member) const noexcept;
  // True if a handler of the agent takes this event, query, message, call or key of state. Libraries leave it unset.
  using HasHandler = std::function<bool(const Delivery&)>;
  void set_handlers(HasHandler has_handler) { has_handler_ = std::move(has_handler); }
  bool has_handlers() const noexcept { return has_handler_ != nullptr; }
  // True if a rule admits the data, or if none covers it and one of its senders is trusted.
  bool may_run_handlers(AllowKind kind, const Delivery& data) const noexcept;
  // True if a handler takes the data and must not run.
  bool is_kept_from_handlers(AllowKind kind, const Delivery& data) const;
  // The opposite, and a refusal is noted. Requires: no rule refuses the data.
  bool admits_to_handlers(AllowKind kind, const Delivery& data);
  // One line for each recent refusal of `admits_to_handlers` that no new rule or role has ended.
  std::vector<std::string> untrusted_senders() const;

  // True if the member counts towards the rule for user events of this name, or there is no such rule.
  bool counts(const Principal& signer, std::string_view name) const noexcept;
  // Adds other signers to the event's senders, up to AllowRule::kSignersMax. Those that count come first, then the
  // trusted ones, and then those with a role, which a later rule may need.
  // Requires: set_sender was called.
  void add_signers(Delivery& event, std::vector<Signatory> others) const;

  // These three require an application's event, query or message.
  // Judges each sender, and removes those whose signature is void. False if too few remain.
  bool judge_senders(Delivery& event) const;
  // The same, and false if a rule refuses the remaining senders.
  bool review(Delivery& event) const;
  // Applies only the rules. A refusal is noted.
  bool admits(const Delivery& event);
  // `suffix` follows the sender's name in the notice.
  void note_refusal(const NodeId& id, std::string sender, const AllowTarget& what, std::size_t rule,
                    std::string_view suffix = {});

  // Call before the table takes the credentials of a new term.
  void keep_credentials();

  void on_credential(Member& member, bool is_restored) override;
  void on_name(const Member& /*member*/) override { note_change(); }
  void on_erase(const Member& member) override;
  void on_effect(const Effect& effect) override;
  void on_term(const Succession& succession) override;
  void on_start() override { own_credential_ = s_.self->credential; }
  void on_timer() override { rights.expire_former(); }
  void on_call_end() override;

  Rights rights;

 private:
  struct Untrusted {
    NodeId id;
    AllowTarget what;
    std::string text;
    Instant at;
  };

  bool is_trusted_here(const NodeId& id, const Principal& member) const noexcept;
  bool is_trusted_now(const NodeId& id) const;
  void report_refusal(const NodeId& id, std::string sender, std::string reason);
  // True if the rule permits the sender now, but not with the rights of the credential that signed the event.
  bool is_refused_for_earlier_credential(const Delivery& event, const AllowRule& rule) const;
  std::string refusal_suffix(const Delivery& event, std::size_t rule) const;

  Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsVerdicts, UsesOutputs> s_;
  OwnCounters<kCounters> counters_;
  AllowRules rules_;
  std::vector<std::string> pool_names_;
  Shared<HeldCredential> own_credential_;  // no hook announces its replacement in advance
  bool is_changing_term_ = false;
  std::uint64_t changes_ = 0;
  PerMember<Gcra> notices_{s_.table};
  Gcra notices_of_unlisted_;
  HasHandler has_handler_;
  std::vector<Untrusted> untrusted_;  // oldest first, and one for each sender

  std::function<void()> wake_;
  bool rights_may_have_changed_ = false;
  std::pair<std::uint64_t, DigestSum>
      versions_at_last_wake_{};  // the renewals' version and the verdicts' sum at the last signal
};

struct WatchRights {
  std::function<void()> wake;
  void apply(const Services& services) const { services.get<Access>().watch(wake); }
};

struct DeclareHandlers {
  Access::HasHandler has_handler;
  void apply(const Services& services) const { services.get<Access>().set_handlers(has_handler); }
};

// Also applies to the state and the checks that the node holds.
struct SetAllowRules {
  AllowRules rules;
  void apply(const Services& services) const { services.get<Access>().set_rules(rules); }
};

}  // namespace quorumor
