// Holds the node's [[allow]] rules, says who a member is to them, and reports refusals. The services that give data to
// applications ask it just before they do. They still store and forward what it refuses.
//
// A Principal has only what both the credential in use and every newer one that this node holds say. So a member
// cannot keep a role by ignoring its renewal.
//
// An attacker can still: do whatever the rules allow its credential; read all events and state; cause notices about
// itself by coming, going and changing its tags; hide other members' refusals from the log, but not from the counter.
#pragma once

#include "base/gcra.h"
#include "membership/parts/service.h"
#include "services/access/allow_rules.h"

#include <utility>

namespace quorumor {

inline constexpr Event::Kind kRefusedNotice{47}, kSignersNotice{48};

// The renewals that a node holds, also of members that it does not list.
class HeldRenewals {
 public:
  virtual Bytes find_newer(const NodeId& id, Serial serial) const = 0;  // a credential's record; empty: none
  virtual std::uint64_t version() const noexcept = 0;                   // rises with each one that is taken

 protected:
  ~HeldRenewals() = default;
};

class Access final : public Service {
 public:
  static constexpr ServiceCounter kCounters[] = {
      {"access_refused", "Events, queries, messages, changes of state and check results that an allow rule refused."}};
  static constexpr Rate kNotices{1, 10s, 10};
  static const ServiceDeclaration kDeclaration;

  explicit Access(const ServiceHost& host) : s_(host), counters_(host.own_counters) {}

  const AllowRules& rules() const noexcept { return rules_; }
  void set_rules(AllowRules rules);
  void set_renewals(const HeldRenewals& renewals) noexcept { renewals_ = &renewals; }  // before the first input
  // Changes whenever a Clearance may have changed without a hook about its member.
  using Version = std::pair<std::uint64_t, std::uint64_t>;
  Version version() const noexcept;

  Principal principal_of(const Member& member) const;
  // `held` serves if the member is not listed.
  Principal principal_of(const HeldCredential& held) const;
  std::optional<Principal> find_principal(const NodeId& id) const;  // of a listed member
  Clearance clearance_of(const Member& member) const;

  // True if the member counts towards the rule for user events of this name, or there is no such rule.
  bool counts(const Principal& signer, std::string_view name) const noexcept;
  // Adds other signers to the event's senders, up to AllowRule::kSignersMax. Those that count come first, and then
  // those with a role, which a later rule may need.
  void add_signers(Event& event, std::vector<Principal> others) const;
  // Requires: an application's event, query or message. A refusal is noted.
  bool admits(const Event& event);
  void note_refusal(const NodeId& id, std::string sender, const AllowTarget& what, std::size_t rule,
                    const std::string& pool = {});

  void on_term(const Succession& /*succession*/) override { ++changes_; }

 private:
  Principal narrowed(const HeldCredential& in_use, bool holds_name, const HeldCredential* renewal) const;

  Needs<ReadsClock, ReadsTable, UsesOutputs> s_;
  OwnCounters<kCounters> counters_;
  AllowRules rules_;
  const HeldRenewals* renewals_ = nullptr;
  std::uint64_t changes_ = 0;
  Gcra notices_;
};

// Also applies to the state and the checks that the node holds.
struct SetAllowRules {
  AllowRules rules;
  void apply(const Services& services) const { services.get<Access>().set_rules(rules); }
};

}  // namespace quorumor
